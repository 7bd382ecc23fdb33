package io.quorate.raftqueue.link;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.Predicate;

/** One side of a link that reads only when it is asked. */
final class StalledSocket<R extends MessageLite> implements AutoCloseable {

  private static final int TIMEOUT_MS = 30_000;

  private final Socket socket;
  private final DataInputStream in;
  private final DataOutputStream out;
  private final Parser<R> parser;
  private final ByteArrayOutputStream parts = new ByteArrayOutputStream();

  private StalledSocket(Socket socket, Parser<R> parser) throws IOException {
    this.socket = socket;
    this.parser = parser;
    socket.setSoTimeout(TIMEOUT_MS);
    in = new DataInputStream(socket.getInputStream());
    out = new DataOutputStream(socket.getOutputStream());
  }

  /** Opens a connection to a node. */
  static <R extends MessageLite> StalledSocket<R> open(int port, Parser<R> parser)
      throws IOException {
    Socket socket = new Socket();
    socket.connect(new InetSocketAddress("127.0.0.1", port), TIMEOUT_MS);
    StalledSocket<R> opened = new StalledSocket<>(socket, parser);
    opened.out.write(LinkStream.MAGIC.getBytes(StandardCharsets.ISO_8859_1));
    return opened;
  }

  /** Waits for the next connection of a node. */
  static <R extends MessageLite> StalledSocket<R> accept(ServerSocket server, Parser<R> parser)
      throws IOException {
    server.setSoTimeout(TIMEOUT_MS);
    StalledSocket<R> accepted = new StalledSocket<>(server.accept(), parser);
    byte[] magic = accepted.in.readNBytes(LinkStream.MAGIC.length());
    assertThat(new String(magic, StandardCharsets.ISO_8859_1)).isEqualTo(LinkStream.MAGIC);
    return accepted;
  }

  synchronized void send(MessageLite message) throws IOException {
    out.writeInt(message.getSerializedSize());
    message.writeTo(out);
    out.flush();
  }

  /** Reads until the next message of a kind. */
  R next(Predicate<R> wanted) throws IOException {
    while (true) {
      R message = parser.parseFrom(readMessage());
      if (wanted.test(message)) {
        return message;
      }
    }
  }

  /** A ping that passes between the parts of a message is returned first. */
  private byte[] readMessage() throws IOException {
    while (true) {
      int header = in.readInt();
      byte[] frame = in.readNBytes(header & ~LinkStream.PART);
      if ((header & LinkStream.PART) == 0) {
        return frame;
      }
      parts.write(frame);
      ByteBuffer all = ByteBuffer.wrap(parts.toByteArray());
      if (all.hasRemaining() && all.getInt() == all.remaining()) {
        parts.reset();
        return Arrays.copyOfRange(all.array(), Integer.BYTES, all.limit());
      }
    }
  }

  /** Waits until the other side has closed the connection. */
  void awaitEnd() throws IOException {
    in.transferTo(java.io.OutputStream.nullOutputStream());
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
