package io.quorate.streams;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32;

/** A client of the stream protocol that sends whatever a test wants, and keeps what it is sent. */
final class RawStreamClient implements AutoCloseable {

  static final short FIRST = 1;
  static final short NEXT = 3;
  static final short OFFSET = 4;

  /** A Deliver frame; a sub-batch is the text "batch". */
  record Delivered(int subscription, long firstOffset, int records, List<String> entries) {}

  private final Socket socket;
  private final DataInputStream in;
  private final List<ByteBuffer> unread = new ArrayList<>();
  private int lastCorrelationId;
  private int frameMax = Integer.MAX_VALUE;

  /** What the response to Open has told. */
  Map<String, String> properties = Map.of();

  RawStreamClient(InetSocketAddress address) throws IOException {
    socket = new Socket(address.getAddress(), address.getPort());
    socket.setSoTimeout(60_000);
    socket.setTcpNoDelay(true);
    in = new DataInputStream(socket.getInputStream());
  }

  static RawStreamClient open(InetSocketAddress address) throws IOException {
    return open(address, "guest", 1 << 20);
  }

  /** The password is the user's name. */
  static RawStreamClient open(InetSocketAddress address, String user, int frameMax)
      throws IOException {
    RawStreamClient client = new RawStreamClient(address);
    assertThat(client.logIn("PLAIN", user, user)).isEqualTo(1);
    client.tune(frameMax);
    ByteBuffer opened = client.ask(21, "/");
    assertThat(opened.getShort()).isEqualTo((short) 1);
    client.properties = new HashMap<>();
    for (int left = opened.getInt(); left > 0; left--) {
      client.properties.put(text(opened), text(opened));
    }
    return client;
  }

  int logIn(String mechanism, String user, String password) throws IOException {
    code(17, Map.of("product", "test"));
    code(18);
    return code(19, mechanism, Frames.plainLogin(user, password));
  }

  void tune(int octets) throws IOException {
    await(20);
    frameMax = octets;
    send(0x8014, octets, 0);
  }

  void write(byte[] octets) throws IOException {
    socket.getOutputStream().write(octets);
  }

  void send(int key, Object... fields) throws IOException {
    write(Frames.frame(key, 1, fields));
  }

  /** Returns the response behind its correlation id. */
  ByteBuffer ask(int key, Object... fields) throws IOException {
    send(key, ++lastCorrelationId, Frames.join(fields));
    ByteBuffer response = await(key | 0x8000);
    assertThat(response.getInt()).isEqualTo(lastCorrelationId);
    return response;
  }

  int code(int key, Object... fields) throws IOException {
    return ask(key, fields).getShort();
  }

  /** The code of a response, and the number behind it. */
  List<Long> number(int key, Object... fields) throws IOException {
    ByteBuffer response = ask(key, fields);
    return List.of((long) response.getShort(), response.getLong(response.limit() - Long.BYTES));
  }

  /** The first frame with this key that was not returned yet, behind its version. */
  ByteBuffer await(int key) throws IOException {
    for (int i = 0; ; i++) {
      if (i == unread.size()) {
        byte[] frame = new byte[in.readInt()];
        in.readFully(frame);
        unread.add(ByteBuffer.wrap(frame));
      }
      if (unread.get(i).getShort(0) == (short) key) {
        return unread.remove(i).position(4);
      }
    }
  }

  /** Whether a frame with this key has come before the last one that was awaited. */
  boolean hasUnread(int key) {
    return unread.stream().anyMatch(frame -> frame.getShort(0) == (short) key);
  }

  boolean isClosedByServer() throws IOException {
    try {
      await(0);
      return false;
    } catch (EOFException | SocketException e) {
      return true;
    }
  }

  /** Publishes, and returns the confirmed ids. */
  List<Long> publish(int publisher, Frames.Raw... entries) throws IOException {
    send(2, (byte) publisher, List.of(entries));
    return confirms(entries.length);
  }

  List<Long> confirms(int count) throws IOException {
    List<Long> ids = new ArrayList<>();
    while (ids.size() < count) {
      ByteBuffer confirm = await(3);
      confirm.get();
      for (int left = confirm.getInt(); left > 0; left--) {
        ids.add(confirm.getLong());
      }
    }
    return ids;
  }

  /** Of version 1. Checks the frame's size and the checksum. */
  Delivered chunk() throws IOException {
    ByteBuffer frame = await(8);
    int subscription = frame.get();
    assertThat(frame.getShort()).as("format and type").isEqualTo((short) 0x5000);
    int entries = frame.getShort() & 0xffff;
    assertThat(entries == 1 || frame.limit() + 4 <= frameMax).as("within the size").isTrue();
    int records = frame.getInt();
    long firstOffset = frame.position(frame.position() + 16).getLong();
    int crc = frame.getInt();
    int size = frame.getInt();
    frame.getLong();
    CRC32 actual = new CRC32();
    actual.update(frame.slice(frame.position(), size));
    assertThat((int) actual.getValue()).isEqualTo(crc);
    List<String> texts = new ArrayList<>();
    for (int i = 0; i < entries; i++) {
      boolean isBatch = frame.get(frame.position()) < 0;
      byte[] entry = new byte[frame.position(frame.position() + (isBatch ? 7 : 0)).getInt()];
      frame.get(entry);
      texts.add(isBatch ? "batch" : new String(entry, 8, entry.length - 8, StandardCharsets.UTF_8));
    }
    return new Delivered(subscription, firstOffset, records, texts);
  }

  /** The entries of so many records, from chunks without a gap. */
  List<String> read(long firstOffset, int records) throws IOException {
    List<String> texts = new ArrayList<>();
    for (long next = firstOffset; next < firstOffset + records; ) {
      Delivered chunk = chunk();
      assertThat(chunk.firstOffset()).isEqualTo(next);
      next += chunk.records();
      texts.addAll(chunk.entries());
      send(9, (byte) chunk.subscription(), (short) 1);
    }
    return texts;
  }

  static String text(ByteBuffer in) {
    byte[] octets = new byte[in.getShort()];
    in.get(octets);
    return new String(octets, StandardCharsets.UTF_8);
  }

  /** The names in a response to Route or Partitions. */
  List<String> streams(int key, Object... fields) throws IOException {
    ByteBuffer response = ask(key, fields);
    assertThat(response.getShort()).isEqualTo((short) 1);
    List<String> names = new ArrayList<>();
    for (int left = response.getInt(); left > 0; left--) {
      names.add(text(response));
    }
    return names;
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
