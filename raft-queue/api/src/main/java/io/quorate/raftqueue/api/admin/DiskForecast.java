package io.quorate.raftqueue.api.admin;

import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.system.PlainText;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What takes the disk of a node, and when the disk will be full. A disk counts as full when its
 * alarm begins.
 *
 * @param secondsUntilFull null unless the node warns, and 0 during its disk alarm
 * @param roomBytes what the node can store until the alarm
 * @param queueBytes the part of the node's files that holds the messages of queues and streams
 * @param logBytes the rest of the node's files
 * @param otherBytes the files on the disk that are not the node's
 * @param queueBytesPerSecond how fast {@code queueBytes} keeps growing, or 0
 * @param otherBytesPerSecond how fast {@code otherBytes} keeps growing, or 0
 * @param queues the fastest growing ones while they fill the disk, and otherwise the largest
 */
public record DiskForecast(
    int node,
    @Nullable Long secondsUntilFull,
    long roomBytes,
    long queueBytes,
    long logBytes,
    long otherBytes,
    long queueBytesPerSecond,
    long otherBytesPerSecond,
    List<Queue> queues) {

  /** A queue or a stream on the disk. A message in several queues counts for each of them. */
  public record Queue(QueueDefinition definition, long bytes, long bytesPerSecond) {}

  /** The warning without the names of queues, so everyone may read it; null if there is none. */
  public @Nullable Problem warning() {
    if (secondsUntilFull == null) {
      return null;
    }
    String state =
        secondsUntilFull == 0
            ? describeContents()
            : "will be full in about %s at the present rate: %s left until the alarm, and %s"
                .formatted(formatTime(secondsUntilFull), formatSize(roomBytes), describeGrowth());
    return Problem.notice(
        Problem.Kind.DISK_FILLING, node, null, "the disk of node " + node + " " + state);
  }

  /** What continues the {@link #warning} for a user who may see all queues. It can be empty. */
  public String describeQueues() {
    if (queues.isEmpty()) {
      return "";
    }
    return (queues.get(0).bytesPerSecond() > 0 ? "; fastest growing: " : "; largest: ")
        + queues.stream().map(DiskForecast::describeQueue).collect(Collectors.joining(", "));
  }

  private String describeContents() {
    return "is full%s: queues take %s%s, and other files %s"
        .formatted(
            queueBytes < Math.max(logBytes, otherBytes)
                ? ", mostly with something other than queues"
                : "",
            formatSize(queueBytes),
            // Queues that share messages add up to more than the files, so the rest is unknown.
            logBytes == 0
                ? " with their logs"
                : ", the node's logs and snapshots " + formatSize(logBytes),
            formatSize(otherBytes));
  }

  private String describeGrowth() {
    String ofQueues = "queues grow by " + formatSize(queueBytesPerSecond) + "/s";
    String ofOthers = "something other than queues takes " + formatSize(otherBytesPerSecond) + "/s";
    if (otherBytesPerSecond == 0) {
      return ofQueues;
    }
    return queueBytesPerSecond == 0 ? ofOthers : ofQueues + " while " + ofOthers;
  }

  private static String describeQueue(Queue queue) {
    QueueDefinition definition = queue.definition();
    return PlainText.printable(
        "%s '%s' in vhost '%s' (%s%s)"
            .formatted(
                definition.isStream() ? "stream" : "queue",
                definition.name(),
                definition.vhost(),
                formatSize(queue.bytes()),
                queue.bytesPerSecond() > 0
                    ? ", +" + formatSize(queue.bytesPerSecond()) + "/s"
                    : ""));
  }

  private static String formatSize(long bytes) {
    if (bytes < 1024) {
      return bytes + " B";
    }
    int power = (Long.SIZE - 1 - Long.numberOfLeadingZeros(bytes)) / 10;
    return String.format(
        Locale.ROOT, "%.1f %ciB", bytes / Math.pow(1024, power), "KMGTPE".charAt(power - 1));
  }

  private static String formatTime(long seconds) {
    if (seconds < 120) {
      return seconds + " s";
    }
    return seconds < 7200 ? seconds / 60 + " min" : seconds / 3600 + " h";
  }
}
