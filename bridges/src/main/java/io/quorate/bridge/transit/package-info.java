/** Numbers the messages that leave for another Quorate, which then takes each once. */
@NullMarked
package io.quorate.bridge.transit;

import org.jspecify.annotations.NullMarked;
