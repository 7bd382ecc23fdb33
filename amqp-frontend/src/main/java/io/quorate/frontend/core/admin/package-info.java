/** What operators do with messages: publish, peek, move and repair them. */
@NullMarked
package io.quorate.frontend.core.admin;

import org.jspecify.annotations.NullMarked;
