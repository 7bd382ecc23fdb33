package io.quorate.chaos.check;

import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.Kind;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * While a consumer of a queue with a single active consumer has messages that it did not ack, no
 * other one receives messages.
 */
final class SingleActiveConsumerChecker extends Checker {

  static final String ACTIVE = "channels that became active";

  /** The queues that were declared so. */
  static Set<String> queues(History history) {
    return queues(history, Event.SINGLE_ACTIVE);
  }

  /** The queues that were declared with an argument. */
  static Set<String> queues(History history, String argument) {
    return history.all(Kind.DECLARE_QUEUE).stream()
        .filter(declaration -> declaration.detail().contains(argument))
        .map(Operation::target)
        .collect(Collectors.toSet());
  }

  @Override
  boolean applies(History history) {
    return !queues(history).isEmpty();
  }

  @Override
  void check(History history, Findings findings) {
    Set<String> queues = queues(history);
    Map<Integer, Map<Long, Long>> answers = answers(history);
    history
        .byTarget(Kind.DELIVER)
        .forEach(
            (queue, deliveries) -> {
              if (queues.contains(queue)) {
                check(history, deliveries, answers, findings);
              }
            });
    findings.require(ACTIVE);
  }

  /** Checks deliveries of which only one consumer at a time may have some. */
  static void check(
      History history,
      List<Operation> deliveries,
      Map<Integer, Map<Long, Long>> answers,
      Findings findings) {
    Map<Integer, TreeMap<Long, Held>> heldByChannel = new HashMap<>();
    for (Operation delivery : deliveries) {
      long sent = history.channels().sentAfter(delivery);
      heldByChannel.forEach(
          (channel, all) -> {
            Map.Entry<Long, Held> last = all.floorEntry(sent);
            if (channel != delivery.channel()
                && last != null
                && last.getValue().until() > delivery.end()
                && !isExcused(history, last.getValue().delivery(), delivery)) {
              findings.violation(
                  "%s while another consumer had %s"
                      .formatted(delivery, last.getValue().delivery()));
            }
          });
      TreeMap<Long, Held> own =
          heldByChannel.computeIfAbsent(
              delivery.channel(),
              channel -> {
                findings.count(ACTIVE);
                return new TreeMap<>();
              });
      Held held = Held.of(history, delivery, answers);
      Held before = own.isEmpty() ? held : own.lastEntry().getValue();
      own.put(delivery.end(), before.until() > held.until() ? before : held);
    }
  }

  /** The cluster cannot know what consumers do at a node that it does not reach. */
  static boolean isExcused(History history, Operation held, Operation delivery) {
    return history.disturbances().anyFaultOf(held.node(), held.start(), delivery.end());
  }

  /** A delivery that its channel certainly has, from its arrival until a time. */
  record Held(Operation delivery, long until) {
    static Held of(History history, Operation delivery, Map<Integer, Map<Long, Long>> answers) {
      long answered =
          answers
              .getOrDefault(delivery.channel(), Map.of())
              .getOrDefault(delivery.tag(), Long.MAX_VALUE);
      long open = history.channels().certainlyOpenUntil(delivery.channel());
      return new Held(delivery, Math.min(answered, open));
    }
  }

  /** When clients acked, requeued or discarded their deliveries: by channel and delivery tag. */
  static Map<Integer, Map<Long, Long>> answers(History history) {
    Map<Integer, Map<Long, Long>> answers = new HashMap<>();
    for (Operation answer : history.all(Kind.ACK, Kind.REQUEUE, Kind.DISCARD)) {
      answers
          .computeIfAbsent(answer.channel(), channel -> new HashMap<>())
          .put(answer.tag(), answer.start());
    }
    return answers;
  }
}
