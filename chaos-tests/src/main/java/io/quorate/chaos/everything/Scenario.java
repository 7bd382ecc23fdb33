package io.quorate.chaos.everything;

import io.quorate.chaos.everything.journal.Action;
import io.quorate.chaos.everything.journal.Verb;
import java.util.List;
import java.util.stream.Stream;

/**
 * What the clients and the operator of one virtual host do. It depends only on its seed.
 *
 * @param setup makes the virtual host with its queues, exchanges and bindings
 * @param actions follow in their order; the next one does not wait for one with {@code background},
 *     which can have {@code repeats}
 */
record Scenario(long seed, List<Action> setup, List<Action> actions) {
  static String vhostOf(long seed) {
    return "scenario-" + seed;
  }

  String vhost() {
    return vhostOf(seed);
  }

  boolean hasTrash() {
    return setup.stream().noneMatch(Action::addsVhostWithoutTrash);
  }

  Stream<Action> all(Verb... verbs) {
    return Stream.concat(setup.stream(), actions.stream())
        .filter(action -> List.of(verbs).contains(action.verb()))
        .map(action -> action.at(0))
        .distinct();
  }
}
