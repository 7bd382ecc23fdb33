package io.quorate.chaos.differential;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.TreeMap;

/** A connection of STOMP 1.2 without threads. Headers keep their escapes. */
public final class BareStomp implements AutoCloseable {

  private static final String CLOSED = "closed";

  private final Socket socket;
  private final DataInputStream in;
  private final Deque<Map<String, String>> messages = new ArrayDeque<>();
  private int receipts;
  private String lastAck = "";

  public BareStomp(String host, int port, String vhost) throws IOException {
    socket = new Socket(host, port);
    socket.setTcpNoDelay(true);
    socket.setSoTimeout((int) Session.PATIENCE.toMillis());
    in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
    write("CONNECT|accept-version:1.2|login:guest|passcode:guest|host:" + vhost, "");
    assertThat(read()).containsEntry(Case.OUTCOME, "CONNECTED");
  }

  /**
   * Sends a frame that asks for a receipt.
   *
   * @param head the command and the headers, with {@code |} between them
   */
  public void send(String head, String body) throws IOException {
    write(head + "|receipt:" + ++receipts, body);
  }

  /** Returns the next RECEIPT or ERROR. */
  public Map<String, String> nextAnswer() throws IOException {
    Map<String, String> frame = read();
    for (; frame.get(Case.OUTCOME).equals("MESSAGE"); frame = read()) {
      messages.add(frame);
    }
    return frame;
  }

  Map<String, String> call(String head, String body) throws IOException {
    send(head, body);
    return nextAnswer();
  }

  /** Answers the last message with ACK or NACK. */
  Map<String, String> settle(String head) throws IOException {
    return call(head + "|id:" + lastAck, "");
  }

  Map<String, String> nextMessage() throws IOException {
    Map<String, String> message = messages.isEmpty() ? read() : messages.remove();
    lastAck = message.getOrDefault("ack", "");
    message.replaceAll((name, value) -> value.replaceAll("@@.*@@", "@@SESSION@@"));
    return message;
  }

  private void write(String head, String body) throws IOException {
    socket
        .getOutputStream()
        .write((head.replace('|', '\n') + "\n\n" + body + "\0").getBytes(UTF_8));
  }

  private Map<String, String> read() throws IOException {
    Map<String, String> frame = new TreeMap<>();
    try {
      String command = "";
      while (command.isEmpty()) {
        command = readUntil('\n');
      }
      frame.put(Case.OUTCOME, command);
      for (String line = readUntil('\n'); !line.isEmpty(); line = readUntil('\n')) {
        String[] header = line.split(":", 2);
        frame.putIfAbsent(header[0], header[1]);
      }
      frame.put(
          "body",
          Fields.body(in.readNBytes(Integer.parseInt(frame.getOrDefault("content-length", "0")))));
      readUntil('\0');
    } catch (EOFException | SocketException e) {
      frame.put(Case.OUTCOME, CLOSED);
    }
    return frame;
  }

  private String readUntil(char end) throws IOException {
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    for (int next = in.readByte(); next != end; next = in.readByte()) {
      text.write(next);
    }
    return text.toString(UTF_8);
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
