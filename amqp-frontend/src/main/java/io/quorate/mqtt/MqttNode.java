package io.quorate.mqtt;

import io.quorate.frontend.core.FrontendContext;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** What the MQTT connections of a node share. Thread-safe. */
public final class MqttNode {

  /** An argument of queues. Without it the virtual host chooses: also a limit for deliveries. */
  static final String QUEUE_TYPE = "x-queue-type";

  static final String CLASSIC = "classic";

  private record ClientKey(String vhost, String clientId) {}

  private final FrontendContext context;
  private final RetainedMessages retained;
  private final Map<ClientKey, MqttConnection> clients = new ConcurrentHashMap<>();

  public MqttNode(FrontendContext context) {
    this.context = context;
    this.retained = new RetainedMessages(context);
  }

  FrontendContext context() {
    return context;
  }

  RetainedMessages retained() {
    return retained;
  }

  /**
   * A client has connected: an earlier connection with its id ends. One to another node ends when
   * it loses the queue of its session.
   */
  void add(String vhost, String clientId, MqttConnection connection) {
    MqttConnection earlier = clients.put(new ClientKey(vhost, clientId), connection);
    if (earlier != null) {
      earlier.events().post(earlier::onSessionLost);
    }
  }

  void remove(String vhost, String clientId, MqttConnection connection) {
    clients.remove(new ClientKey(vhost, clientId), connection);
  }
}
