package io.quorate.amqp.channel;

import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.message.SharedPrefetch;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Grants the consumers of a channel credit for deliveries, once per burst. A consumer gets what its
 * prefetch and its {@link CreditWindow} allow, and nothing while the client does not read. The
 * prefetch of the whole channel is a {@link SharedPrefetch}, of which each delivery needs a slot.
 */
final class ConsumerCredit {

  private final Collection<Consumer> consumers;
  private final ChannelOutput output;
  private final IntSupplier level;
  private final List<Consumer> requests = new ArrayList<>();

  /** Those that {@link #isLimitedHere}, and get more credit when any consumer acks. */
  private final Set<Consumer> limited = new LinkedHashSet<>(0);

  /** Null until the channel has a prefetch. */
  private @Nullable SharedPrefetch shared;

  // 0: no limit
  private int channelPrefetch;
  // deliveries written to consumers of this channel and not acked
  private int unacked;

  /**
   * @param consumers all consumers of the channel; a live view
   * @param level the feature level of the cluster
   */
  ConsumerCredit(Collection<Consumer> consumers, ChannelOutput output, IntSupplier level) {
    this.level = level;
    this.consumers = consumers;
    this.output = output;
  }

  void setChannelPrefetch(int limit) {
    if (limit != channelPrefetch) {
      channelPrefetch = limit;
      consumers.forEach(this::share);
    }
  }

  /** A consumer goes on sharing when the limit ends, and then gets all slots that it asks for. */
  private void share(Consumer consumer) {
    if (consumer.state == Consumer.State.ACTIVE
        && (consumer.sharesPrefetch()
            || (isUnderChannelPrefetch(consumer) && !consumer.isOfStream()))) {
      shared = shared == null ? new SharedPrefetch() : shared;
      consumer.sharePrefetch(shared, size(), output::requestFlush);
    }
  }

  private boolean isUnderChannelPrefetch(Consumer consumer) {
    return channelPrefetch > 0 && !consumer.autoAck;
  }

  private int size() {
    return channelPrefetch > 0 ? channelPrefetch : Integer.MAX_VALUE;
  }

  /**
   * Whether the queue may send more than the prefetch of the channel allows, so that this node has
   * to hold the excess back. A stream has no use for slots, since its readers take nothing from
   * each other, and a leader of release 0.4.0 knows none.
   */
  boolean isLimitedHere(Consumer consumer) {
    return isUnderChannelPrefetch(consumer)
        && (consumer.isOfStream() || level.getAsInt() < Release.LEVEL_5);
  }

  /** 0 without a limit. */
  int channelPrefetch() {
    return channelPrefetch;
  }

  boolean hasChannelPrefetch() {
    return channelPrefetch > 0;
  }

  /** Whether the channel's prefetch allows no further delivery. */
  boolean isChannelFull() {
    return channelPrefetch > 0 && unacked + (shared == null ? 0 : shared.lent()) >= channelPrefetch;
  }

  void onDelivered() {
    unacked++;
  }

  void onAcked(Consumer consumer) {
    unacked -= consumer.isCounted ? 1 : 0;
    consumer.unacked--;
    request(consumer);
  }

  /** The client has got over a timeout, and need not acknowledge what that consumer had. */
  void stopCounting(Consumer consumer) {
    unacked -= consumer.isCounted ? consumer.unacked : 0;
    consumer.isCounted = false;
    requestForLimited();
    output.requestFlush();
  }

  void onEnded(Consumer consumer) {
    limited.remove(consumer);
  }

  /** The channel has more room. */
  void requestForLimited() {
    if (!limited.isEmpty()) {
      limited.forEach(this::request);
      limited.clear();
    }
  }

  /** Has the consumer's credit calculated at the end of the burst. */
  void request(Consumer consumer) {
    if (!consumer.isCreditRequested) {
      consumer.isCreditRequested = true;
      requests.add(consumer);
      output.requestFlush();
    }
  }

  void requestForAll() {
    consumers.forEach(this::request);
    // requests may be left from a burst in which the client did not read
    output.requestFlush();
  }

  /** The credit that a new consumer starts with. */
  int initial(Consumer consumer) {
    // with auto-ack a delivery is lost if the client is gone: consume-ok has to reach it first
    return output.isWritable() && !consumer.autoAck && channelPrefetch == 0
        ? consumer.window().grant(room(consumer))
        : 0;
  }

  /** The client knows of a new consumer. Its credit must precede the channel's next request. */
  void onActivated(Consumer consumer) {
    share(consumer);
    if (consumer.sharesPrefetch() && output.isWritable()) {
      consumer.grant(room(consumer));
    }
    request(consumer);
  }

  /** Answers the queues that want slots. The requeues of this burst have to be sent before. */
  void lendSlots() {
    if (shared != null) {
      shared.lend(size() - unacked);
    }
  }

  /** Grants the credit requested in this burst. */
  void grantRequested() {
    if (requests.isEmpty() || !output.isWritable()) {
      return;
    }
    for (Consumer consumer : requests) {
      consumer.isCreditRequested = false;
      if (consumer.state == Consumer.State.ACTIVE) {
        consumer.grant(room(consumer));
      }
    }
    requests.clear();
  }

  /** Grants all credit that earlier acks allow, to a consumer that is about to be cancelled. */
  void grantRemaining(Consumer consumer) {
    if (consumer.state == Consumer.State.ACTIVE && output.isWritable()) {
      consumer.grantAll(room(consumer));
      lendSlots();
    }
  }

  private long room(Consumer consumer) {
    if (!isLimitedHere(consumer)) {
      return consumer.room();
    }
    limited.add(consumer);
    return Math.max(0, Math.min(consumer.room(), channelPrefetch - unacked));
  }
}
