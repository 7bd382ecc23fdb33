package io.quorate.bridge;

import io.quorate.message.v1.Message;
import java.time.Duration;
import java.util.Map;

/**
 * What a bridge is to do. A running bridge is replaced when its spec is no longer equal to the
 * planned one, so all parts are values.
 *
 * @param details for {@link io.quorate.raftqueue.api.admin.Bridges.Status#details}
 */
public record BridgeSpec(
    Key key,
    From source,
    Destination.Place destination,
    Options options,
    Hooks.Factory hooks,
    Map<String, String> details) {

  /**
   * @param kind such as {@code shovel}
   */
  public record Key(String kind, String vhost, String name) {
    @Override
    public String toString() {
      return "%s '%s' in vhost '%s'".formatted(kind, name, vhost);
    }
  }

  /**
   * @param prefetch messages that the bridge may have from its source
   * @param reconnectDelay zero: a failure ends the bridge
   * @param maxReconnectDelay the delay doubles up to it
   * @param isNumbered whether a transit queue may number the messages, so that a Quorate at the
   *     other end takes each once. It takes up to 8,000 messages from the source in advance
   * @param limit the bridge finishes after so many messages, {@link #UNLIMITED} or {@link
   *     #QUEUE_LENGTH}
   * @param lifetime the bridge finishes after this time; zero: never
   */
  public record Options(
      int prefetch,
      Duration reconnectDelay,
      Duration maxReconnectDelay,
      boolean isNumbered,
      OnInvalid onInvalid,
      long limit,
      Duration lifetime,
      boolean isPaused) {

    public static final long UNLIMITED = -1;

    /** As many messages as the source has at the start. */
    public static final long QUEUE_LENGTH = -2;

    /** For a bridge that runs for ever, and without a transit queue. */
    public static Options of(int prefetch, Duration reconnectDelay, boolean isPaused) {
      return new Options(
          prefetch,
          reconnectDelay,
          reconnectDelay,
          false,
          OnInvalid.KEEP,
          UNLIMITED,
          Duration.ZERO,
          isPaused);
    }

    public Options numbered() {
      return new Options(
          prefetch, reconnectDelay, maxReconnectDelay, true, onInvalid, limit, lifetime, isPaused);
    }

    public Options withMaxReconnectDelay(Duration other) {
      return new Options(
          prefetch, reconnectDelay, other, isNumbered, onInvalid, limit, lifetime, isPaused);
    }

    public Options withOnInvalid(OnInvalid other) {
      return new Options(
          prefetch,
          reconnectDelay,
          maxReconnectDelay,
          isNumbered,
          other,
          limit,
          lifetime,
          isPaused);
    }

    public Options withLimit(long other) {
      return new Options(
          prefetch,
          reconnectDelay,
          maxReconnectDelay,
          isNumbered,
          onInvalid,
          other,
          lifetime,
          isPaused);
    }
  }

  /** What happens to a message that the destination can never take. */
  public enum OnInvalid {
    /** It stays in its queue, and the others pass. */
    KEEP,
    /**
     * As {@link #KEEP}, with a {@link Renewal}, which can push another message out of a full queue.
     */
    RENEW,
    /** It ends the bridge. */
    STOP,
    REJECT
  }

  /**
   * Whether a message of the source would go to the same place if it came through the default
   * exchange.
   */
  public boolean canLoseRoute(Message message, String queue) {
    return !(destination instanceof To to)
        || to.queue() != null
        || (to.exchange() != null && to.routingKey() != null)
        || (message.getExchange().isEmpty() && message.getRoutingKey().equals(queue));
  }
}
