package io.quorate.raftqueue.client;

import io.quorate.log.v1.OperationOrBuilder;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.operation.NamedQueues;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Paces the acks, rejections and requeues of a node. A shard applies the operations of a node in
 * their order, so all clients would wait for one that releases half a million messages. Releases
 * beyond a window therefore wait here before they get their numbers, in a line for each queue, and
 * the lines take turns.
 *
 * <p>Invariant: a release that waits here is one that its client has made later. Nothing that
 * depends on it overtakes it: a request about its queue waits in the same line, and a purge or a
 * message with a key takes the whole line along.
 *
 * <p>Guarded by the lock of the {@link ShardClient}.
 */
final class ReleaseLines {

  /** One can be applied while the other is replicated. */
  private static final int SLICES_IN_WINDOW = 2;

  /**
   * @param messages 0 for a request
   * @param reply null for a release
   */
  private record Waiting(
      Runnable send, int messages, @Nullable CompletableFuture<?> reply, long tick) {}

  /** Counts the messages of releases that have no confirm. */
  private final class Window {
    private record Sent(long sequence, int messages) {}

    private final ArrayDeque<Sent> sent = new ArrayDeque<>();
    private long messages;

    void send(Runnable send, int count) {
      send.run();
      if (count > 0) {
        sent.add(new Sent(operations.lastSequence(), count));
        messages += count;
      }
    }

    boolean hasRoom() {
      while (!sent.isEmpty() && sent.element().sequence() < operations.firstUnconfirmed()) {
        messages -= sent.remove().messages();
      }
      return messages < (long) SLICES_IN_WINDOW * sliceMessages;
    }
  }

  private final PendingOperations operations;

  /** By queue, in the order of their turns. None is empty. */
  private final Map<Long, ArrayDeque<Waiting>> lines = new LinkedHashMap<>();

  // The lines have a window of their own, so that they do not make other queues wait.
  private Window direct = new Window();
  private Window ofLines = new Window();
  private long ticks;

  /** How many messages one release names at most. */
  volatile int sliceMessages = MessageSize.SLICE_MESSAGES;

  ReleaseLines(PendingOperations operations) {
    this.operations = operations;
  }

  boolean has(long queueId) {
    return !lines.isEmpty() && lines.containsKey(queueId);
  }

  /**
   * Sends a release now, or in its turn.
   *
   * @param send adds it to the pending operations
   */
  void addRelease(long queueId, int messages, Runnable send) {
    if (!has(queueId) && direct.hasRoom()) {
      direct.send(send, messages);
    } else {
      lineOf(queueId).add(new Waiting(send, messages, null, ticks));
      operations.hurry();
      advance();
    }
  }

  /** Lets a request wait behind the releases of its queue. */
  void addRequest(long queueId, CompletableFuture<?> reply, Runnable send) {
    lineOf(queueId).add(new Waiting(send, 0, reply, ticks));
  }

  private ArrayDeque<Waiting> lineOf(long queueId) {
    return lines.computeIfAbsent(queueId, id -> new ArrayDeque<>(2));
  }

  /** Sends what the window has room for. Returns whether that was anything. */
  boolean advance() {
    boolean isAnySent = false;
    while (!lines.isEmpty() && ofLines.hasRoom()) {
      long queueId = lines.keySet().iterator().next();
      ArrayDeque<Waiting> line = lineOf(queueId);
      lines.remove(queueId);
      int left = sliceMessages;
      while (!line.isEmpty() && line.element().messages() <= left) {
        Waiting next = line.remove();
        left -= next.messages();
        ofLines.send(next.send(), next.messages());
      }
      if (!line.isEmpty()) {
        lines.put(queueId, line);
      }
      operations.hurry();
      isAnySent = true;
    }
    return isAnySent;
  }

  /**
   * Sends the lines that an operation must not overtake. A message could count as the duplicate of
   * one whose release drops it.
   */
  void sendBefore(OperationOrBuilder operation) {
    if (lines.isEmpty()) {
      return;
    }
    if (operation.getEnqueue().hasKeys()) {
      NamedQueues.matching(operation, lines::containsKey).forEach(this::sendAllOf);
    }
    operation.getTransaction().getOperationsList().forEach(this::sendBefore);
  }

  void sendAllOf(long queueId) {
    ArrayDeque<Waiting> line = lines.remove(queueId);
    if (line != null) {
      line.forEach(next -> ofLines.send(next.send(), next.messages()));
      operations.hurry();
    }
  }

  /** The session ends. What has waited becomes pending, so that it ends as all else does. */
  void endSession() {
    List.copyOf(lines.keySet()).forEach(this::sendAllOf);
    direct = new Window();
    ofLines = new Window();
  }

  /** As {@link PendingRequests#expire}: takes the replies that are overdue out of the lines. */
  void expire(long limit, List<CompletableFuture<?>> late) {
    ticks++;
    for (Iterator<ArrayDeque<Waiting>> all = lines.values().iterator(); all.hasNext(); ) {
      ArrayDeque<Waiting> line = all.next();
      line.removeIf(
          one -> one.reply() != null && ticks - one.tick() > limit && late.add(one.reply()));
      if (line.isEmpty()) {
        all.remove();
      }
    }
  }
}
