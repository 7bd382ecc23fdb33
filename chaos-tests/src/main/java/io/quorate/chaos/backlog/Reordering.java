package io.quorate.chaos.backlog;

import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * An incident in which a backlog on disk leaves its queue in another order than it came.
 *
 * @param node the node at which the queues are declared
 * @param isLeaderKilled whether their leader is killed when a third of the messages has arrived
 * @param seed draws the time or the priority of each message
 */
public record Reordering(Kind kind, int messages, int node, boolean isLeaderKilled, long seed) {

  public enum Kind {
    /** Each message has its own time to live, and then goes to another queue as a dead letter. */
    OWN_TIMES_TO_LIVE,
    OWN_DELAYS,
    PRIORITIES,
    /** A consumer without a prefetch takes all that it can get, and dies. */
    GREEDY_CONSUMER
  }

  /** The number of the message that has a body above 16 MiB. */
  int largeMessage() {
    return Math.floorMod(seed, messages);
  }

  /** Returns the first of a seed. Their kinds take turns. */
  public static List<Reordering> draw(long seed, int count) {
    SplittableRandom random = new SplittableRandom(seed);
    return IntStream.range(0, count)
        .mapToObj(
            turn ->
                new Reordering(
                    Kind.values()[Math.floorMod(seed - 1 + turn, Kind.values().length)],
                    random.nextInt(15_000, 25_000),
                    random.nextInt(1, 4),
                    random.nextBoolean(),
                    random.nextLong()))
        .toList();
  }
}
