package io.quorate.frontend.core.connection;

import io.quorate.amqp.protocol.ProtocolException;
import io.quorate.amqp.protocol.WireReader;
import io.quorate.frontend.wire.OctetText;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.nio.ByteBuffer;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Name and password, as the mechanisms PLAIN (RFC 4616) and AMQPLAIN carry them. As in RabbitMQ,
 * ANONYMOUS is the user guest with its usual password.
 */
record SaslResponse(String user, String password) {

  /** Null if the mechanism was not offered, or the response is not one of it. */
  static @Nullable SaslResponse parse(String mechanism, byte[] response) {
    return switch (mechanism) {
      case "PLAIN" -> plain(response);
      case "AMQPLAIN" -> amqplain(response);
      case "ANONYMOUS" -> new SaslResponse("guest", "guest");
      default -> null;
    };
  }

  /** Authorization identity, NUL, user, NUL, password; the first is not used. */
  private static @Nullable SaslResponse plain(byte[] response) {
    String[] parts = OctetText.decode(response, 0, response.length).split("\0", -1);
    return parts.length == 3 ? new SaslResponse(parts[1], parts[2]) : null;
  }

  /** The pairs of a field table, without the table's length. */
  private static @Nullable SaslResponse amqplain(byte[] response) {
    ByteBuffer table = ByteBuffer.allocate(Integer.BYTES + response.length);
    table.putInt(response.length).put(response).flip();
    Map<String, @Nullable Object> fields;
    try {
      fields = new WireReader(table).table();
    } catch (ProtocolException e) {
      throw new RefusedException(
          RefusedException.Reason.COMMAND_INVALID, "invalid AMQPLAIN response: " + e.getMessage());
    }
    return fields.get("LOGIN") instanceof String user
            && fields.get("PASSWORD") instanceof String password
        ? new SaslResponse(user, password)
        : null;
  }

  @Override
  public String toString() {
    return "SaslResponse[" + user + "]";
  }
}
