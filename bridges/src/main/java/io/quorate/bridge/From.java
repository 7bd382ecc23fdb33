package io.quorate.bridge;

import io.quorate.bridge.net.BridgeUri;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The queue that a bridge consumes, in this cluster or in another broker.
 *
 * @param uris one is chosen at random for each attempt; all local or all remote
 * @param user whose rights a local end has, unless its URI names a user; empty for all rights
 * @param queueArguments of the durable queue that is declared if there is none; null to wait for it
 * @param binding null unless the queue exists only for this bridge, and is deleted with it
 * @param consumerTag empty lets the broker choose one
 * @param isAmqp10 whether {@code queue} is an address of AMQP 1.0
 * @param choice null to consume whatever comes
 */
public record From(
    List<BridgeUri> uris,
    String user,
    String queue,
    @Nullable Map<String, Object> queueArguments,
    @Nullable Binding binding,
    Map<String, Object> consumerArguments,
    String consumerTag,
    boolean isAmqp10,
    @Nullable Choice choice) {

  public From(
      List<BridgeUri> uris,
      String user,
      String queue,
      @Nullable Map<String, Object> queueArguments,
      @Nullable Binding binding,
      Map<String, Object> consumerArguments,
      String consumerTag) {
    this(uris, user, queue, queueArguments, binding, consumerArguments, consumerTag, false, null);
  }

  /**
   * The messages that an operator has chosen to move.
   *
   * @param queueId a later queue of the same name has other messages; 0 if it is not known
   * @param lastPosition -1 for the newest message when the bridge starts
   */
  public record Choice(long queueId, long lastPosition) {}

  /** Leads messages into the queue. */
  public record Binding(String exchange, String routingKey) {}

  /** A queue that others declare. A local one is read with all rights. */
  public static From queue(
      List<BridgeUri> uris, String queue, Map<String, Object> consumerArguments, String tag) {
    return new From(uris, "", queue, null, null, consumerArguments, tag);
  }

  public boolean isLocal() {
    return uris.get(0).isLocal();
  }

  /** Whether both name the same queue if their different addresses lead to one broker. */
  public boolean differsInAddress(From other) {
    return !(isLocal() && other.isLocal())
        && isAmqp10 == other.isAmqp10
        && queue.equals(other.queue)
        && uris.get(0).vhost().equals(other.uris.get(0).vhost())
        && !isSameQueue(other);
  }

  /** Whether both name the same queue, perhaps with other credentials. */
  public boolean isSameQueue(From other) {
    return isSameQueue(other.uris, other.queue);
  }

  public boolean isSameQueue(List<BridgeUri> places, String name) {
    return queue.equals(name)
        && uris.stream().anyMatch(uri -> places.stream().anyMatch(uri::isSamePlace));
  }
}
