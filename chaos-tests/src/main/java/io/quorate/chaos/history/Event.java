package io.quorate.chaos.history;

import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One event of an operation. Immutable: each method that sets something returns a copy.
 *
 * @param at nanoseconds since the start of the history, or {@link #UNSTAMPED}: the writer sets it
 * @param op the number of the operation, equal in all its events; 0 if it has a single event
 * @param client the client that performs the operation
 * @param target the queue, exchange, shard or node that the operation is about
 * @param value the message
 * @param intended when an open-loop client should have begun, on the same clock; -1 if none
 * @param tag the delivery tag; -1 if none
 * @param redelivered the flag of a delivery
 * @param count the header {@code x-delivery-count}, a term or a transaction number; -1 if none
 * @param detail the kind of a consumer, the reason of a failure, a binding
 */
public record Event(
    long at,
    EventType type,
    Kind kind,
    long op,
    Client client,
    @Nullable String target,
    @Nullable Value value,
    long intended,
    long tag,
    boolean redelivered,
    long count,
    @Nullable String detail) {

  /**
   * A client and its connection.
   *
   * @param process such as {@code publisher-3}
   * @param node the node that it is connected to, from 1; 0 if none
   * @param channel the number of its channel in this history, from 1; 0 if none
   */
  public record Client(String process, int node, int channel) {}

  /** The time of an event that the writer has not stamped yet. */
  public static final long UNSTAMPED = -1;

  /** Detail of consumers, gets and deliveries without acks. */
  public static final String NO_ACK = "no-ack";

  /** Detail of deliveries with MQTT's QoS 2. */
  public static final String EXACTLY_ONCE = "exactly-once";

  /** Detail of an exclusive consumer. */
  public static final String EXCLUSIVE = "exclusive";

  /** Detail of a mandatory publish to a queue by its name. */
  public static final String MANDATORY = "mandatory";

  /** Detail of a publish that {@code basic.nack} answered. */
  public static final String REFUSED = "refused";

  /** Detail of a close for whose answer the client has not waited. */
  public static final String ABORTED = "aborted";

  /** The argument of a queue whose consumers take turns; in the detail of its declaration. */
  public static final String SINGLE_ACTIVE = "x-single-active-consumer";

  /** The argument of a queue with message groups; in the detail of its declaration. */
  public static final String MESSAGE_GROUPS = "x-message-groups";

  /** The argument of a queue with tenants; in the detail of its declaration, as are the caps. */
  public static final String TENANT_KEY = "x-tenant-key";

  public static final String TENANT_MAX_UNACKED = "x-tenant-max-unacked";
  public static final String TENANT_MAX_RATE = "x-tenant-max-delivery-rate";
  public static final String TENANT_MAX_LENGTH = "x-tenant-max-length";
  public static final String MAX_UNACKED = "x-max-unacked";

  /** In the detail of a stream's declaration. */
  public static final String STREAM = "x-queue-type=stream";

  /** Detail of a stream's consumer that has a stored offset. */
  public static final String NAMED = "named";

  /** Where a consumer begins that wants only new records. */
  public static final long NEXT_OFFSET = -1;

  /** The phase in which the channel of the event has read all of a stream. */
  public static final String READ_TO_END = "read-to-end";

  /** The phase in which the named consumers of a stream have committed all of it. */
  public static final String PROCESSED = "processed";

  /** The phase in which a stream has made no progress on a healed cluster; the target says how. */
  public static final String STREAM_STUCK = "stream-stuck";

  /** The process that injects faults. */
  public static final String NEMESIS = "nemesis";

  /** The fault that marks the exact time of a power loss within a longer fault. */
  public static final String POWER_CUT = "power-cut";

  /** The phase whose count says how often each message becomes a dead letter on its way. */
  public static final String DEAD_LETTER_HOPS = "dead-letter-hops";

  /** The phase of {@link #unrecorded}. */
  public static final String UNRECORDED = "unrecorded";

  /** An event with nothing but its type, kind and operation. */
  public static Event of(EventType type, Kind kind, long op) {
    Client none = new Client("", 0, 0);
    return new Event(UNSTAMPED, type, kind, op, none, null, null, -1, -1, false, -1, null);
  }

  /**
   * The start or the end of a fault.
   *
   * @param fault such as {@code kill}; with the target it identifies the start that an end belongs
   *     to
   * @param target the numbers of the affected nodes ({@code 1 3}); of a partition into two sides
   *     both, with a bar between ({@code 1 | 2 3}). Checkers expect other nodes to work
   */
  public static Event fault(String fault, String target, boolean begins) {
    return of(begins ? EventType.INVOKE : EventType.OK, Kind.FAULT, 0)
        .by(NEMESIS, 0, 0)
        .on(target)
        .detail(fault);
  }

  /** The start or the end of a power loss of some nodes: data that was not forced is lost. */
  public static Event powerCut(String target, boolean begins) {
    return fault(POWER_CUT, target, begins);
  }

  /** Sets the nodes that a fault keeps from working, unless they are those of its target (null). */
  public Event victims(@Nullable Set<Integer> victims) {
    return victims == null ? this : tag(victims.stream().mapToLong(node -> 1L << node).sum());
  }

  /** The start of a phase of the run. */
  public static Event phase(String phase) {
    return of(EventType.OK, Kind.PHASE, 0).by(NEMESIS, 0, 0).detail(phase);
  }

  /**
   * Queues get messages that are not in the history. The count, if set, is the most there can be.
   *
   * @param reasons for which they may leave, as the metrics name them
   */
  public static Event unrecorded(String... reasons) {
    return phase(UNRECORDED).on(String.join(" ", reasons));
  }

  /**
   * A term and a vote that a node has stored.
   *
   * @param process the observer
   * @param group the name of the Raft group's directory
   * @param vote the elected candidate, empty if none
   * @param ageMillis the age of the stored file
   */
  public static Event vote(
      String process, int node, String group, long term, String vote, long ageMillis) {
    return of(EventType.OK, Kind.REPLICA, 0)
        .by(process, node, 0)
        .on(group)
        .count(term)
        .tag(ageMillis)
        .detail(("vote " + vote).trim());
  }

  public String process() {
    return client.process();
  }

  public int node() {
    return client.node();
  }

  public int channel() {
    return client.channel();
  }

  public Event by(String process, int node, int channel) {
    Client by = new Client(process, node, channel);
    return new Event(
        at, type, kind, op, by, target, value, intended, tag, redelivered, count, detail);
  }

  public Event on(@Nullable String target) {
    return new Event(
        at, type, kind, op, client, target, value, intended, tag, redelivered, count, detail);
  }

  public Event value(@Nullable Value value) {
    return new Event(
        at, type, kind, op, client, target, value, intended, tag, redelivered, count, detail);
  }

  public Event at(long at) {
    return new Event(
        at, type, kind, op, client, target, value, intended, tag, redelivered, count, detail);
  }

  public Event intended(long intended) {
    return new Event(
        at, type, kind, op, client, target, value, intended, tag, redelivered, count, detail);
  }

  public Event delivery(long tag, boolean redelivered, long count) {
    return new Event(
        at, type, kind, op, client, target, value, intended, tag, redelivered, count, detail);
  }

  public Event count(long count) {
    return delivery(tag, redelivered, count);
  }

  public Event tag(long tag) {
    return delivery(tag, redelivered, count);
  }

  public Event detail(@Nullable String detail) {
    return new Event(
        at, type, kind, op, client, target, value, intended, tag, redelivered, count, detail);
  }

  /** The next event of the same operation. */
  public Event then(EventType type) {
    return new Event(
        UNSTAMPED,
        type,
        kind,
        op,
        client,
        target,
        value,
        intended,
        tag,
        redelivered,
        count,
        detail);
  }
}
