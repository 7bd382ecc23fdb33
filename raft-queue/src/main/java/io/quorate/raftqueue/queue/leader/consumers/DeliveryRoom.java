package io.quorate.raftqueue.queue.leader.consumers;

import io.quorate.link.v1.MemoryGrant;
import io.quorate.raftqueue.api.memory.MemoryBudget;
import io.quorate.raftqueue.api.message.MessageSize;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.LongConsumer;

/**
 * What a leader may still send to the clients of one node. That node grants the room from its
 * {@link MemoryBudget}, and the leader asks for more when half of its window is used. Queues whose
 * next message does not fit wait in line.
 *
 * <p>Invariant: while a claim is unpaid, one question is on its way or waits at the node.
 */
public final class DeliveryRoom {
  /** The room for one message, which is set aside when it is paid. */
  public final class Claim {
    private final long queueId;
    private final long bytes;
    private final Runnable onChange;
    private boolean isPaid;

    private Claim(long queueId, long bytes, Runnable onChange) {
      this.queueId = queueId;
      this.bytes = bytes;
      this.onChange = onChange;
    }

    public DeliveryRoom room() {
      return DeliveryRoom.this;
    }

    /** Whether it waits no more. */
    public boolean isPaid() {
      return isPaid;
    }

    public boolean covers(long size) {
      return isPaid && size <= bytes;
    }

    /** Ends it, and passes on the room that was not used. */
    public void end(long usedBytes) {
      if (isPaid) {
        freeBytes =
            Math.min(freeBytes + bytes - usedBytes, windowBytes + MessageSize.MAX_OPERATION_BYTES);
      } else {
        leaveLine();
      }
      serve();
    }

    private void leaveLine() {
      line.remove(this);
      queuesWithLarge.remove(queueId);
    }
  }

  private final LongConsumer ask;
  private final Set<Claim> line = new LinkedHashSet<>();
  private final Set<Long> queuesWithLarge = new HashSet<>();
  // 0: the node sets no limit
  private long windowBytes;
  private long freeBytes;
  private boolean isAsking;
  private boolean isShort;

  /**
   * @param ask asks the node for so many bytes
   */
  DeliveryRoom(LongConsumer ask) {
    this.ask = ask;
  }

  void onAnswer(MemoryGrant answer) {
    if (windowBytes == 0) {
      windowBytes = answer.getWindowBytes();
      freeBytes = windowBytes;
    }
    if (answer.getBytes() > 0) {
      freeBytes += answer.getBytes();
      isAsking = false;
      isShort = false;
      serve();
    } else if (answer.getIsShort() && isAsking) {
      isShort = true;
      line.forEach(claim -> claim.onChange.run()); // other consumers may take their messages
    }
  }

  /** Whether the node's budget is used up, so that more room takes longer than a round trip. */
  public boolean isShort() {
    return isShort;
  }

  /** Whether a queue should pass over the clients of this node for now. */
  public boolean isShortFor(long queueId) {
    return isShort && queuesWithLarge.contains(queueId);
  }

  /** Takes room if there is enough and nobody waits. */
  public boolean take(long bytes) {
    if (windowBytes == 0) {
      return true;
    }
    if (bytes > freeBytes || !line.isEmpty()) {
      return false;
    }
    freeBytes -= bytes;
    askIfLow();
    return true;
  }

  /**
   * Takes room, or gets in line.
   *
   * @param queueId has no other claim here; 0 for a reader that takes no message
   */
  public Claim claim(long queueId, long bytes, Runnable onChange) {
    Claim claim = new Claim(queueId, bytes, onChange);
    claim.isPaid = take(bytes);
    if (!claim.isPaid) {
      line.add(claim);
      if (bytes > MemoryBudget.SMALL_BYTES) {
        queuesWithLarge.add(queueId);
      }
      askIfLow();
    }
    return claim;
  }

  private void serve() {
    while (!line.isEmpty() && (windowBytes == 0 || first().bytes <= freeBytes)) {
      Claim next = first();
      next.leaveLine();
      freeBytes -= next.bytes;
      next.isPaid = true;
      next.onChange.run();
    }
    askIfLow();
  }

  private Claim first() {
    return line.iterator().next();
  }

  private void askIfLow() {
    if (!isAsking && windowBytes > 0 && (freeBytes < windowBytes / 2 || !line.isEmpty())) {
      isAsking = true;
      ask.accept(windowBytes - freeBytes + (line.isEmpty() ? 0 : first().bytes));
    }
  }

  /** The node gets nothing more over this attachment, so no queue may go on waiting for it. */
  public void close() {
    windowBytes = 0;
    isShort = false;
    serve();
  }
}
