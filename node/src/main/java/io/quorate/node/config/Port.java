package io.quorate.node.config;

import io.quorate.admin.http.HttpSettings;
import io.quorate.admin.service.AdminSettings;
import io.quorate.frontend.core.AmqpSettings;
import io.quorate.mqtt.MqttSettings;
import io.quorate.raftqueue.settings.Setting;
import io.quorate.stomp.StompSettings;
import io.quorate.streams.StreamClientSettings;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A port that the settings give a node.
 *
 * @param setting the name of the setting that has its number
 * @param number 0 if the port is closed, or if any free one will do
 */
public record Port(String setting, String host, int number) {

  /** The ports for messaging clients, by RabbitMQ's names of their protocols. */
  public static Map<String, Port> forClients(Configuration settings) {
    boolean hasPlain = AmqpSettings.allowsPlain(settings.settings());
    boolean hasTls = !settings.get(NodeSettings.TLS_CERTIFICATE).isEmpty();
    Map<String, Port> ports = new LinkedHashMap<>();
    ports.put("amqp", forClients(settings, AmqpSettings.PORT, hasPlain));
    ports.put("amqp/ssl", forClients(settings, AmqpSettings.TLS_PORT, hasTls));
    ports.put("mqtt", forClients(settings, MqttSettings.PORT, true));
    ports.put("mqtt/ssl", forClients(settings, MqttSettings.TLS_PORT, hasTls));
    ports.put("http/web-mqtt", forClients(settings, MqttSettings.WEBSOCKET_PORT, true));
    ports.put("stream", forClients(settings, StreamClientSettings.PORT, true));
    ports.put("stream/ssl", forClients(settings, StreamClientSettings.TLS_PORT, hasTls));
    ports.put("stomp", forClients(settings, StompSettings.PORT, true));
    ports.put("stomp/ssl", forClients(settings, StompSettings.TLS_PORT, hasTls));
    ports.put("http/web-stomp", forClients(settings, StompSettings.WEBSOCKET_PORT, true));
    return ports;
  }

  private static Port forClients(Configuration settings, Setting<Integer> port, boolean isUsable) {
    return new Port(port.name(), settings.amqpHost(), isUsable ? settings.get(port) : 0);
  }

  /** The ports for other nodes, for clients and for administrators. */
  public static List<Port> all(Configuration settings) {
    Setting<?> raft =
        Stream.<Setting<?>>of(NodeSettings.CLUSTER_NODES, NodeSettings.CLUSTER_ADDRESS)
            .filter(settings::isSet)
            .findFirst()
            .orElse(NodeSettings.RAFT_PORT);
    List<Port> ports = new ArrayList<>();
    ports.add(new Port(raft.name(), settings.raftHost(), settings.thisNode().raftPort()));
    ports.addAll(forClients(settings).values());
    String host = settings.get(NodeSettings.BIND_HOST);
    Stream.of(
            AdminSettings.PORT, NodeSettings.HTTP_PORT, HttpSettings.PORT, HttpSettings.PLAIN_PORT)
        .forEach(port -> ports.add(new Port(port.name(), host, settings.get(port))));
    return ports;
  }
}
