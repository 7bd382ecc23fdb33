package io.quorate.chaos.backlog.judge;

import io.quorate.chaos.backlog.judge.OrderBook.Received;
import io.quorate.chaos.backlog.judge.OrderBook.Sent;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Finds the messages of an {@link OrderBook} that break a promise. Each rule returns numbers. */
final class OrderRules {

  /** The nodes and the clients share a clock, but each rounds it to milliseconds. */
  static final long MARGIN_MS = 5;

  private final OrderBook book;

  /** The deliveries of messages that were published. */
  private final List<Received> known;

  OrderRules(OrderBook book) {
    this.book = book;
    this.known = book.received.stream().filter(one -> isKnown(one.number())).toList();
  }

  private boolean isKnown(int number) {
    return number >= 0 && number < book.sent.size();
  }

  Stream<Integer> findUnknown() {
    return book.delivered.stream().filter(number -> !isKnown(number)).sorted();
  }

  Stream<Integer> findLost() {
    return IntStream.range(0, book.confirmedMs.size())
        .filter(number -> !book.delivered.contains(number))
        .boxed();
  }

  Stream<Integer> findEarly() {
    return known.stream()
        .filter(one -> one.atMs() < earliestDueMs(one.number()))
        .map(Received::number);
  }

  Stream<Integer> findRepeatedWithoutFlag() {
    Set<Integer> seen = new HashSet<>(book.held);
    List<Integer> found = new ArrayList<>();
    for (Received one : known) {
      if (!seen.add(one.number()) && !one.isRedelivered()) {
        found.add(one.number());
      }
    }
    return found.stream();
  }

  /** The broker begins to count between the publish and the confirm. */
  private long earliestDueMs(int number) {
    Sent sent = book.sent.get(number);
    return sent.atMs() + sent.waitMs() - MARGIN_MS;
  }

  private long latestDueMs(int number) {
    return number < book.confirmedMs.size()
        ? book.confirmedMs.get(number) + book.sent.get(number).waitMs() + MARGIN_MS
        : Long.MAX_VALUE;
  }

  /** Those that came before a message which had to come first. */
  Stream<Integer> findOvertaking() {
    // After a failover, a flagged message may be one that the old leader had sent in its turn.
    Set<Integer> seen = new HashSet<>();
    List<Integer> order = new ArrayList<>();
    for (Received one : known) {
      if (seen.add(one.number()) && !(book.wasLeaderKilled && one.isRedelivered())) {
        order.add(one.number());
      }
    }
    return switch (book.order) {
      case NONE -> Stream.of();
      case BY_TIME -> overtakingByTime(order).stream().sorted();
      case BY_PRIORITY -> overtakingByPriority(order);
    };
  }

  private Stream<Integer> overtakingByPriority(List<Integer> order) {
    Comparator<Integer> promised =
        Comparator.<Integer>comparingInt(number -> -book.sent.get(number).priority())
            .thenComparing(Comparator.naturalOrder());
    return IntStream.range(1, order.size())
        .filter(i -> promised.compare(order.get(i - 1), order.get(i)) > 0)
        .mapToObj(i -> order.get(i - 1));
  }

  /** Goes backwards, so that all messages that it has passed came later. */
  private List<Integer> overtakingByTime(List<Integer> order) {
    List<Integer> found = new ArrayList<>();
    // Of the later ones, each that is due sooner than all with lower numbers. Their times fall.
    TreeMap<Integer, Long> soonest = new TreeMap<>();
    for (int i = order.size() - 1; i >= 0; i--) {
      int number = order.get(i);
      long dueMs = latestDueMs(number);
      Map.Entry<Integer, Long> earlier = soonest.lowerEntry(number);
      if (earlier != null && earlier.getValue() <= earliestDueMs(number)) {
        found.add(number);
      }
      if (earlier == null || dueMs < earlier.getValue()) {
        Map.Entry<Integer, Long> next;
        while ((next = soonest.higherEntry(number)) != null && next.getValue() >= dueMs) {
          soonest.remove(next.getKey());
        }
        soonest.put(number, dueMs);
      }
    }
    return found;
  }
}
