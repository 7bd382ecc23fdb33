/** RabbitMQ's dynamic shovels as bridges. */
@NullMarked
package io.quorate.bridge.shovel;

import org.jspecify.annotations.NullMarked;
