package io.quorate.chaos.check;

import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.EventType;
import io.quorate.chaos.history.Kind;
import io.quorate.chaos.history.Value;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Writes a history by hand. Each event takes a millisecond. Operations are about the queue {@code
 * q} until {@link #queue} names another. A consumer is a channel and opens before its first
 * delivery; channel n is at node 1 + n mod 3.
 */
final class TestHistory {

  private static final long MS = 1_000_000;

  private final History.Builder builder = new History.Builder();
  private final Map<Integer, Long> tags = new HashMap<>();
  private final Map<String, Long> tagsByMessage = new HashMap<>();
  private final Set<Integer> open = new HashSet<>();
  private final List<Event> endsOfParts = new ArrayList<>();
  private String queue = "q";
  private long now;
  private long operations;
  private Event get;

  static TestHistory history() {
    return new TestHistory();
  }

  History end() {
    return builder.build();
  }

  Report judgedBy(Checker checker) {
    History history = end();
    if (!checker.applies(history)) {
      throw new AssertionError(checker.name() + " does not apply");
    }
    return checker.report(history);
  }

  TestHistory queue(String name) {
    queue = name;
    return this;
  }

  TestHistory pause(long millis) {
    now += millis * MS;
    return this;
  }

  private Event begin(Kind kind, int channel) {
    return Event.of(EventType.INVOKE, kind, ++operations)
        .by("channel-" + channel, 1 + channel % 3, channel)
        .on(queue);
  }

  private TestHistory add(Event event) {
    now += MS;
    builder.add(event.at(now));
    return this;
  }

  private TestHistory add(Event begin, EventType end) {
    return add(begin).add(begin.then(end));
  }

  private static Value value(int publisher, int counter) {
    return Value.of(publisher, counter, 31 * publisher + counter);
  }

  // publishers

  private Event beginPublish(int publisher, int counter) {
    return begin(Kind.PUBLISH, 100 + publisher).value(value(publisher, counter));
  }

  TestHistory publish(int publisher, int... counters) {
    for (int counter : counters) {
      add(beginPublish(publisher, counter), EventType.OK);
    }
    return this;
  }

  TestHistory publishUnconfirmed(int publisher, int... counters) {
    for (int counter : counters) {
      add(beginPublish(publisher, counter), EventType.INFO);
    }
    return this;
  }

  TestHistory publishDelayed(int publisher, int counter, long millis) {
    return add(beginPublish(publisher, counter).tag(millis), EventType.OK);
  }

  TestHistory publishRefused(int publisher, int counter) {
    Event event = beginPublish(publisher, counter);
    return add(event).add(event.then(EventType.INFO).detail(Event.REFUSED));
  }

  /** At a node, and confirmed after a time. */
  TestHistory publishAt(int node, int publisher, int counter, long millis) {
    return publishAt(node, publisher, counter, millis, EventType.OK);
  }

  TestHistory publishUnconfirmedAt(int node, int publisher, int counter, long millis) {
    return publishAt(node, publisher, counter, millis, EventType.INFO);
  }

  private TestHistory publishAt(int node, int publisher, int counter, long millis, EventType end) {
    Event event =
        beginPublish(publisher, counter).by("publisher-" + publisher, node, 100 + publisher);
    return add(event).pause(millis - 1).add(event.then(end));
  }

  /** It waits at one node, and is published again on a new channel at another, which confirms. */
  TestHistory publishAndMove(int publisher, int counter, int from, long waited, int to, long more) {
    String process = "publisher-" + publisher;
    Event event = beginPublish(publisher, counter).by(process, from, 100 + publisher);
    add(event).pause(waited);
    add(begin(Kind.OPEN, 200 + publisher).by(process, to, 200 + publisher), EventType.OK);
    return pause(more).add(event.then(EventType.OK).by(process, to, 200 + publisher));
  }

  TestHistory publishMandatory(int publisher, int... counters) {
    for (int counter : counters) {
      add(beginPublish(publisher, counter).detail(Event.MANDATORY), EventType.OK);
    }
    return this;
  }

  /** Mandatory, and returned before its confirm. */
  TestHistory publishAndReturn(int publisher, int counter) {
    Event event = beginPublish(publisher, counter).detail(Event.MANDATORY);
    return add(event).returnMessage(publisher, counter).add(event.then(EventType.OK));
  }

  TestHistory returnMessage(int publisher, int counter) {
    Event event = begin(Kind.RETURN, 100 + publisher).value(value(publisher, counter));
    return add(event.then(EventType.OK));
  }

  /** Through an exchange. */
  TestHistory publishRouted(int publisher, int counter, String key) {
    return add(beginPublish(publisher, counter).on(null).detail("x " + key), EventType.OK);
  }

  // transactions

  /** The outcome is known when the transaction ends. */
  TestHistory publishInTx(long transaction, int publisher, int counter, EventType outcome) {
    return addPart(transaction, beginPublish(publisher, counter), outcome);
  }

  TestHistory ackInTx(
      long transaction, int channel, int publisher, int counter, EventType outcome) {
    return addPart(transaction, beginAck(Kind.ACK, channel, publisher, counter), outcome);
  }

  private TestHistory addPart(long transaction, Event part, EventType outcome) {
    endsOfParts.add(part.count(transaction).then(outcome));
    return add(part.count(transaction));
  }

  TestHistory endTx(long transaction, Kind kind, EventType outcome) {
    return add(begin(kind, 40).on(null).count(transaction), outcome).endPartsOfTx();
  }

  TestHistory endPartsOfTx() {
    endsOfParts.forEach(this::add);
    endsOfParts.clear();
    return this;
  }

  // consumers

  TestHistory consume(int channel) {
    return consume(channel, null, EventType.OK);
  }

  TestHistory consumeNoAck(int channel) {
    return consume(channel, Event.NO_ACK, EventType.OK);
  }

  TestHistory consume(int channel, String detail, EventType outcome) {
    if (outcome == EventType.OK) {
      open.add(channel);
    }
    return add(begin(Kind.CONSUME, channel).detail(detail), outcome);
  }

  TestHistory cancel(int channel) {
    open.remove(channel);
    return add(begin(Kind.CANCEL, channel), EventType.OK);
  }

  TestHistory cancelByBroker(int channel) {
    open.remove(channel);
    return add(begin(Kind.CANCELLED, channel).then(EventType.OK));
  }

  TestHistory close(int channel) {
    return add(begin(Kind.CLOSE, channel), EventType.OK);
  }

  TestHistory abort(int channel) {
    return add(begin(Kind.CLOSE, channel).detail(Event.ABORTED), EventType.OK);
  }

  TestHistory breakChannel(int channel) {
    return add(begin(Kind.CLOSE, channel).then(EventType.INFO));
  }

  TestHistory deliver(int channel, int publisher, int... counters) {
    for (int counter : counters) {
      deliver(channel, value(publisher, counter), false, 0);
    }
    return this;
  }

  TestHistory redeliver(int channel, int publisher, int counter, long count) {
    return deliver(channel, value(publisher, counter), true, count);
  }

  TestHistory deliverCorrupted(int channel, int publisher, int counter) {
    return deliver(channel, Value.of(publisher, counter, -1), false, 0);
  }

  private TestHistory deliver(int channel, Value value, boolean redelivered, long count) {
    if (!open.contains(channel)) {
      consume(channel);
    }
    return add(
        begin(Kind.DELIVER, channel)
            .then(EventType.OK)
            .value(value)
            .delivery(nextTag(channel, value), redelivered, count));
  }

  private long nextTag(int channel, Value value) {
    long tag = tags.merge(channel, 1L, Long::sum);
    tagsByMessage.put(channel + " " + value.message(), tag);
    return tag;
  }

  TestHistory deliverNoAck(int channel, int publisher, int... counters) {
    for (int counter : counters) {
      if (!open.contains(channel)) {
        consumeNoAck(channel);
      }
      Value value = value(publisher, counter);
      add(
          begin(Kind.DELIVER, channel)
              .then(EventType.OK)
              .value(value)
              .delivery(nextTag(channel, value), false, 0)
              .detail(Event.NO_ACK));
    }
    return this;
  }

  /** With MQTT's QoS 2. */
  TestHistory deliverOnce(int channel, int publisher, int counter) {
    Value value = value(publisher, counter);
    return add(
        begin(Kind.DELIVER, channel)
            .then(EventType.OK)
            .value(value)
            .tag(nextTag(channel, value))
            .detail(Event.EXACTLY_ONCE));
  }

  TestHistory get(int channel, int publisher, int counter, boolean redelivered, long count) {
    return beginGet(channel).endGet(channel, publisher, counter, redelivered, count);
  }

  TestHistory beginGet(int channel) {
    get = begin(Kind.GET, channel);
    return add(get);
  }

  TestHistory endGet(int channel, int publisher, int counter, boolean redelivered, long count) {
    Value value = value(publisher, counter);
    return add(
        get.then(EventType.OK).value(value).delivery(nextTag(channel, value), redelivered, count));
  }

  /** With a message only if it is answered. */
  TestHistory getNoAck(int channel, int publisher, int counter, EventType outcome) {
    Event event = begin(Kind.GET, channel).detail(Event.NO_ACK);
    Value value = value(publisher, counter);
    Event end = event.then(outcome);
    return add(event)
        .add(
            outcome == EventType.OK
                ? end.value(value).delivery(nextTag(channel, value), false, 0)
                : end);
  }

  private Event beginAck(Kind kind, int channel, int publisher, int counter) {
    Value value = value(publisher, counter);
    return begin(kind, channel)
        .value(value)
        .tag(tagsByMessage.get(channel + " " + value.message()));
  }

  TestHistory ack(int channel, int publisher, int... counters) {
    for (int counter : counters) {
      add(beginAck(Kind.ACK, channel, publisher, counter), EventType.OK);
    }
    return this;
  }

  TestHistory ackUnknown(int channel, int publisher, int counter) {
    return add(beginAck(Kind.ACK, channel, publisher, counter), EventType.INFO);
  }

  TestHistory requeue(int channel, int publisher, int counter) {
    return add(beginAck(Kind.REQUEUE, channel, publisher, counter), EventType.OK);
  }

  TestHistory discard(int channel, int publisher, int counter) {
    return add(beginAck(Kind.DISCARD, channel, publisher, counter), EventType.OK);
  }

  // streams

  TestHistory subscribe(int channel, long offset) {
    return add(begin(Kind.SUBSCRIBE, channel).count(offset), EventType.OK);
  }

  /** The messages have consecutive offsets. */
  TestHistory read(int channel, long firstOffset, int publisher, int... counters) {
    for (int i = 0; i < counters.length; i++) {
      read(channel, firstOffset + i, value(publisher, counters[i]));
    }
    return this;
  }

  TestHistory read(int channel, long offset, Value value) {
    return add(begin(Kind.READ, channel).then(EventType.OK).value(value).count(offset));
  }

  TestHistory readToEnd(int channel) {
    return add(Event.phase(Event.READ_TO_END).on(queue).by("drain", 1, channel));
  }

  TestHistory processInTx(long transaction, long offset, EventType outcome) {
    return addPart(transaction, begin(Kind.PROCESS, 40).tag(offset), outcome);
  }

  // queues and bindings

  TestHistory purge(long removed) {
    return purgeDuring(same -> {}, removed);
  }

  /** With events before the answer. */
  TestHistory purgeDuring(Consumer<TestHistory> events, long removed) {
    Event event = begin(Kind.PURGE, 50);
    add(event);
    events.accept(this);
    return add(event.then(EventType.OK).count(removed));
  }

  TestHistory change(Kind kind, String detail, EventType outcome) {
    return add(begin(kind, 50).detail(detail), outcome);
  }

  TestHistory limit(long length) {
    return add(begin(Kind.LIMIT, 50).count(length), EventType.OK);
  }

  TestHistory lookup(int node, EventType outcome) {
    return add(begin(Kind.LOOKUP, 60).by("observer", node, 60), outcome);
  }

  /** All replicas say that the queue is empty. */
  TestHistory drain() {
    for (int node : List.of(1, 2, 3)) {
      answerDrain(node, 0, 0, "replicas agree");
    }
    return this;
  }

  TestHistory answerDrain(int node, long ready, long unacked, String agreement) {
    return addDrain(EventType.OK, node, ready, unacked, agreement);
  }

  TestHistory refuseDrain(int node, String reason) {
    return addDrain(EventType.INFO, node, 0, 0, reason);
  }

  private TestHistory addDrain(EventType type, int node, long ready, long unacked, String detail) {
    return add(
        begin(Kind.DRAIN, 0)
            .then(type)
            .by("drain", node, 0)
            .count(ready)
            .tag(unacked)
            .detail(detail));
  }

  /** A counter of a replica at the end. */
  TestHistory count(int node, String shard, long applied, String name, long count) {
    return add(
        Event.of(EventType.OK, Kind.BALANCE, 0)
            .by("balance", node, 0)
            .on(shard)
            .tag(applied)
            .detail(name)
            .count(count));
  }

  /** The same counter on all replicas of a shard. */
  TestHistory count(String shard, String name, long count) {
    List.of(1, 2, 3).forEach(node -> count(node, shard, 9, name, count));
    return this;
  }

  TestHistory fact(Event fact) {
    return add(fact);
  }

  // the cluster

  TestHistory beginFault(String kind, String target) {
    return add(Event.fault(kind, target, true));
  }

  TestHistory beginFaultWithVictims(String kind, String target, Integer... victims) {
    return add(Event.fault(kind, target, true).victims(Set.of(victims)));
  }

  TestHistory endFault(String kind, String target) {
    return add(Event.fault(kind, target, false));
  }

  TestHistory phase(String name, String target) {
    return add(Event.phase(name).on(target));
  }

  TestHistory logSize(int node, long bytes) {
    return add(Event.phase("log-size").by("observer", node, 0).count(bytes));
  }

  private TestHistory observe(
      Kind kind, int node, String group, long count, long tag, String detail) {
    return add(
        Event.of(EventType.OK, kind, 0)
            .by("observer", node, 0)
            .on(group)
            .count(count)
            .tag(tag)
            .detail(detail));
  }

  TestHistory observeLeader(int node, String group, long term) {
    return observe(Kind.LEADER, node, group, term, -1, null);
  }

  TestHistory observeTerm(int node, String group, long term, String vote) {
    return observe(Kind.REPLICA, node, group, term, 1, vote.isEmpty() ? null : vote);
  }

  TestHistory observeVote(int node, String group, long term, String vote, long ageMillis) {
    return add(Event.vote("disk", node, group, term, vote, ageMillis));
  }

  TestHistory observeDigest(int node, String group, long index, long digest) {
    return observe(Kind.DIGEST, node, group, index, digest, null);
  }
}
