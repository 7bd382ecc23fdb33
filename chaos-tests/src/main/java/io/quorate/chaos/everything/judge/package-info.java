/**
 * Looks for a rule that allows the absence of each missing message. It knows the manual, and
 * nothing of faults or of the broker's counts of dropped messages.
 *
 * <p>Uses only {@code everything.journal}.
 */
package io.quorate.chaos.everything.judge;
