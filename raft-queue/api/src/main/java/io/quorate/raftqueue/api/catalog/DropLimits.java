package io.quorate.raftqueue.api.catalog;

import static io.quorate.raftqueue.api.catalog.QueueSettings.UNLIMITED;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The limits by which a queue or a stream drops messages, and which can change. {@link
 * QueueSettings} has their meanings.
 */
public record DropLimits(long messageTtl, long maxLength, long maxBytes, long maxAgeMs) {

  public static final DropLimits NONE = new DropLimits(UNLIMITED, UNLIMITED, UNLIMITED, UNLIMITED);

  /** A length limit that refuses new messages drops none. */
  public static DropLimits of(QueueSettings settings) {
    boolean dropsHead = settings.overflow() == QueueSettings.Overflow.DROP_HEAD;
    return new DropLimits(
        settings.messageTtl(),
        dropsHead ? settings.maxLength() : UNLIMITED,
        dropsHead ? settings.maxBytes() : UNLIMITED,
        settings.maxAgeMs());
  }

  /** Those that a queue had without any policy when it was declared. */
  public static DropLimits ofDeclaration(QueueDefinition queue) {
    return of(QueueSettings.of(queue.declaredArguments(), Map.of(), Map.of()));
  }

  /** Leaves out each limit that is not lower than its counterpart. */
  public DropLimits lowerThan(DropLimits other) {
    return new DropLimits(
        messageTtl < other.messageTtl ? messageTtl : UNLIMITED,
        maxLength < other.maxLength ? maxLength : UNLIMITED,
        maxBytes < other.maxBytes ? maxBytes : UNLIMITED,
        maxAgeMs < other.maxAgeMs ? maxAgeMs : UNLIMITED);
  }

  /** Takes the higher value of each limit. */
  public DropLimits loosenedBy(DropLimits other) {
    return new DropLimits(
        Math.max(messageTtl, other.messageTtl),
        Math.max(maxLength, other.maxLength),
        Math.max(maxBytes, other.maxBytes),
        Math.max(maxAgeMs, other.maxAgeMs));
  }

  /** Takes the lower value of each limit. */
  public DropLimits tightenedBy(DropLimits other) {
    return new DropLimits(
        Math.min(messageTtl, other.messageTtl),
        Math.min(maxLength, other.maxLength),
        Math.min(maxBytes, other.maxBytes),
        Math.min(maxAgeMs, other.maxAgeMs));
  }

  /** Leaves out all but the time to live. */
  public DropLimits onlyTtl() {
    return new DropLimits(messageTtl, UNLIMITED, UNLIMITED, UNLIMITED);
  }

  /** Leaves out the time to live, and each limit that allows a content of this size and age. */
  public DropLimits exceededBy(long messages, long bytes, long ageMs) {
    return lowerThan(new DropLimits(0, messages, bytes, ageMs + 1));
  }

  /** Whether other limits are at least as low in one of those that are set here. */
  public boolean isAnyKeptBy(DropLimits other) {
    return !lowerThan(other).equals(this);
  }

  /** Lists those that are set, as the keys of a policy. */
  public String describe() {
    return byKey()
        .map(
            limit ->
                limit.getKey()
                    + "="
                    + limit.getValue()
                    + (limit.getKey().equals("max-age") ? "s" : ""))
        .collect(Collectors.joining(" "));
  }

  /** Returns a queue without the arguments for those that are set. */
  public QueueDefinition removeFrom(QueueDefinition queue) {
    Map<String, Object> arguments = new LinkedHashMap<>(queue.arguments());
    byKey().forEach(limit -> arguments.remove("x-" + limit.getKey()));
    return queue.withArguments(arguments);
  }

  private Stream<Map.Entry<String, Long>> byKey() {
    return Stream.of(
            Map.entry("message-ttl", messageTtl),
            Map.entry("max-length", maxLength),
            Map.entry("max-length-bytes", maxBytes),
            Map.entry("max-age", maxAgeMs == UNLIMITED ? UNLIMITED : maxAgeMs / 1_000))
        .filter(limit -> limit.getValue() != UNLIMITED);
  }

  public boolean limitsLength() {
    return maxLength != UNLIMITED || maxBytes != UNLIMITED;
  }
}
