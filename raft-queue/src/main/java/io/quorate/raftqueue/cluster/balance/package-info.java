/**
 * Moves queues to the nodes of their clients, and away from nodes that are near their capacity.
 *
 * <ul>
 *   <li>{@code CostReports}: what the leaders of the shards have measured
 *   <li>{@code QueuePlanner}: decides which queues move, with {@code Leveler}, {@code
 *       ClientAffinity} and {@code MoveHistory}. Pure
 *   <li>{@code QueueBalancer}: asks for the reports and starts the moves, at the catalog's leader
 * </ul>
 */
@NullMarked
package io.quorate.raftqueue.cluster.balance;

import org.jspecify.annotations.NullMarked;
