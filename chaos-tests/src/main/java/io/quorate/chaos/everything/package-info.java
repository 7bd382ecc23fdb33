/**
 * The workload {@code everything}: it draws scenarios from seeds, and performs many of them at
 * once, each in its own virtual host.
 *
 * <p>Uses {@code cluster}, {@code everything.journal}, {@code everything.judge}, and the verdicts
 * of {@code check}.
 */
package io.quorate.chaos.everything;
