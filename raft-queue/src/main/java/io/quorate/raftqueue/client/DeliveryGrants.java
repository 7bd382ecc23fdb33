package io.quorate.raftqueue.client;

import io.quorate.link.v1.Attach;
import io.quorate.link.v1.Deliveries;
import io.quorate.link.v1.FromShard;
import io.quorate.link.v1.MemoryGrant;
import io.quorate.link.v1.Reply;
import io.quorate.link.v1.Work;
import io.quorate.message.v1.PeekedMessage;
import io.quorate.raftqueue.api.memory.MemoryBudget;
import io.quorate.raftqueue.api.memory.MemoryPool;
import io.quorate.raftqueue.api.message.MessageSize;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Grants the leader of a shard room for its deliveries, from this node's {@link MemoryBudget}. The
 * leader begins with a window that is not reserved, so that an idle shard takes nothing. What it
 * gets beyond that stays reserved until the messages arrive and their connections count them.
 *
 * <p>{@link #onReceived} and {@link #tick} run one at a time and without the lock of the {@link
 * ShardClient}, because a release can grant room to another shard. The lock guards the answer.
 */
final class DeliveryGrants {
  private static final long MAX_WINDOW_BYTES = 16 << 20;

  /** Room is no longer reserved after so many ticks: its leader or its consumer may be gone. */
  private static final int RESERVED_TICKS = 3;

  private final ShardClient client;
  private final MemoryPool.Account account;
  private final long windowBytes;
  private final AtomicInteger ticksSinceGrant = new AtomicInteger();
  private long usedOfWindow;
  private long grantedBytes;
  private boolean isShort;

  DeliveryGrants(ShardClient client, MemoryPool pool) {
    this.client = client;
    this.account = pool.newAccount();
    this.windowBytes =
        Math.max(MemoryBudget.SMALL_BYTES, Math.min(MAX_WINDOW_BYTES, pool.limitBytes() / 16));
  }

  /** After the receivers of a message of the leader have got their parts. */
  void onReceived(FromShard message) {
    long arrived = payload(message);
    if (arrived > 0) {
      usedOfWindow = Math.min(windowBytes, usedOfWindow + arrived - account.release(arrived));
    }
    long wanted = message.getWantedBytes();
    if (wanted > 0) {
      long refill = Math.min(wanted, usedOfWindow);
      usedOfWindow -= refill;
      long attachment = message.getAttachment();
      account.endTurn();
      boolean isGranted = account.reserve(wanted - refill, false, () -> answer(attachment, wanted));
      answer(attachment, isGranted ? wanted : 0);
    }
  }

  private static long payload(FromShard message) {
    long bytes = 0;
    for (Deliveries ofConsumer : message.getDeliveriesList()) {
      bytes += MessageSize.payload(ofConsumer.getDeliveriesList());
    }
    for (Reply reply : message.getRepliesList()) {
      bytes += MessageSize.payload(reply.getGet().getDelivery().getMessage());
      for (PeekedMessage peeked : reply.getPeek().getMessagesList()) {
        bytes += MessageSize.payload(peeked.getDelivery().getMessage());
      }
    }
    return bytes;
  }

  /**
   * @param bytes 0 if the leader has to wait
   */
  private void answer(long attachment, long bytes) {
    ticksSinceGrant.set(0);
    synchronized (client.lock) {
      if (client.connection.isCurrent(attachment)) {
        grantedBytes += bytes;
        isShort = grantedBytes == 0;
        client.connection.scheduleSender();
      }
    }
  }

  void tick() {
    if (ticksSinceGrant.incrementAndGet() == RESERVED_TICKS) {
      account.release(Long.MAX_VALUE);
    }
  }

  boolean hasAnswer() {
    return grantedBytes > 0 || isShort;
  }

  void addTo(Attach.Builder attach) {
    grantedBytes = 0;
    isShort = false;
    attach.setMemory(takeAnswer());
  }

  void addTo(Work.Builder work) {
    if (hasAnswer()) {
      work.setMemory(takeAnswer());
    }
  }

  private MemoryGrant takeAnswer() {
    MemoryGrant answer =
        MemoryGrant.newBuilder()
            .setWindowBytes(windowBytes)
            .setBytes(grantedBytes)
            .setIsShort(isShort)
            .build();
    grantedBytes = 0;
    isShort = false;
    return answer;
  }
}
