package io.quorate.raftqueue.api.message;

import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.Commit.Deletion;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What an operator does with ready and delayed messages of a queue. The constructor throws {@link
 * RefusedException} for what makes no sense.
 *
 * @param target the queue of a move; else empty
 * @param positions empty if it is for all messages
 * @param selector narrows down all messages
 * @param from messages before this position are left alone
 * @param to likewise those after this one; 0: after the newest one
 * @param isPlan whether it is only checked, and the messages are counted
 * @param deletion null unless the action deletes the messages
 */
public record Repair(
    Action action,
    String target,
    List<Long> positions,
    boolean isForAll,
    Selector selector,
    long from,
    long to,
    boolean isPlan,
    @Nullable Deletion deletion) {

  /** As many are chosen at most, and as many skipped ones are named. */
  public static final int MAX_POSITIONS = 1_000;

  public enum Action {
    DELETE,
    MOVE,
    /** A move of each dead letter to the queue that has dropped it. */
    RETRY;

    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  public Repair {
    require(
        positions.isEmpty() || !selector.hasCondition(),
        "invalid choice of messages: expected either positions or a selector, got both");
    require(
        positions.isEmpty() == isForAll,
        "invalid choice of messages: expected either positions or all, or a selector");
    require(
        positions.size() <= MAX_POSITIONS,
        "too many positions: expected at most %d, got %d"
            .formatted(MAX_POSITIONS, positions.size()));
    positions.forEach(one -> require(one > 0, "invalid position: expected 1 or more, got " + one));
    Stream.of(from, to)
        .forEach(one -> require(one >= 0, "invalid position: expected 0 or more, got " + one));
    require(
        target.isEmpty() != (action == Action.MOVE),
        "invalid target: expected the name of a queue for a move, and else none");
    require(
        (deletion != null) == (action == Action.DELETE),
        "invalid request: expected forever and deletion_ms only for a deletion");
  }

  private static void require(boolean holds, String problem) {
    if (!holds) {
      throw new RefusedException(RefusedException.Reason.COMMAND_INVALID, problem);
    }
  }

  /**
   * What a repair has done.
   *
   * @param messages that were deleted or moved, or would be
   * @param targets how many of them each queue has got
   * @param skipped the first of the {@code skippedTotal} messages that were left alone
   * @param next 0 if it is complete. Else the time is up: repeat it from this position to {@code
   *     last}
   * @param last the position at which it ends
   */
  public record Result(
      long messages,
      Map<String, Long> targets,
      List<Skipped> skipped,
      long skippedTotal,
      long next,
      long last) {}

  /**
   * A message that was left alone.
   *
   * @param reason {@code gone}, {@code delivered}, {@code dead_letter}, {@code no_target} or {@code
   *     tenant_full}
   * @param text the same for a person
   */
  public record Skipped(long position, String reason, String text) {}
}
