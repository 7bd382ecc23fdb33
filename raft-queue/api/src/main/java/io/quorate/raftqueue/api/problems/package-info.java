/**
 * Decides what is wrong with a queue, and explains its settings and where a policy applies. The
 * command line, the console and the alerts all ask here. {@code Slip} judges the tags and names
 * that people type.
 */
@NullMarked
package io.quorate.raftqueue.api.problems;

import org.jspecify.annotations.NullMarked;
