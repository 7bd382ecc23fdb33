package io.quorate.chaos.differential;

import java.util.function.Consumer;

/**
 * A kind of generated case.
 *
 * @param count how many cases of this kind a whole run has
 * @param generator adds the steps to an empty case; it has no other randomness than the case's
 */
record Kind(String name, int count, Consumer<Case> generator) {}
