package io.quorate.raftqueue.queue;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.AnnotatedMessage;
import io.quorate.message.v1.Annotation;
import io.quorate.raftqueue.digest.Digest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import java.util.zip.CRC32C;

/**
 * The annotations that consumers have added to the messages of one queue. They stay in memory while
 * a message is paged out, so an annotation that does not fit into the bounds is left out.
 *
 * <p>The bounds decide the replicated state: other values need a feature level.
 */
final class Annotations {

  static final int MAX_MESSAGE_BYTES = 32 << 10;

  /** One queue must not take the room of all others. */
  static final int MAX_QUEUE_BYTES = 8 << 20;

  static final int MAX_SHARD_BYTES = 32 << 20;

  /** Memory of an annotation beyond its name and value. */
  static final int OVERHEAD_BYTES = 256;

  /** In the digest they follow all columns that a message will ever have. */
  static final int DIGEST_COLUMN = 100;

  /** What the annotations of all queues of a shard take. */
  static final class Total {
    private long bytes;
  }

  private final long queueId;
  private final Total total;
  private final Digest digest;
  private final Map<Long, AnnotatedMessage> messages = new TreeMap<>();
  private long bytes;

  Annotations(long queueId, List<AnnotatedMessage> records, Total total, Digest digest) {
    this.queueId = queueId;
    this.total = total;
    this.digest = digest;
    records.forEach(this::put);
  }

  List<AnnotatedMessage> toRecords() {
    return List.copyOf(messages.values());
  }

  List<Annotation> of(long position) {
    AnnotatedMessage known = messages.isEmpty() ? null : messages.get(position);
    return known == null ? List.of() : known.getAnnotationsList();
  }

  /** Each annotation replaces one of its name. */
  void add(long position, List<Annotation> added) {
    if (added.isEmpty()) {
      return;
    }
    List<Annotation> merged = new ArrayList<>(of(position));
    remove(position);
    long room =
        Math.min(
            MAX_MESSAGE_BYTES, Math.min(MAX_QUEUE_BYTES - bytes, MAX_SHARD_BYTES - total.bytes));
    long used = size(merged);
    for (Annotation annotation : added) {
      List<Annotation> replaced =
          merged.stream().filter(one -> one.getName().equals(annotation.getName())).toList();
      long needed = used - size(replaced) + size(List.of(annotation));
      if (needed <= room) {
        merged.removeAll(replaced);
        merged.add(copy(annotation));
        used = needed;
      }
    }
    if (!merged.isEmpty()) {
      put(AnnotatedMessage.newBuilder().setPosition(position).addAllAnnotations(merged).build());
    }
  }

  /** The value may be a slice of a large entry of the log, which must not stay in memory. */
  private static Annotation copy(Annotation annotation) {
    return annotation.toBuilder()
        .setValue(ByteString.copyFrom(annotation.getValue().asReadOnlyByteBuffer()))
        .build();
  }

  private void put(AnnotatedMessage message) {
    messages.put(message.getPosition(), message);
    count(message, 1);
  }

  void remove(long position) {
    AnnotatedMessage removed = messages.isEmpty() ? null : messages.remove(position);
    if (removed != null) {
      count(removed, -1);
    }
  }

  void removeIf(LongPredicate isGone) {
    List.copyOf(messages.keySet()).stream().filter(isGone::test).forEach(this::remove);
  }

  private void count(AnnotatedMessage message, int sign) {
    long change = sign * size(message.getAnnotationsList());
    bytes += change;
    total.bytes += change;
    CRC32C hash = new CRC32C();
    message.getAnnotationsList().forEach(annotation -> hash.update(annotation.toByteArray()));
    digest.add(sign * Digest.value(queueId, message.getPosition(), DIGEST_COLUMN, hash.getValue()));
  }

  private static long size(List<Annotation> annotations) {
    long size = 0;
    for (Annotation annotation : annotations) {
      size += OVERHEAD_BYTES + annotation.getName().length() + annotation.getValue().size();
    }
    return size;
  }
}
