/** Webhooks: shovels whose destination is an HTTP address. */
@NullMarked
package io.quorate.bridge.webhook;

import org.jspecify.annotations.NullMarked;
