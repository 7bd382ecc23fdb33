/**
 * What a user can do with the exchanges, queues and bindings of a virtual host. Every protocol and
 * every admin API calls these classes, so each rule exists once. The rights and the audit log are
 * here too.
 */
@NullMarked
package io.quorate.raftqueue.api.access;

import org.jspecify.annotations.NullMarked;
