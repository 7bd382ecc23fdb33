/** Where bridges may connect, and with which keys: URIs, the allow-list, secret files. */
@NullMarked
package io.quorate.bridge.net;

import org.jspecify.annotations.NullMarked;
