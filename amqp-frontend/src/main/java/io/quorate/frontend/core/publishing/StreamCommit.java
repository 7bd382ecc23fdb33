package io.quorate.frontend.core.publishing;

import io.quorate.frontend.core.consuming.AckBatch;
import io.quorate.frontend.core.consuming.NamedConsumer;
import io.quorate.frontend.core.socket.EventQueue;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.Commit;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** The part of a transaction that named consumers of streams have: their acks become offsets. */
final class StreamCommit {

  private final List<Transaction.HeldAck> held;
  private final Map<NamedConsumer, Set<Long>> acks = new LinkedHashMap<>();
  private final Map<NamedConsumer, Commit.Offset> offsets = new LinkedHashMap<>();

  /**
   * @throws RefusedException if the acks cannot be committed
   */
  StreamCommit(List<Transaction.HeldAck> all) {
    held = all.stream().filter(ack -> ack.batch().named() != null).toList();
    for (Transaction.HeldAck ack : held) {
      NamedConsumer consumer = ack.batch().named();
      if (consumer != null && ack.kind() != AckBatch.Kind.REQUEUE) {
        if (!acks.computeIfAbsent(consumer, key -> new HashSet<>()).add(ack.position())) {
          throw consumer.refusal("it has acked offset " + ack.position() + " twice");
        }
      }
    }
    Set<List<Object>> names = new HashSet<>();
    acks.forEach(
        (consumer, its) -> {
          Commit.Offset offset = consumer.offsetOf(its);
          if (!names.add(List.of(offset.stream(), offset.name()))) {
            throw consumer.refusal("the acks are of two consumers of that name");
          }
          offsets.put(consumer, offset);
        });
  }

  List<Commit.Offset> offsets() {
    return List.copyOf(offsets.values());
  }

  /** Completes as the commit does, when the consumers know its outcome. */
  CompletableFuture<Void> await(CompletableFuture<Void> committed, EventQueue events) {
    if (held.isEmpty()) {
      return committed;
    }
    offsets.keySet().forEach(NamedConsumer::onCommitting);
    CompletableFuture<Void> known = new CompletableFuture<>();
    events.post(
        committed,
        (done, error) -> {
          if (error == null) {
            onCommitted();
            known.complete(null);
          } else {
            offsets.keySet().forEach(NamedConsumer::onRefused);
            known.completeExceptionally(error);
          }
        });
    return known;
  }

  private void onCommitted() {
    offsets.forEach(
        (consumer, offset) -> consumer.onCommitted(offset, acks.getOrDefault(consumer, Set.of())));
    for (Transaction.HeldAck ack : held) {
      NamedConsumer consumer = ack.batch().named();
      if (consumer != null && ack.kind() == AckBatch.Kind.REQUEUE) {
        consumer.release(ack.kind(), ack.position());
      }
    }
  }
}
