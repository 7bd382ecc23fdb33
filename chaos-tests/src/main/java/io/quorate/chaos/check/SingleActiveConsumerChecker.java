package io.quorate.chaos.check;

import io.quorate.chaos.check.History.Held;
import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.Kind;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * While a consumer of a queue with a single active consumer has messages that it did not ack, no
 * other one receives messages.
 */
final class SingleActiveConsumerChecker extends Checker {

  static final String ACTIVE = "channels that became active";

  @Override
  boolean applies(History history) {
    return !history.queuesWith(Event.SINGLE_ACTIVE).isEmpty();
  }

  @Override
  void check(History history, Findings findings) {
    Set<String> queues = history.queuesWith(Event.SINGLE_ACTIVE);
    history
        .byTarget(Kind.DELIVER)
        .forEach(
            (queue, deliveries) -> {
              if (queues.contains(queue)) {
                check(history, deliveries, findings);
              }
            });
    findings.require(ACTIVE);
  }

  /** Checks deliveries of which only one consumer at a time may have some. */
  static void check(History history, List<Operation> deliveries, Findings findings) {
    Map<Integer, TreeMap<Long, Held>> heldByChannel = new HashMap<>();
    for (Operation delivery : deliveries) {
      long sent = history.channels().sentAfter(delivery);
      heldByChannel.forEach(
          (channel, all) -> {
            Map.Entry<Long, Held> last = all.floorEntry(sent);
            if (channel != delivery.channel()
                && last != null
                && last.getValue().until() > delivery.end()
                && !history.isExcused(last.getValue(), delivery)) {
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
      Held held = history.held(delivery);
      Held before = own.isEmpty() ? held : own.lastEntry().getValue();
      own.put(delivery.end(), before.until() > held.until() ? before : held);
    }
  }
}
