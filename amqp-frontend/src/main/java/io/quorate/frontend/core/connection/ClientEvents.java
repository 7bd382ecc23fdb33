package io.quorate.frontend.core.connection;

import io.quorate.frontend.core.events.BrokerEvent;
import io.quorate.frontend.core.events.EventExchange;
import io.quorate.frontend.core.socket.ClientSocket;
import io.quorate.raftqueue.api.admin.ClientConnections.ClientConnection;
import io.quorate.raftqueue.api.admin.ClientConnections.ClientConsumer;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The events of one connection, whatever its protocol: of its login, its channels and its
 * consumers. For the connection's thread.
 */
final class ClientEvents {
  private final EventExchange exchange;
  private final ClientEndpoint endpoint;
  private final String pid;

  /** The pids of the open channels, by their numbers. */
  private final Map<Integer, String> channels = new HashMap<>(2);

  /** As it was opened; null before that. */
  private @Nullable ClientConnection opened;

  ClientEvents(EventExchange exchange, ClientEndpoint endpoint) {
    this.exchange = exchange;
    this.endpoint = endpoint;
    this.pid = exchange.newPid();
  }

  /**
   * @param user as the client says, if it is refused
   */
  void onLogin(
      String user, boolean isAccepted, String protocol, ClientSocket.SocketFigures socket) {
    exchange.add(
        () -> {
          BrokerEvent event =
              BrokerEvent.of("user.authentication." + (isAccepted ? "success" : "failure"))
                  .with("name", user)
                  .with("connection_name", socket.name())
                  .with("connection_type", "network")
                  .with("protocol", protocol(protocol))
                  .with("auth_mechanism", endpoint.login().mechanism())
                  .with("ssl", endpoint.peer().encrypted());
          addresses(event, socket.host(), socket.peerHost(), socket.peerPort());
          return isAccepted
              ? event
              : event.with("error", "user '" + user + "' - invalid credentials");
        });
  }

  private static BrokerEvent addresses(BrokerEvent event, String host, String peer, int peerPort) {
    return event
        .withAddress("host", host)
        .withAddress("peer_host", peer)
        .with("peer_port", peerPort);
  }

  void onOpened(ClientConnection client) {
    opened = client;
    exchange.add(
        () ->
            addresses(
                    connection("created", client),
                    client.host(),
                    client.peerHost(),
                    client.peerPort())
                .with("port", client.port())
                .with("type", "network")
                .with("protocol", protocol(client.protocol()))
                .with("auth_mechanism", client.mechanism())
                .with("ssl", client.encrypted())
                .with("timeout", client.heartbeatSeconds())
                .with("frame_max", client.frameMax())
                .with("channel_max", client.channelMax())
                .with("connected_at", client.connectedAtMs()));
  }

  /** {@code AMQP 0-9-1} is {@code {0,9,1}}, and {@code MQTT 5-0} is {@code {'MQTT',{5,0}}}. */
  private static String protocol(String name) {
    int blank = name.lastIndexOf(' ');
    if (blank < 0) {
      return name;
    }
    String version = "{" + name.substring(blank + 1).replaceAll("[-.]", ",") + "}";
    return name.startsWith("AMQP")
        ? version
        : "{'%s',%s}".formatted(name.substring(0, blank), version);
  }

  void onClosed() {
    ClientConnection client = opened;
    if (client != null) {
      exchange.add(() -> connection("closed", client));
    }
  }

  private BrokerEvent connection(String verb, ClientConnection client) {
    BrokerEvent event =
        ofUser("connection." + verb)
            .with("name", client.name())
            .with("pid", pid)
            .with("node", exchange.node())
            .withTable("client_properties", client.clientProperties());
    if (client.clientProperties().get("client_id") instanceof String id) {
      event.with("client_id", id);
    }
    return client.clientProperties().get("connection_name") instanceof String name
        ? event.with("user_provided_name", name)
        : event;
  }

  private BrokerEvent ofUser(String key) {
    ConnectionUser owner = endpoint.owner();
    return BrokerEvent.of(key)
        .with("user", owner.name())
        .with("vhost", owner.vhost())
        .by(owner.name());
  }

  void onChannelOpened(int number) {
    String own = exchange.newPid();
    channels.put(number, own);
    exchange.add(() -> channel("channel.created", number, own));
  }

  void onChannelClosed(int number) {
    String own = channels.remove(number);
    if (own != null) {
      exchange.add(() -> channel("channel.closed", number, own));
    }
  }

  private BrokerEvent channel(String key, int number, String own) {
    return ofUser(key)
        .with("name", Objects.requireNonNull(opened).name() + " (" + number + ")")
        .with("number", number)
        .with("pid", own)
        .with("connection", pid);
  }

  /** Returns what tells of the consumer's end. */
  Runnable onConsumerStarted(int channel, ClientConsumer consumer) {
    String channelPid = channels.getOrDefault(channel, pid); // not all protocols have channels
    exchange.add(
        () ->
            consumer("consumer.created", channelPid, consumer)
                .with("exclusive", consumer.exclusive())
                .with("ack_required", !consumer.autoAck())
                .with("prefetch_count", consumer.prefetch())
                .withTable("arguments", consumer.arguments()));
    return () -> exchange.add(() -> consumer("consumer.deleted", channelPid, consumer));
  }

  private BrokerEvent consumer(String key, String channelPid, ClientConsumer consumer) {
    return BrokerEvent.of(key)
        .with("consumer_tag", consumer.tag())
        .with("channel", channelPid)
        .with("queue", consumer.queue())
        .with("vhost", endpoint.owner().vhost())
        .by(endpoint.owner().name());
  }
}
