/**
 * The place that holds backups: its layout, how a run adds to it, and how a backup is read and
 * verified. It needs no node, and knows nothing of the content of a backup's files.
 */
@NullMarked
package io.quorate.raftqueue.cluster.backup.repository;

import org.jspecify.annotations.NullMarked;
