/**
 * What administration sees beyond queues and catalog: the status and problems of the cluster,
 * connections, backups and upgrades.
 */
@NullMarked
package io.quorate.raftqueue.api.admin;

import org.jspecify.annotations.NullMarked;
