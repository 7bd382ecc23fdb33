package io.quorate.admin.service;

import io.quorate.raftqueue.api.admin.ClientConnections;
import io.quorate.raftqueue.api.admin.ClientConnections.ClientConnection;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** What the administration asks its own node. Thread-safe; nothing here blocks. */
public interface LocalNode {

  String clusterName();

  ClientConnections connections();

  List<Listener> listeners();

  /** Of AMQP clients. */
  int maxConnections();

  /** The figures of this node, together with what the caller has found out. */
  NodeUsage usage(String name, List<ClientConnection> connections, Map<String, Long> messages);

  /** The directory with the site of the manual; null if the installation has none. */
  @Nullable Path manual();

  /** {@link NodeUsage#churn} alone. All nodes sample it, and the other figures cost far more. */
  Map<String, Long> churn();

  /**
   * An open port.
   *
   * @param protocol as RabbitMQ names it, such as {@code amqp/ssl}
   */
  record Listener(String protocol, String host, int port) {}
}
