/**
 * The workload {@code backlog}: draws incidents with stopped consumers, small disks and backlogs in
 * other orders, and plays them on a cluster.
 *
 * <p>Uses {@code cluster} and {@code backlog.judge}.
 */
package io.quorate.chaos.backlog;
