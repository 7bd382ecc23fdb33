/**
 * What a run of the workload {@code backlog} has seen, and the rules for it. It asks no broker.
 *
 * <p>Uses only the verdicts of {@code check}.
 */
package io.quorate.chaos.backlog.judge;
