package io.quorate.chaos.differential;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A connection of the stream protocol without threads. */
final class BareStream implements AutoCloseable {

  enum Key {
    DECLARE_PUBLISHER(1),
    PUBLISH(2),
    CONFIRM(3),
    PUBLISH_ERROR(4),
    QUERY_SEQUENCE(5),
    DELETE_PUBLISHER(6),
    SUBSCRIBE(7),
    DELIVER(8),
    STORE_OFFSET(10),
    QUERY_OFFSET(11),
    UNSUBSCRIBE(12),
    CREATE(13),
    DELETE(14),
    PEER_PROPERTIES(17),
    SASL_HANDSHAKE(18),
    SASL_AUTHENTICATE(19),
    TUNE(20),
    OPEN(21),
    STATS(28);

    final short number;

    Key(int number) {
      this.number = (short) number;
    }
  }

  record Entry(long offset, byte[] bytes) {}

  private static final int CHUNK_START = 5;
  private static final int CHUNK_HEADER_BYTES = 48;

  private final Socket socket;
  private final DataInputStream in;
  private final List<ByteBuffer> unread = new ArrayList<>();
  private final Deque<Entry> entries = new ArrayDeque<>();

  BareStream(Broker broker, String vhost) throws IOException {
    socket = new Socket(broker.host(), broker.streamPort());
    socket.setTcpNoDelay(true);
    socket.setSoTimeout((int) Session.PATIENCE.toMillis());
    in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
    call(Key.PEER_PROPERTIES, Map.of());
    call(Key.SASL_HANDSHAKE);
    call(Key.SASL_AUTHENTICATE, "PLAIN", "\0guest\0guest".getBytes(UTF_8));
    send(Key.TUNE, await(Key.TUNE).getInt(), 0);
    assertThat(call(Key.OPEN, vhost)).containsEntry(Case.OUTCOME, "code 1");
  }

  /** Each field is written by its Java type. A list stands for its elements. */
  void send(Key key, Object... fields) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    write(new DataOutputStream(bytes), List.of(0, key.number, (short) 1, List.of(fields)));
    socket
        .getOutputStream()
        .write(ByteBuffer.wrap(bytes.toByteArray()).putInt(bytes.size() - Integer.BYTES).array());
  }

  private static void write(DataOutputStream out, Object field) throws IOException {
    if (field instanceof Byte number) {
      out.writeByte(number);
    } else if (field instanceof Short number) {
      out.writeShort(number);
    } else if (field instanceof Integer number) {
      out.writeInt(number);
    } else if (field instanceof Long number) {
      out.writeLong(number);
    } else if (field instanceof String text) {
      out.writeUTF(text);
    } else if (field instanceof byte[] bytes) {
      out.writeInt(bytes.length);
      out.write(bytes);
    } else if (field instanceof Map<?, ?> map) {
      out.writeInt(map.size());
      for (Map.Entry<?, ?> pair : map.entrySet()) {
        write(out, List.of(pair.getKey(), pair.getValue()));
      }
    } else {
      for (Object element : (List<?>) field) {
        write(out, element);
      }
    }
  }

  /** Returns the code of the response, and the bytes behind it. */
  Map<String, String> call(Key key, Object... fields) throws IOException {
    send(key, 1, List.of(fields));
    ByteBuffer response = await(key);
    return Map.of(
        Case.OUTCOME,
        "code " + response.getShort(8),
        "rest",
        HexFormat.of().formatHex(response.array(), 10, response.limit()));
  }

  long firstOffset(String stream) throws IOException {
    String stats = call(Key.STATS, stream).get("rest");
    String name = HexFormat.of().formatHex("first_chunk_id".getBytes(UTF_8));
    int start = stats.indexOf(name) + name.length();
    return HexFormat.fromHexDigitsToLong(stats, start, start + 2 * Long.BYTES);
  }

  /** Sends one frame with rising ids, and counts the answers by their codes. */
  Map<String, String> publish(byte publisher, long firstId, List<byte[]> messages)
      throws IOException {
    List<Object> numbered = new ArrayList<>();
    messages.forEach(message -> numbered.add(List.of(firstId + numbered.size(), message)));
    send(Key.PUBLISH, publisher, messages.size(), numbered);
    Map<String, Integer> answers = new TreeMap<>();
    for (int answered = 0; answered < messages.size(); ) {
      ByteBuffer frame = await(Key.CONFIRM, Key.PUBLISH_ERROR);
      int count = frame.getInt(5);
      answers.merge(
          frame.getShort(0) == Key.CONFIRM.number ? "confirmed" : "code " + frame.getShort(17),
          count,
          Integer::sum);
      answered += count;
    }
    return Map.of(Case.OUTCOME, answers.toString());
  }

  Entry nextEntry() throws IOException {
    if (entries.isEmpty()) {
      ByteBuffer chunk =
          await(Key.DELIVER).position(CHUNK_START).slice().position(CHUNK_HEADER_BYTES);
      for (int i = 0; i < chunk.getChar(2); i++) {
        byte[] bytes = new byte[chunk.getInt()];
        chunk.get(bytes);
        entries.add(new Entry(chunk.getLong(24) + i, bytes));
      }
    }
    return entries.remove();
  }

  /** Returns the oldest request or response with one of the keys, behind its version. */
  private ByteBuffer await(Key... keys) throws IOException {
    for (int i = 0; ; i++) {
      if (i == unread.size()) {
        unread.add(ByteBuffer.wrap(in.readNBytes(in.readInt())));
      }
      for (Key key : keys) {
        if (key.number == (unread.get(i).getShort(0) & 0x7fff)) {
          return unread.remove(i).position(4);
        }
      }
    }
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
