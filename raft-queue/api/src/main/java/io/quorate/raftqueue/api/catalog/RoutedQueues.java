package io.quorate.raftqueue.api.catalog;

import java.util.AbstractList;
import java.util.List;
import java.util.RandomAccess;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * The queues of a message that has gone from one exchange to another, with the way that it took.
 * Any other route is a plain list, so the common case allocates nothing. Immutable.
 */
public final class RoutedQueues extends AbstractList<QueueRef> implements RandomAccess {

  /**
   * A message has gone from one exchange to another.
   *
   * @param isAlternate whether no binding has matched, so that it went to the alternate exchange
   */
  public record Crossing(String from, String to, boolean isAlternate) {}

  /** A route notes so many crossings, because it is kept until its message is confirmed. */
  public static final int MAX_CROSSINGS = 64;

  private static final long CROSSING_BYTES = 32;

  private final List<QueueRef> queues;
  private final List<String> lastExchanges;
  private final List<Crossing> crossings;

  /**
   * @param lastExchanges for each queue, the first exchange whose binding has led to it
   * @param crossings each once
   */
  public RoutedQueues(List<QueueRef> queues, List<String> lastExchanges, List<Crossing> crossings) {
    this.queues = List.copyOf(queues);
    this.lastExchanges = List.copyOf(lastExchanges);
    this.crossings = List.copyOf(crossings);
  }

  /** Leaves out some queues of a route, and keeps the way to the others. */
  public static List<QueueRef> filter(List<QueueRef> route, Predicate<QueueRef> isKept) {
    if (!(route instanceof RoutedQueues routed)) {
      return route.stream().filter(isKept).toList();
    }
    List<Integer> kept =
        IntStream.range(0, route.size()).filter(at -> isKept.test(route.get(at))).boxed().toList();
    return new RoutedQueues(
        kept.stream().map(routed::get).toList(),
        kept.stream().map(routed::lastExchange).toList(),
        routed.crossings);
  }

  /** About how much memory a route takes beyond the list of its queues. */
  public static long bytesOfWay(List<QueueRef> route) {
    return route instanceof RoutedQueues routed
        ? CROSSING_BYTES * routed.crossings.size() + (long) Integer.BYTES * route.size()
        : 0;
  }

  public String lastExchange(int index) {
    return lastExchanges.get(index);
  }

  public List<Crossing> crossings() {
    return crossings;
  }

  @Override
  public QueueRef get(int index) {
    return queues.get(index);
  }

  @Override
  public int size() {
    return queues.size();
  }
}
