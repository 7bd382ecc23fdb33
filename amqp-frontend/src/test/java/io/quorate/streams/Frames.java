package io.quorate.streams;

import io.quorate.frontend.wire.ByteArrayWriter;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/** Frames of a stream client, written without the product's codec. */
public final class Frames {

  /** Octets that go into a frame as they are. */
  @SuppressWarnings("ArrayRecordComponent")
  public record Raw(byte[] octets) {}

  private Frames() {}

  /** The type of each field says how it is written. A list or a map has its length before it. */
  public static byte[] frame(int key, int version, Object... fields) {
    return fields((Object) fields((short) key, (short) version, new Raw(fields(fields))));
  }

  public static byte[] fields(Object... fields) {
    ByteArrayWriter out = new ByteArrayWriter();
    for (Object field : fields) {
      write(out, field);
    }
    return out.toByteArray();
  }

  private static void write(ByteArrayWriter out, Object field) {
    if (field instanceof Byte number) {
      out.putByte(number);
    } else if (field instanceof Short number) {
      out.putShort(number);
    } else if (field instanceof Integer number) {
      out.putInt(number);
    } else if (field instanceof Long number) {
      out.putLong(number);
    } else if (field instanceof String text) {
      byte[] octets = text.getBytes(StandardCharsets.UTF_8);
      out.putShort(octets.length);
      write(out, new Raw(octets));
    } else if (field instanceof byte[] octets) {
      out.putInt(octets.length);
      write(out, new Raw(octets));
    } else if (field instanceof List<?> list) {
      out.putInt(list.size());
      list.forEach(one -> write(out, one));
    } else if (field instanceof Map<?, ?> map) {
      out.putInt(map.size());
      map.forEach((key, value) -> write(out, new Raw(fields(key, value))));
    } else {
      byte[] octets = ((Raw) field).octets();
      out.putBytes(octets, 0, octets.length);
    }
  }

  public static Raw join(Object... fields) {
    return new Raw(fields(fields));
  }

  /** A message of AMQP 1.0 with one data section. */
  public static byte[] message(String body) {
    return fields(
        (byte) 0, (byte) 0x53, (byte) 0x75, (byte) 0xb0, body.getBytes(StandardCharsets.UTF_8));
  }

  /** An entry of Publish, version 1. */
  public static Raw entry(long id, String body) {
    return join(id, message(body));
  }

  /** An entry of Publish with a sub-batch that is not compressed. */
  public static Raw subBatch(long id, String... bodies) {
    byte[] messages = fields(List.of(bodies).stream().map(Frames::message).toArray());
    return join(id, (byte) 0x80, (short) bodies.length, messages.length, messages);
  }

  public static byte[] plainLogin(String user, String password) {
    return ("\0" + user + "\0" + password).getBytes(StandardCharsets.UTF_8);
  }
}
