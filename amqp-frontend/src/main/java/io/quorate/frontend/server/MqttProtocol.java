package io.quorate.frontend.server;

import io.quorate.frontend.core.ClientEndpoint;
import io.quorate.frontend.core.ClientSocket;
import io.quorate.frontend.core.Peer;
import io.quorate.frontend.wire.WireWriter;
import io.quorate.mqtt.MqttConnection;
import io.quorate.mqtt.MqttNode;
import io.quorate.mqtt.MqttSettings;
import io.quorate.mqtt.protocol.MqttException;
import io.quorate.mqtt.protocol.PacketReader;
import java.nio.ByteBuffer;

/** MQTT. */
final class MqttProtocol implements ClientProtocol {

  /** The first octet of CONNECT. */
  private static final int CONNECT = 0x10;

  private final PacketReader reader = new PacketReader(MqttSettings.MAX_CONNECT_BYTES);
  private final MqttConnection connection;

  MqttProtocol(MqttNode node, ClientSocket socket, Peer peer) {
    this.connection = new MqttConnection(node, socket, peer, reader);
  }

  /** Whether a client begins with MQTT. */
  static boolean isFirst(int octet) {
    return octet == CONNECT;
  }

  @Override
  public ClientEndpoint endpoint() {
    return connection.endpoint();
  }

  @Override
  public void onInput(ByteBuffer octets) {
    try {
      reader.feed(octets, connection);
    } catch (MqttException e) {
      connection.onFailure(e);
    }
  }

  @Override
  public void setFrameMax(int octets) {
    reader.setMaxSize(octets);
  }

  @Override
  public void stopReading() {
    reader.fail();
  }

  /** Only clients send them. */
  @Override
  public void writeHeartbeat(WireWriter out) {}

  @Override
  public int undecodedBytes() {
    return reader.undecodedBytes();
  }
}
