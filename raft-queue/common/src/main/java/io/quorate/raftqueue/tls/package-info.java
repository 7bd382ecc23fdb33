/** Keys and certificates for TLS between nodes and with clients. */
@NullMarked
package io.quorate.raftqueue.tls;

import org.jspecify.annotations.NullMarked;
