package io.quorate.raftqueue.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** Learns what happens at this node. Called on threads of the broker: it must not block. */
public interface BrokerObserver {
  /** The internal topic exchange that gets the events. */
  String EXCHANGE = "amq.rabbitmq.event";

  /**
   * A definition of the catalog was created, replaced or deleted. Both sides are of one class, such
   * as {@code QueueDefinition}.
   */
  record Change(@Nullable Object before, @Nullable Object after) {}

  /** The virtual host in which clients find {@link #EXCHANGE}. */
  String vhost();

  /**
   * A request of this node has changed the catalog. No other node is told, so the cluster reports
   * each change once, whoever leads, and not again when a log is replayed.
   *
   * @param user as in {@link Broker#changeCatalog(CatalogChange, String)}
   * @param changes with those that follow from the request, such as the bindings of a deleted queue
   */
  void onChanged(@Nullable String user, List<Change> changes);

  /**
   * @param resource {@code memory} or {@code disk}
   */
  void onAlarm(String resource, boolean isOn);
}
