package io.quorate.chaos.check;

import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.Kind;
import io.quorate.chaos.history.Message;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The messages of each publisher are delivered in its order: on each channel those without {@code
 * redelivered}, and in queues with a single consumer all, without gaps. Delayed messages and dead
 * letters have no order. In queues with message groups or tenants, only those of one group or
 * tenant have one.
 */
final class PublisherOrderChecker extends Checker {

  private record Stream(int publisher, String queue, int channel, int group) {}

  @Override
  boolean applies(History history) {
    return history.all(Kind.PUBLISH).stream().anyMatch(publish -> publish.tag() < 0);
  }

  @Override
  void check(History history, Findings findings) {
    Map<Stream, Message> last = new HashMap<>();
    Set<String> grouped = history.queuesWith(Event.MESSAGE_GROUPS);
    Set<String> ofTenants = history.queuesWith(Event.TENANT_KEY);
    for (Operation delivery : history.all(Kind.DELIVER, Kind.GET)) {
      Message message = delivery.message();
      if (delivery.isDelivery()
          && message != null
          && !delivery.redelivered()
          && history.waitMs(message) < 0) {
        String queue = delivery.target();
        int group =
            grouped.contains(queue)
                ? message.group()
                : ofTenants.contains(queue) ? message.tenant() : 0;
        Message before =
            last.put(new Stream(message.publisher(), queue, delivery.channel(), group), message);
        findings.count("messages compared", before == null ? 0 : 1);
        if (before != null && before.counter() > message.counter()) {
          findings.violation("reordering: after %s came %s".formatted(before, delivery));
        }
      }
    }
    Set<String> single = queuesWithSingleConsumer(history);
    if (single.isEmpty() && "order".equals(history.phase("workload"))) {
      findings.doubt("no queue had a single consumer at a time");
    }
    ExpectedLosses expected = new ExpectedLosses(history);
    history.messages().stream()
        .filter(message -> single.contains(message.queue()))
        .filter(message -> history.waitMs(message.message()) < 0)
        .collect(
            Collectors.groupingBy(one -> new Stream(one.message().publisher(), one.queue(), 0, 0)))
        .values()
        .forEach(messages -> compareAll(history, messages, expected, findings));
    findings.require("messages compared");
  }

  /** Queues without gets and requeues whose consumers took turns. */
  private static Set<String> queuesWithSingleConsumer(History history) {
    Map<Integer, List<Operation>> closes = history.byChannel(Kind.CLOSE);
    Map<String, Long> consumedUntil = new HashMap<>();
    Set<String> shared = new HashSet<>();
    for (Operation consume : history.all(Kind.CONSUME)) {
      List<Operation> close = closes.get(consume.channel());
      Long before =
          consumedUntil.put(
              consume.target(), close == null ? Long.MAX_VALUE : close.get(0).start());
      if (before != null && before > consume.start()) {
        shared.add(consume.target());
      }
    }
    shared.removeAll(history.queuesWith(Event.SINGLE_ACTIVE));
    history.all(Kind.GET, Kind.REQUEUE).forEach(one -> shared.add(one.target()));
    Set<String> single = new HashSet<>(consumedUntil.keySet());
    single.removeAll(shared);
    return single;
  }

  /** Compares the first deliveries of a publisher's messages, from its last message on. */
  private static void compareAll(
      History history, List<MessageHistory> messages, ExpectedLosses expected, Findings findings) {
    messages.sort(
        Comparator.comparingInt((MessageHistory one) -> one.message().counter()).reversed());
    long laterMessages = Long.MAX_VALUE; // when the first of them arrived
    for (MessageHistory message : messages) {
      Operation publish = message.publish();
      if (!message.deliveries().isEmpty()) {
        Operation first = message.deliveries().get(0);
        if (!mayBeRequeued(history, message, first)) {
          findings.count("messages compared");
          if (first.end() > laterMessages) {
            findings.violation(message, "reordering: later messages came before " + first);
          }
          laterMessages = Math.min(laterMessages, first.end());
        }
      } else if (publish != null
          && publish.ok()
          && laterMessages < Long.MAX_VALUE
          && expected.reason(publish) == null) {
        findings.violation(message, "gap: confirmed and not delivered, but later messages were");
      }
    }
  }

  /**
   * Whether an earlier delivery may have been on its way to a channel that broke. Its requeue is
   * not counted if the node had not sent it yet, or if the leader was killed at that time.
   */
  private static boolean mayBeRequeued(History history, MessageHistory message, Operation first) {
    long published = history.publishStart(message.message());
    return first.count() > 0
        || (first.redelivered()
            && history.channels().anyBroke(message.queue(), published, first.end()));
  }
}
