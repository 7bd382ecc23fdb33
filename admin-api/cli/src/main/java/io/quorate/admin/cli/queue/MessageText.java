package io.quorate.admin.cli.queue;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonElement;
import com.google.gson.JsonParseException;
import com.google.gson.Strictness;
import com.google.protobuf.ByteString;
import com.google.protobuf.Struct;
import io.quorate.admin.EnumNames;
import io.quorate.admin.cli.command.Arguments;
import io.quorate.admin.cli.text.ProtoJson;
import io.quorate.admin.cli.text.Words;
import io.quorate.admin.v1.Message;
import io.quorate.admin.v1.PeekedMessage;
import io.quorate.raftqueue.api.message.LargeBodies;
import io.quorate.raftqueue.system.PlainText;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Messages for a terminal: JSON is indented, and a body that is no text is shown as octets. */
final class MessageText {

  /** Bytes of a body that are shown. */
  static final int MAX_BODY_BYTES = 4 << 10;

  private static final int LINE_BYTES = 16;
  private static final Gson STRICT = new GsonBuilder().setStrictness(Strictness.STRICT).create();

  private MessageText() {}

  static void print(List<Message> messages, PrintWriter out) {
    print(
        messages.stream().map(one -> List.of(title(one), flags(one, "redelivered"))).toList(),
        messages,
        out);
  }

  static void printPeeked(List<PeekedMessage> messages, PrintWriter out) {
    print(
        messages.stream().map(MessageText::state).toList(),
        messages.stream().map(PeekedMessage::getMessage).toList(),
        out);
  }

  private static List<String> state(PeekedMessage one) {
    if (one.hasOffset()) {
      return List.of("Offset " + one.getOffset(), Instant.ofEpochMilli(one.getTimeMs()).toString());
    }
    return List.of(
        title(one.getMessage()),
        EnumNames.of(one.getState()).replace('_', ' ')
            + (one.hasConsumerNode() ? " at node " + one.getConsumerNode() : ""),
        flags(one.getMessage(), one.hasConsumerNode() ? "" : "may have been delivered"));
  }

  private static String title(Message message) {
    return "Message" + (message.getPosition() == 0 ? "" : " " + message.getPosition());
  }

  /**
   * @param redelivered what to say of the flag; of a peeked message it is that of the next delivery
   */
  private static String flags(Message message, String redelivered) {
    int requeues = message.getDeliveryCount();
    if (requeues == 0) {
      return message.getRedelivered() ? redelivered : "";
    }
    int free = message.getFreeRequeues();
    return "requeued "
        + Words.count(requeues, "time")
        + (free == 0 ? "" : " (" + (requeues - free) + " counted)");
  }

  /**
   * @param states what to say of each message beside its content
   */
  private static void print(List<List<String>> states, List<Message> messages, PrintWriter out) {
    if (messages.isEmpty()) {
      out.println("no message");
    }
    for (int i = 0; i < messages.size(); i++) {
      Message message = messages.get(i);
      List<String> head = new ArrayList<>(states.get(i));
      head.add(message.getExchange().isEmpty() ? "" : "exchange " + message.getExchange());
      head.add(message.getRoutingKey().isEmpty() ? "" : "key " + message.getRoutingKey());
      head.add(Words.count(message.getBodyBytes(), "byte"));
      head.removeIf(String::isEmpty);
      out.println(
          (i == 0 ? "" : System.lineSeparator()) + PlainText.printable(String.join(", ", head)));
      print(message.getProperties(), out);
      print(message.getBody(), message.getBodyBytes(), out);
    }
  }

  private static void print(Struct properties, PrintWriter out) {
    Map<String, JsonElement> named = new TreeMap<>(ProtoJson.toJson(properties).asMap());
    JsonElement headers = named.remove("headers");
    named.forEach((name, value) -> out.println("  " + property(name, value)));
    if (headers != null) {
      new TreeMap<>(headers.getAsJsonObject().asMap())
          .forEach((name, value) -> out.println("  header " + property(name, value)));
    }
  }

  private static String property(String name, JsonElement value) {
    return PlainText.printable(name + ": " + Arguments.text(value));
  }

  private static void print(ByteString body, long size, PrintWriter out) {
    ByteString shown = body.size() > MAX_BODY_BYTES ? body.substring(0, MAX_BODY_BYTES) : body;
    String text = text(shown, shown.size() < size);
    if (text == null) {
      octets(shown).forEach(out::println);
    } else if (!text.isEmpty()) {
      text.lines().map(MessageText::printable).forEach(out::println);
    }
    if (shown.size() < size) {
      String where =
          size > LargeBodies.MAX_INLINE_BYTES
              ? "only a consumer gets them"
              : "--output json has them";
      out.println("… " + (size - shown.size()) + " more bytes; " + where);
    }
  }

  /**
   * The text that the octets are, JSON indented; null if they are none.
   *
   * @param isCut whether the last character may be incomplete
   */
  private static @Nullable String text(ByteString body, boolean isCut) {
    int length = body.size();
    while (isCut && length > Math.max(0, body.size() - 3) && !isText(body.substring(0, length))) {
      length--;
    }
    if (!isText(body.substring(0, length))) {
      return null;
    }
    String text = body.substring(0, length).toStringUtf8();
    boolean isJson = !isCut && (text.startsWith("{") || text.startsWith("["));
    try {
      return isJson ? ProtoJson.print(STRICT.fromJson(text, JsonElement.class)) : text;
    } catch (JsonParseException e) {
      return text;
    }
  }

  private static boolean isText(ByteString octets) {
    return octets.isValidUtf8()
        && octets
            .toStringUtf8()
            .chars()
            .noneMatch(c -> Character.isISOControl(c) && "\n\r\t\033".indexOf(c) < 0);
  }

  private static String printable(String line) {
    return PlainText.printable(line.replace("\t", "    "));
  }

  /** Sixteen in a line, with the characters that they may be. */
  private static List<String> octets(ByteString body) {
    List<String> lines = new ArrayList<>();
    for (int from = 0; from < body.size(); from += LINE_BYTES) {
      StringBuilder numbers = new StringBuilder();
      StringBuilder characters = new StringBuilder();
      for (int i = from; i < Math.min(body.size(), from + LINE_BYTES); i++) {
        int octet = body.byteAt(i) & 0xff;
        numbers.append(String.format("%02x ", octet));
        characters.append(octet >= ' ' && octet < 0x7f ? (char) octet : '.');
      }
      lines.add(String.format("%08x  %-48s |%s|", from, numbers, characters));
    }
    return lines;
  }
}
