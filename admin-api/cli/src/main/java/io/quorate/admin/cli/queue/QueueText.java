package io.quorate.admin.cli.queue;

import com.google.protobuf.Struct;
import io.quorate.admin.Structs;
import io.quorate.admin.cli.cluster.ShardCommand;
import io.quorate.admin.cli.command.Arguments;
import io.quorate.admin.cli.flow.FlowText;
import io.quorate.admin.cli.text.Durations;
import io.quorate.admin.cli.text.Table;
import io.quorate.admin.cli.text.Words;
import io.quorate.admin.v1.ExplainedSetting;
import io.quorate.admin.v1.GetQueueResponse;
import io.quorate.admin.v1.Queue;
import io.quorate.admin.v1.QueueStats;
import io.quorate.admin.v1.StreamStats;
import io.quorate.raftqueue.system.PlainText;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Queues for a terminal: as a list, and one in detail. */
final class QueueText {

  private QueueText() {}

  /**
   * The column of problems is there only if a queue has one. On a narrow screen it takes the place
   * of the shard and the leader, so that the names stay readable.
   */
  static Table<Queue> table(List<Queue> queues, PrintWriter out) {
    Table<Queue> usual = withPlace(counts(queues));
    if (queues.stream().allMatch(queue -> queue.getProblemKindsCount() == 0)) {
      return usual;
    }
    Table<Queue> whole = withProblems(usual);
    return whole.fits(out) ? whole : withProblems(counts(queues));
  }

  /** The column of delayed messages is there only if a queue has some. */
  private static Table<Queue> counts(List<Queue> queues) {
    Table<Queue> table =
        new Table<>(queues)
            .left("VHOST", Queue::getVhost)
            .left("NAME", Queue::getName)
            .right("READY", stats(QueueStats::getReady))
            .right("UNACKED", stats(QueueStats::getUnacked));
    if (queues.stream().anyMatch(queue -> queue.getStats().getDelayed() > 0)) {
      table = table.right("DELAYED", stats(QueueStats::getDelayed));
    }
    return table
        .right("CONSUMERS", stats(QueueStats::getConsumers))
        .right("BYTES", stats(QueueStats::getBytes));
  }

  private static Table<Queue> withPlace(Table<Queue> table) {
    return table
        .right("SHARD", queue -> queue.hasShard() ? queue.getShard() : "local")
        .right("LEADER", queue -> queue.hasLeader() ? queue.getLeader() : "none");
  }

  private static Table<Queue> withProblems(Table<Queue> table) {
    return table.left("PROBLEM", queue -> String.join(",", queue.getProblemKindsList()));
  }

  /** A column with a dash for each queue whose leader did not reply. */
  static Function<Queue, Object> stats(Function<QueueStats, Object> cell) {
    return queue -> queue.hasStats() ? cell.apply(queue.getStats()) : "-";
  }

  /** Returns one note for each reason why queues have no counts in the table. */
  static List<String> explainDashes(List<Queue> queues) {
    return explain(queues, "queue '%s' has no counts: %s");
  }

  /** Names the queues that a filter has left out because they have no counts. */
  static List<String> explainOmissions(List<Queue> undecided) {
    return explain(undecided, "the filter could not judge queue '%s': %s");
  }

  private static List<String> explain(List<Queue> queues, String format) {
    return queues.stream()
        .filter(queue -> !queue.hasStats())
        .collect(Collectors.groupingBy(Queue::getStatsError, TreeMap::new, Collectors.toList()))
        .values()
        .stream()
        .map(
            alike ->
                format.formatted(alike.get(0).getName(), alike.get(0).getStatsError())
                    + (alike.size() > 1
                        ? "; the same holds for " + (alike.size() - 1) + " more"
                        : ""))
        .toList();
  }

  static String arguments(Struct table) {
    return table.getFieldsCount() == 0 ? "(none)" : Arguments.text(table);
  }

  static void print(GetQueueResponse reply, PrintWriter out) {
    Queue queue = reply.getQueue();
    out.println("Queue:     " + PlainText.printable(queue.getName()));
    out.println("Vhost:     " + PlainText.printable(queue.getVhost()));
    out.println("Kind:      " + kind(queue));
    if (!queue.getPolicy().isEmpty()) {
      out.println("Policy:    " + PlainText.printable(queue.getPolicy()));
    }
    if (!queue.getOperatorPolicy().isEmpty()) {
      out.println("Operator:  " + PlainText.printable(queue.getOperatorPolicy()));
    }
    if (!queue.getProblem().isEmpty()) {
      out.println("Problem:   " + PlainText.printable(queue.getProblem()));
    }
    queue.getSettingsList().forEach(one -> out.println(PlainText.printable(line(one))));
    if (queue.hasPreviousArguments()) {
      out.println("Previous:  " + PlainText.printable(arguments(queue.getPreviousArguments())));
    }
    if (queue.hasStream()) {
      printStream(queue.getStats(), queue.getStream(), out);
    } else if (queue.hasStats()) {
      out.println("Ready:     " + queue.getStats().getReady());
      out.println("Unacked:   " + queue.getStats().getUnacked());
      if (queue.getStats().getDelayed() > 0) {
        out.println("Delayed:   " + queue.getStats().getDelayed());
      }
      if (queue.getStats().hasOldestMs()) {
        out.println(
            "Oldest:    " + Durations.text(Duration.ofMillis(queue.getStats().getOldestMs())));
      }
      printTimes(queue.getStats(), out);
      out.println("Consumers: " + queue.getStats().getConsumers());
      out.println("Bytes:     " + queue.getStats().getBytes());
      printDropped(queue.getStats(), out);
    } else {
      out.println("Counts:    unknown");
    }
    if (queue.hasShard()) {
      out.println(
          "Shard:     "
              + queue.getShard()
              + (queue.hasMovingToShard() ? ", moving to shard " + queue.getMovingToShard() : ""));
    }
    out.println("Leader:    " + (queue.hasLeader() ? "node " + queue.getLeader() : "none"));
    if (reply.getReplicasCount() > 0) {
      out.println();
      ShardCommand.replicas(reply.getReplicasList()).print(out);
    }
    FlowText.printOfQueue(reply.getUses(), out);
  }

  private static String line(ExplainedSetting setting) {
    String origin =
        switch (setting.getOrigin()) {
          case "argument" -> "argument";
          case "policy" -> "policy '" + setting.getPolicy() + "'";
          case "operator_policy" -> "operator policy '" + setting.getPolicy() + "'";
          case "vhost" -> "default of the virtual host";
          case "node" -> "default of the node";
          default -> "default";
        };
    String given =
        "%s=%s (%s)".formatted(setting.getKey(), Structs.toObject(setting.getValue()), origin);
    String reason = setting.getReason();
    return switch (setting.getState()) {
      case "applies" -> "Setting:   " + given + (reason.isEmpty() ? "" : "; " + reason);
      case "overridden" -> "Unused:    " + given + " is overridden, because " + reason;
      default -> "Unused:    " + given + " has no effect, because " + reason;
    };
  }

  private static void printStream(QueueStats stats, StreamStats stream, PrintWriter out) {
    out.println("Messages:  " + stats.getReady());
    if (stats.getReady() > 0) {
      out.printf("Offsets:   %d to %d%n", stream.getFirstOffset(), stream.getNextOffset() - 1);
      out.printf(
          "Times:     %s to %s%n",
          Instant.ofEpochMilli(stream.getFirstTimeMs()),
          Instant.ofEpochMilli(stream.getLastTimeMs()));
    }
    out.println("Consumers: " + stats.getConsumers());
    out.println("Bytes:     " + stats.getBytes());
    out.println("Segments:  " + stream.getSegments());
  }

  /** The buckets of the histogram that have messages. */
  private static void printTimes(QueueStats stats, PrintWriter out) {
    String times =
        stats.getTimeInQueueList().stream()
            .filter(bucket -> bucket.getMessages() > 0)
            .map(
                bucket ->
                    bucket.getMessages()
                        + (bucket.hasMaxMs() ? " within " + bound(bucket.getMaxMs()) : " later"))
            .collect(Collectors.joining(", "));
    if (!times.isEmpty()) {
      out.println("Acked:     " + times + " (this includes rejections without a dead letter)");
    }
  }

  private static String bound(long ms) {
    return ms % 1000 == 0 ? Durations.text(Duration.ofMillis(ms)) : ms + "ms";
  }

  /** Only what has happened: most queues keep all messages. */
  private static void printDropped(QueueStats stats, PrintWriter out) {
    Map<String, Long> dropped = new LinkedHashMap<>();
    dropped.put("expired", stats.getExpired());
    dropped.put("over the length limit", stats.getOverLength());
    dropped.put("over the delivery limit", stats.getOverDeliveryLimit());
    dropped.put("replaced", stats.getReplaced());
    dropped.values().removeIf(count -> count == 0);
    if (!dropped.isEmpty()) {
      out.println(
          "Removed:   "
              + dropped.entrySet().stream()
                  .map(entry -> entry.getValue() + " " + entry.getKey())
                  .collect(Collectors.joining(", ", "", " (the trash may have them)")));
    }
    if (stats.getRefused() > 0) {
      out.println("Refused:   " + stats.getRefused());
    }
    if (stats.getDeadLettered() > 0) {
      out.println(
          "Dead:      %s%s"
              .formatted(
                  Words.count(stats.getDeadLettered(), "dead letter"),
                  stats.getDeadLetters() > 0
                      ? ", " + stats.getDeadLetters() + " not forwarded yet"
                      : ""));
    }
  }

  private static String kind(Queue queue) {
    return Stream.of(
            queue.getType().equals("stream") ? "stream" : "",
            queue.getReplicated() ? "replicated" : "unreplicated",
            queue.getDurable() ? "durable" : "transient",
            queue.getExclusive() ? "exclusive" : "",
            queue.getAutoDelete() ? "auto-delete" : "")
        .filter(word -> !word.isEmpty())
        .collect(Collectors.joining(", "));
  }
}
