package io.quorate.chaos.everything.judge;

import io.quorate.chaos.everything.journal.Step;
import io.quorate.chaos.everything.journal.Verb;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Which purges and deletions were certainly undone, and what peeks have shown of that. */
record Restores(Steps steps, Topology topology, Traffic traffic) {
  /**
   * The peeks around one removal and its restore.
   *
   * @param source the messages of the queue before the removal
   * @param before those of the target before the restore
   * @param after those of the target after the restore
   */
  record Peeks(String target, List<Integer> source, List<Integer> before, List<Integer> after) {
    long countReturned() {
      Set<Integer> returned = new HashSet<>(source);
      before.forEach(returned::remove);
      return after.stream().distinct().filter(returned::contains).count();
    }

    /** Restored messages keep their order, and stand behind those that the target had. */
    Optional<Integer> findMisplaced() {
      List<Integer> expected =
          Stream.concat(before.stream(), source.stream())
              .distinct()
              .filter(Set.copyOf(after)::contains)
              .toList();
      List<Integer> seen =
          after.stream().distinct().filter(Set.copyOf(expected)::contains).toList();
      for (int i = 0; i < seen.size(); i++) {
        if (!seen.get(i).equals(expected.get(i))) {
          return Optional.of(seen.get(i));
        }
      }
      return Optional.empty();
    }
  }

  /** The queue that has certainly got all that a purge or a deletion has removed. */
  Optional<String> targetOf(Step removal) {
    return steps
        .on(removal.target(), Verb.RESTORE)
        .filter(restore -> removal.isOk() && restore.isOk() && restore.start() > removal.end())
        .findFirst()
        .filter(restore -> !canBeErased(removal, restore.end()))
        .map(restore -> restore.action().text("to"));
  }

  /** The queues that can have got some of what a purge or a deletion has removed. */
  Stream<String> possibleTargetsOf(Step removal) {
    return steps
        .on(removal.target(), Verb.RESTORE)
        .filter(restore -> restore.end() >= removal.start())
        .map(restore -> restore.action().text("to"))
        .distinct();
  }

  /** Whether the operator can have asked, until a time, that the removed messages are destroyed. */
  boolean canBeErased(Step removal, long until) {
    return steps
            .on(removal.target(), Verb.DROP_TRASH)
            .anyMatch(drop -> drop.end() >= removal.start() && drop.start() <= until)
        || topology.rules(removal.target(), Span.of(removal)).anyMatch(Rules::isTrashOff);
  }

  /** A dead letter can rightly join another copy of its message, so its queues are left out. */
  Stream<Step> peeksWithoutCopies() {
    return steps.of(Verb.PEEK).filter(peek -> traffic.hasOnlyPublishersAndRestores(peek.target()));
  }

  Stream<Peeks> peeksAroundRemovals() {
    return steps
        .of(Verb.PURGE, Verb.DELETE)
        .flatMap(
            removal -> targetOf(removal).flatMap(target -> findPeeks(removal, target)).stream());
  }

  private Optional<Peeks> findPeeks(Step removal, String target) {
    Step source =
        peeksWithoutCopies()
            .filter(peek -> peek.target().equals(removal.target()) && peek.end() < removal.start())
            .reduce((earlier, later) -> later)
            .orElse(null);
    List<Step> later =
        steps.on(target, Verb.PEEK).filter(peek -> peek.start() > removal.end()).toList();
    if (source == null || later.size() < 2) {
      return Optional.empty();
    }
    Step before = later.get(0);
    Step after = later.get(1);
    // Two removals make two entries, and a purge leaves the messages that consumers hold.
    Span span = new Span(source.start(), after.end());
    boolean isCertain =
        after.isOk()
            && (before.isOk() || removal.verb() == Verb.DELETE)
            && steps
                    .changes(removal.target(), Verb.PURGE, Verb.DELETE)
                    .map(Span::of)
                    .filter(span::overlaps)
                    .count()
                == 1;
    return isCertain
        ? Optional.of(
            new Peeks(
                target,
                source.messages(),
                before.isOk() ? before.messages() : List.of(),
                after.messages()))
        : Optional.empty();
  }
}
