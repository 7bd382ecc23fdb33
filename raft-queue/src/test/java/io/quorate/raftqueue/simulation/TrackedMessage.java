package io.quorate.raftqueue.simulation;

import io.quorate.message.v1.Message;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** One message in one queue, as the checkers know it. */
final class TrackedMessage {
  final long queue;
  final long position;
  final String payload;

  /** Of the log entry that queued it. */
  final long index;

  /** Whether it was dropped and has to arrive in the queue for dead letters. */
  boolean deadLettered;

  /** Whether it is on that way because it was acked. */
  boolean isHistory;

  /** Its acks and rejections that a closed queue has ignored. Each excuses one confirm. */
  int acksIgnoredByClosedQueue;

  /** Whether a transaction has acked it. */
  boolean committed;

  /** When its ack was last held for another shard; the maximum while it is, and -1 if never. */
  long heldUntilMs = -1;

  /** 0 if it is not delayed. */
  long readyAtMs;

  /** 0 if it does not expire. */
  long expiresAtMs;

  // The leader has decided between these times to store it.
  long storedFromMs;
  long storedToMs;

  /** 0 without one. */
  final long group;

  /** Its tenant, in a queue that has tenants. */
  String routingKey = "";

  /** As it has to be delivered after each of its requeues, with the feedback so far. */
  final List<Message> requeued = new ArrayList<>();

  /** Its delivery count after each of these requeues. */
  final List<Integer> counts = new ArrayList<>();

  final List<UnackedDelivery> unacked = new ArrayList<>();

  /** Whether it was acked or purged, or its queue deleted. */
  boolean removed;

  /** Null while it is in its queue, also as a dead letter. */
  BalanceChecker.@Nullable Exit exit;

  /** Whether it left for a consumer without acks when there were no faults, and whether it came. */
  boolean mustArrive;

  boolean arrived;

  // ---- sent by leaders

  int timesSent;
  int timesReceived;
  String lastSentBy = "";
  String lastSentTo = "";
  boolean wasSentWithoutAck;

  /** The leadership that sent it last, and the moves then, by receiver. */
  final Map<String, String> sentBy = new HashMap<>();

  final Map<String, Integer> movesWhenSent = new HashMap<>();

  /** How many requeues were committed when it was sent last. */
  int requeuesWhenSent;

  /** Whether it was sent with auto-ack. */
  boolean autoAcked;

  /** Whether the leader acked it for a consumer with auto-ack, which receives it afterwards. */
  boolean ackedBeforeSent;

  // ---- requeued and acked by clients

  int requeues;

  /** Of these, the ones by which a node has returned a delivery that no client has received. */
  int unsentRequeues;

  /** How many changes of policies each node knew at the latest requeue. */
  final Map<SimProcess, Integer> policiesAtRequeue = new HashMap<>();

  /** Clients that wait for the confirm of a requeue. */
  final List<Object> unconfirmedRequeues = new ArrayList<>();

  /** Clients that requested an ack, as leaders name them. */
  final Set<String> ackRequestedBy = new HashSet<>();

  boolean ackConfirmed;

  /** The moves when it was sent, for each unconfirmed ack, by receiver. */
  final Map<Object, ArrayDeque<Integer>> unconfirmedAcks = new HashMap<>();

  /** Two clients claimed it across a change of leaders: either may have it. */
  boolean contested;

  TrackedMessage(long queue, long position, String payload, long index) {
    this.queue = queue;
    this.position = position;
    this.payload = payload;
    this.index = index;
    this.group = group(payload);
  }

  /** Each publisher has two groups. */
  static long group(String payload) {
    return payload.startsWith("dead/") ? 0 : 1 + payload.hashCode() % 5;
  }

  /** Its name in the trace. */
  String tag() {
    return TrackedMessages.tag(queue, position);
  }

  /** Its delivery count after so many requeues. */
  int countAfter(int someRequeues) {
    return someRequeues == 0 ? 0 : counts.get(someRequeues - 1);
  }

  /** Rises when it is requeued or sent: an earlier receiver may have lost it then. */
  int moves() {
    return requeues + timesSent;
  }

  /** Whether another client waits for the confirm of an ack. */
  boolean isAckedByAnother(Object receiver) {
    return unconfirmedAcks.keySet().stream().anyMatch(other -> other != receiver);
  }

  /** Whether a closed queue has ignored an ack that has not yet excused a confirm. */
  boolean takeIgnoredAck() {
    if (acksIgnoredByClosedQueue == 0) {
      return false;
    }
    acksIgnoredByClosedQueue--;
    return true;
  }

  /** The first unconfirmed ack of a client is confirmed; returns the moves when it was sent. */
  @Nullable Integer confirmAck(Object receiver) {
    ArrayDeque<Integer> acks = unconfirmedAcks.get(receiver);
    Integer first = acks == null ? null : acks.poll();
    if (acks != null && acks.isEmpty()) {
      unconfirmedAcks.remove(receiver);
    }
    return first;
  }
}
