package io.quorate.chaos.differential;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Splits a message of AMQP 1.0 into the bytes of its values, so that a mismatch names its field.
 */
final class EncodedMessage {

  private static final List<String> SECTIONS =
      List.of(
          "header",
          "delivery-annotations",
          "annotations",
          "properties",
          "application-properties",
          "data",
          "sequence",
          "value",
          "footer");
  private static final int FIRST_SECTION = 0x70;
  private static final int NULL = 0x40;
  private static final int EMPTY_LIST = 0x45;

  private final ByteBuffer in;
  private final Map<String, String> fields = new TreeMap<>(Map.of(Case.OUTCOME, "message"));

  private EncodedMessage(byte[] bytes) {
    in = ByteBuffer.wrap(bytes);
  }

  /**
   * A list or a map has the field {@code NAME form} with its constructor. Nulls in lists are left
   * out.
   */
  static Map<String, String> fields(byte[] bytes) {
    EncodedMessage message = new EncodedMessage(bytes);
    while (message.in.hasRemaining()) {
      assertThat(message.in.getShort()).as("a short descriptor").isEqualTo((short) 0x53);
      message.readValue(SECTIONS.get(message.in.get() - FIRST_SECTION));
    }
    return message.fields;
  }

  private void readValue(String name) {
    int start = in.position();
    int code = in.get() & 0xff;
    int size = readSize(code);
    if (code != EMPTY_LIST && (code < 0xc0 || code >= 0xe0)) {
      in.position(in.position() + size);
      fields.put(name, HexFormat.of().formatHex(in.array(), start, in.position()));
      return;
    }
    fields.put(name + " form", Integer.toHexString(code));
    int count = readSize(code);
    boolean isMap = code % 2 == 1;
    for (int i = 0; i < count; i += isMap ? 2 : 1) {
      if (isMap) {
        int keyCode = in.get() & 0xff;
        byte[] key = new byte[readSize(keyCode)];
        in.get(key);
        readValue("%s %x:%s".formatted(name, keyCode, new String(key, UTF_8)));
      } else if (in.get(in.position()) == NULL) {
        in.get();
      } else {
        readValue(name + " " + i);
      }
    }
  }

  /** The upper half of a constructor tells the size of the value, or that of its length. */
  private int readSize(int code) {
    return switch (code >> 4) {
      case 0x4 -> 0;
      case 0xa, 0xc, 0xe -> in.get() & 0xff;
      case 0xb, 0xd, 0xf -> in.getInt();
      default -> 1 << ((code >> 4) - 5);
    };
  }
}
