package io.quorate.stomp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/**
 * A STOMP client without the product's codec. A frame is one line: {@code
 * COMMAND|name:value||body}, with {@code <LF>}, {@code <CR>} and {@code <NUL>} for these octets.
 * Headers keep their escapes, and received ones are sorted. {@code SESSION} stands for the id of
 * the session.
 */
public final class RawStompClient implements AutoCloseable {

  static final String CLOSED = "closed";

  final Socket socket = new Socket();
  private final InputStream in;
  private boolean isWebSocket;
  private InputStream message = InputStream.nullInputStream();
  private String session = "SESSION";

  public RawStompClient(InetSocketAddress server) throws IOException {
    socket.connect(server);
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(60_000);
    in = new BufferedInputStream(socket.getInputStream());
  }

  /** Asks for a WebSocket as {@code @stomp/stompjs} does. */
  public void upgrade() throws IOException {
    String request =
        """
        GET /ws HTTP/1.1
        Host: localhost
        Connection: Upgrade
        Upgrade: websocket
        Sec-WebSocket-Version: 13
        Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==
        Sec-WebSocket-Protocol: v12.stomp, v11.stomp, v10.stomp

        """;
    socket.getOutputStream().write(request.replace("\n", "\r\n").getBytes(UTF_8));
    List<String> answer = new ArrayList<>();
    for (String line = readLine(); !line.isBlank(); line = readLine()) {
      answer.add(line.strip());
    }
    assertThat(answer).contains("sec-websocket-protocol: v12.stomp");
    isWebSocket = true;
  }

  /** Connects with version 1.2. */
  public static RawStompClient connect(int port, String headers) throws IOException {
    RawStompClient client = new RawStompClient(new InetSocketAddress("127.0.0.1", port));
    client.send("CONNECT" + headers + "|accept-version:1.2");
    assertThat(client.receive()).startsWith("CONNECTED");
    return client;
  }

  static byte[] octets(String frame) {
    String whole = frame.contains("||") ? frame : frame + "||";
    return (whole.replace("|", "\n").replace("<LF>", "\n").replace("<CR>", "\r") + "<NUL>")
        .replace("<NUL>", "\0")
        .getBytes(UTF_8);
  }

  public void send(String frame) throws IOException {
    byte[] octets = octets(frame.replace("SESSION", session));
    if (isWebSocket) { // a text, with a mask of zeros
      ByteBuffer text = ByteBuffer.allocate(14 + octets.length).put((byte) 0x81);
      if (octets.length < 126) {
        text.put((byte) (0x80 | octets.length));
      } else if (octets.length > 0xffff) {
        text.put((byte) 0xff).putLong(octets.length);
      } else {
        text.put((byte) 0xfe).putShort((short) octets.length);
      }
      octets = Arrays.copyOf(text.putInt(0).put(octets).array(), text.position());
    }
    socket.getOutputStream().write(octets);
  }

  /** Sends a frame without a body, and expects its receipt as the next frame. */
  public void call(String frame) throws IOException {
    send(frame + "|receipt:r");
    assertThat(receive()).isEqualTo("RECEIPT|receipt-id:r");
  }

  int readOctet() throws IOException {
    try {
      return isWebSocket ? readFromWebSocket() : in.read();
    } catch (SocketException reset) {
      return -1;
    }
  }

  private int readFromWebSocket() throws IOException {
    if (message.available() == 0) {
      int kind = in.read();
      if (kind < 0 || kind == 0x88) {
        return -1;
      }
      assertThat(kind).as("a whole text").isEqualTo(0x81);
      int size = in.read();
      size = size < 126 ? size : new DataInputStream(in).readUnsignedShort();
      message = new ByteArrayInputStream(in.readNBytes(size));
    }
    return message.read();
  }

  /** The next frame, or {@link #CLOSED}. */
  public String receive() throws IOException {
    int first = readOctet();
    while (first == '\n') {
      first = readOctet();
    }
    if (first < 0) {
      return CLOSED;
    }
    String command = (char) first + readLine();
    List<String> headers = new ArrayList<>();
    int length = 0;
    for (String line = readLine(); !line.isEmpty(); line = readLine()) {
      if (line.startsWith("content-length:")) {
        length = Integer.parseInt(line.substring("content-length:".length()));
      } else {
        headers.add(line);
      }
      if (command.equals("CONNECTED") && line.startsWith("session:")) {
        session = line.substring("session:".length());
      }
    }
    String body = new String((isWebSocket ? message : in).readNBytes(length), UTF_8);
    assertThat(readOctet()).as("the end of the frame").isZero();
    assertThat(message.available()).as("the rest of a WebSocket's message").isLessThan(2);
    Collections.sort(headers);
    headers.add(0, command);
    return (String.join("|", headers) + (body.isEmpty() ? "" : "||" + body))
        .replace(session, "SESSION")
        .replace("\n", "<LF>")
        .replace("\r", "<CR>")
        .replace("\0", "<NUL>");
  }

  private String readLine() throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    for (int octet = readOctet(); octet != '\n' && octet >= 0; octet = readOctet()) {
      line.write(octet);
    }
    return line.toString(UTF_8);
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
