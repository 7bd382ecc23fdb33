package io.quorate.chaos.check;

import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.Kind;
import io.quorate.chaos.history.Message;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** What was published to a stream, and what all its readers together have seen of it. */
final class StreamContent {

  static final long UNLIMITED = Long.MAX_VALUE;

  private static final Pattern LIMIT = Pattern.compile("x-max-length-bytes=([0-9]+)");

  final String name;
  final long maxBytes;
  final List<Operation> publishes;
  final List<Operation> reads;

  /** The first read of each offset. */
  final NavigableMap<Long, Operation> records = new TreeMap<>();

  /** The offset at which each message was read first. */
  final Map<Message, Long> offsets = new HashMap<>();

  private final Map<Message, Operation> byMessage = new HashMap<>();

  private StreamContent(String name, long maxBytes, History history) {
    this.name = name;
    this.maxBytes = maxBytes;
    this.publishes = history.byTarget(Kind.PUBLISH).getOrDefault(name, List.of());
    this.reads = history.byTarget(Kind.READ).getOrDefault(name, List.of());
    publishes.forEach(publish -> byMessage.put(publish.message(), publish));
    for (Operation read : reads) {
      records.putIfAbsent(read.count(), read);
      offsets.putIfAbsent(read.message(), read.count());
    }
  }

  /** The streams that were declared, with their limits in bytes. */
  static Map<String, Long> limits(History history) {
    Map<String, Long> limits = new TreeMap<>();
    for (Operation declaration : history.all(Kind.DECLARE_QUEUE)) {
      if (declaration.detail().contains(Event.STREAM)) {
        Matcher limit = LIMIT.matcher(declaration.detail());
        limits.put(declaration.target(), limit.find() ? Long.parseLong(limit.group(1)) : UNLIMITED);
      }
    }
    return limits;
  }

  static List<StreamContent> all(History history) {
    return limits(history).entrySet().stream()
        .map(stream -> new StreamContent(stream.getKey(), stream.getValue(), history))
        .toList();
  }

  /** Null for what was not published to this stream. */
  @Nullable Operation publishOf(@Nullable Operation read) {
    return read == null ? null : byMessage.get(read.message());
  }
}
