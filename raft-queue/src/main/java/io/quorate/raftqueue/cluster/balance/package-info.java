/**
 * Moves queues between shards, so that all nodes carry about the same.
 *
 * <ul>
 *   <li>{@code CostReports}: what the leaders of the shards have measured
 *   <li>{@code QueuePlanner}: decides which queues move, with {@code Leveler} and {@code
 *       MoveHistory}. Pure
 *   <li>{@code QueueBalancer}: asks for the reports and starts the moves, at the catalog's leader
 * </ul>
 */
@NullMarked
package io.quorate.raftqueue.cluster.balance;

import org.jspecify.annotations.NullMarked;
