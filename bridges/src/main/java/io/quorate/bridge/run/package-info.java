/** Plans, starts and reports the bridges of a node. No other package of the module uses it. */
@NullMarked
package io.quorate.bridge.run;

import org.jspecify.annotations.NullMarked;
