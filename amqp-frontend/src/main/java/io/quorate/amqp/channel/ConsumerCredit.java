package io.quorate.amqp.channel;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * Grants the consumers of a channel credit for deliveries, once per burst. A consumer gets what its
 * prefetch, the prefetch of the channel and its {@link CreditWindow} allow, and nothing while the
 * client does not read.
 */
final class ConsumerCredit {

  private final Collection<Consumer> consumers;
  private final ChannelOutput output;
  private final List<Consumer> requests = new ArrayList<>();
  // 0: no limit
  private int channelPrefetch;
  // deliveries written to consumers of this channel and not acked
  private int unacked;

  /**
   * @param consumers all consumers of the channel; a live view
   */
  ConsumerCredit(Collection<Consumer> consumers, ChannelOutput output) {
    this.consumers = consumers;
    this.output = output;
  }

  void setChannelPrefetch(int limit) {
    channelPrefetch = limit;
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
    return channelPrefetch > 0 && unacked >= channelPrefetch;
  }

  void onDelivered() {
    unacked++;
  }

  void onAcked(Consumer consumer) {
    unacked--;
    consumer.unacked--;
    request(consumer);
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
    return output.isWritable() && !consumer.autoAck ? consumer.window().grant(room(consumer)) : 0;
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
    }
  }

  private long room(Consumer consumer) {
    long own = consumer.room();
    return channelPrefetch == 0 ? own : Math.max(0, Math.min(own, channelPrefetch - unacked));
  }
}
