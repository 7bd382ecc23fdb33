package io.quorate.stomp;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.frontend.server.SharedBroker;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Frames of STOMP, and the answers that RabbitMQ 4.2.4 gives. With {@code
 * -Dquorate.conversations.peer=host:61613} they are played to RabbitMQ, whose port for WebSockets
 * is {@code -Dquorate.conversations.websocket-port}. There RabbitMQ sometimes closes without its
 * ERROR frame.
 */
@ExtendWith(SharedBroker.class)
class StompConversationsTest {

  private static final Pattern GENERATED = Pattern.compile("amq\\.gen-[\\w-]{22}");

  private final Map<Character, RawStompClient> clients = new HashMap<>();
  private final String unique = "n" + System.nanoTime();
  private boolean isWebSocket;
  private String generated = "GENERATED";

  static Stream<Named<List<String>>> conversations() throws IOException {
    String text = Files.readString(Path.of("src/test/resources/stomp/conversations.txt"));
    return Arrays.stream(text.split("\n\n"))
        .skip(1)
        .map(one -> one.lines().toList())
        .map(lines -> Named.of(lines.get(0), lines.subList(1, lines.size())));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("conversations")
  void plays_in_websockets(List<String> lines, InetSocketAddress server) throws IOException {
    isWebSocket = true;
    int port = Integer.getInteger("quorate.conversations.websocket-port", server.getPort());
    plays(lines, new InetSocketAddress(server.getAddress(), port));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("conversations")
  void plays(List<String> lines, InetSocketAddress server) throws IOException {
    try {
      List<String> expected = new ArrayList<>();
      for (String line : lines) {
        if (line.charAt(1) == '<') {
          expected.add(line);
        } else {
          expect(expected);
          send(line, server);
        }
      }
      expect(expected);
      for (RawStompClient client : clients.values()) {
        client.call("DISCONNECT"); // and nothing came before
      }
    } finally {
      for (RawStompClient client : clients.values()) {
        client.close();
      }
    }
  }

  private void send(String line, InetSocketAddress server) throws IOException {
    String frame = line.substring(3).replace("$", unique).replace("GENERATED", generated);
    RawStompClient client = clients.get(line.charAt(0));
    if (client == null) {
      client = new RawStompClient(server);
      clients.put(line.charAt(0), client);
      if (isWebSocket) {
        client.upgrade();
      }
      if (!frame.matches("(CONNECT|STOMP).*")) {
        client.send("CONNECT|accept-version:1.2");
        assertThat(client.receive()).startsWith("CONNECTED");
      }
    }
    client.send(frame);
  }

  /** A receipt and a message can pass each other; messages have their numbers. */
  private void expect(List<String> expected) throws IOException {
    List<String> heard = new ArrayList<>();
    for (String line : expected) {
      RawStompClient client = clients.get(line.charAt(0));
      assertThat(client).as("the client of " + line).isNotNull();
      String frame = client.receive().replace(unique, "$").replaceAll("RabbitMQ/[0-9.]+", "SERVER");
      Matcher name = GENERATED.matcher(frame);
      generated = name.find() ? name.group() : generated;
      heard.add(line.substring(0, 3) + frame.replace(generated, "GENERATED"));
      if (frame.equals(RawStompClient.CLOSED) || frame.contains("message:Bad CONNECT")) {
        clients.remove(line.charAt(0));
        client.close();
      }
    }
    assertThat(heard).containsExactlyInAnyOrderElementsOf(expected);
    expected.clear();
  }
}
