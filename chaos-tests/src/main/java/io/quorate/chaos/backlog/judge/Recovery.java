package io.quorate.chaos.backlog.judge;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * What one node showed after a cause of trouble had ended.
 *
 * @param hasStarted whether the node was started only then
 * @param waitingBytes of the bodies that remain, for each queue
 * @param looks in their order; at least one
 */
public record Recovery(
    String after, int node, boolean hasStarted, List<Long> waitingBytes, List<Look> looks) {

  private static final Duration HEALTH_LIMIT = Duration.ofMinutes(2);
  private static final Duration SPACE_LIMIT = Duration.ofMinutes(1);

  /** The catalog, the snapshots and the directories take room without any message. */
  private static final long EMPTY_BYTES = 16 << 20;

  /** The first message of a queue keeps its whole page file. */
  private static final long PAGE_FILE_BYTES = 32 << 20;

  /** A log has its open segment of 16 MiB, and keeps up to six others to write over them. */
  private static final long LOG_BYTES = 7 * (16 << 20);

  /**
   * A node empties its trash if it stays within a twentieth of the file system of its alarm, which
   * is a little more.
   */
  private static final long TRASH_ROOM_BYTES = 96 << 20;

  /** A status can be good for a moment before a node notices its trouble. */
  private static final int STEADY_LOOKS = 3;

  /**
   * One look at the node.
   *
   * @param millis since the cause has ended
   * @param trouble empty if the node is ready, and reports the health ok and a spare node
   * @param storedBytes what is in use on its disk, without the Raft logs
   * @param logBytes of its largest Raft log
   * @param roomBytes what it can write before its disk alarm
   * @param trashBytes of the bodies in each entry of the trash that has some
   */
  public record Look(
      long millis,
      String trouble,
      long storedBytes,
      long logBytes,
      long roomBytes,
      List<Long> trashBytes) {
    /** The evidence of a run from before the trash lacks the list. */
    public Look {
      trashBytes = Objects.requireNonNullElse(trashBytes, List.of());
    }

    boolean hasTrashWithoutRoom() {
      return !trashBytes.isEmpty() && roomBytes < TRASH_ROOM_BYTES;
    }
  }

  /** Whether the health and the space are each either back or overdue. */
  public boolean isDecided() {
    return (isHealthy()
            || (last().millis() > HEALTH_LIMIT.toMillis() && !last().trouble().isEmpty()))
        && (hasSpace(last()) || last().millis() > spaceLimit().toMillis());
  }

  public boolean isHealthy() {
    return looks.size() - firstOfLastStretch(look -> look.trouble().isEmpty()) >= STEADY_LOOKS;
  }

  List<String> violations() {
    List<String> violations = new ArrayList<>();
    String prefix = "node %d after %s: expected ".formatted(node, after);
    int healthy = firstOfLastStretch(look -> look.trouble().isEmpty());
    if (!isHealthy() || looks.get(healthy).millis() > HEALTH_LIMIT.toMillis()) {
      Look bad = looks.get(Math.max(0, healthy - 1));
      violations.add(
          prefix
              + "the health ok within %d s, got after %d s: %s"
                  .formatted(HEALTH_LIMIT.toSeconds(), bad.millis() / 1000, bad.trouble()));
    }
    int freed = firstOfLastStretch(this::hasSpace);
    if (freed == looks.size() || looks.get(freed).millis() > spaceLimit().toMillis()) {
      Look bad = looks.get(Math.max(0, freed - 1));
      if (bad.hasTrashWithoutRoom()) {
        violations.add(
            prefix
                + "an empty trash on a low disk, got %d entries with %d MiB until the alarm after %d s"
                    .formatted(
                        bad.trashBytes().size(), bad.roomBytes() >> 20, bad.millis() / 1000));
        return violations;
      }
      violations.add(
          prefix
              + "at most %d MiB on disk and %d MiB in a log within %d s, got %d and %d after %d s"
                  .formatted(
                      allowedBytes(bad) >> 20,
                      LOG_BYTES >> 20,
                      spaceLimit().toSeconds(),
                      bad.storedBytes() >> 20,
                      bad.logBytes() >> 20,
                      bad.millis() / 1000));
    }
    return violations;
  }

  /** Returns the index from which on all looks are good. */
  private int firstOfLastStretch(Predicate<Look> isGood) {
    int first = looks.size();
    while (first > 0 && isGood.test(looks.get(first - 1))) {
      first--;
    }
    return first;
  }

  /** A node that was down can free nothing before its start is over. */
  private Duration spaceLimit() {
    return hasStarted ? HEALTH_LIMIT : SPACE_LIMIT;
  }

  private boolean hasSpace(Look look) {
    return !look.hasTrashWithoutRoom()
        && look.storedBytes() <= allowedBytes(look)
        && look.logBytes() <= LOG_BYTES;
  }

  /** The trash is dropped before a drain, after which no queue is listed as waiting. */
  private long allowedBytes(Look look) {
    List<Long> trash = waitingBytes.isEmpty() ? List.of() : look.trashBytes();
    return EMPTY_BYTES
        + Stream.concat(waitingBytes.stream(), trash.stream())
            .mapToLong(bytes -> bytes == 0 ? 0 : bytes + PAGE_FILE_BYTES)
            .sum();
  }

  public Look last() {
    return looks.get(looks.size() - 1);
  }
}
