package io.quorate.admin.cli.queue;

import com.google.gson.JsonObject;
import io.quorate.admin.cli.command.Subcommand;
import io.quorate.admin.cli.command.VhostFilter;
import io.quorate.admin.cli.text.ProtoJson;
import io.quorate.admin.cli.text.Table;
import io.quorate.admin.v1.Queue;
import io.quorate.admin.v1.QueueStats;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code quorate top} */
@Command(
    name = "top",
    description = {
      "Show the busiest queues, with their rates.",
      "",
      "IN: messages that the queue receives in a second. OUT: messages that leave it, acknowledged"
          + " or dropped. A terminal shows them again every two seconds, until Ctrl-C."
          + " '-': the figure is unknown."
    })
public final class TopCommand extends Subcommand {

  /** Between the first two samples. */
  private static final int FIRST_PAUSE_MS = 1_000;

  private record Sample(
      Map<Long, Queue> queues, Set<String> incomplete, boolean isTruncated, long nanos) {}

  /**
   * @param in messages per second
   * @param out messages per second
   */
  private record Rates(double in, double out) {

    /** What has left a queue is what came in and is not there any more. */
    static Optional<Rates> between(@Nullable Queue before, Queue now, double seconds) {
      if (before == null || !before.hasStats() || !now.hasStats()) {
        return Optional.empty();
      }
      long in = now.getStats().getReceived() - before.getStats().getReceived();
      long out = in - (QueueCommand.messages(now) - QueueCommand.messages(before));
      return Optional.of(new Rates(Math.max(0, in / seconds), Math.max(0, out / seconds)));
    }
  }

  /**
   * @param rates empty unless the last two samples have the counts of the queue
   */
  private record Row(Queue queue, Optional<Rates> rates) {}

  /** Queues without rates come last. */
  private static final Comparator<Row> BUSIEST_FIRST =
      Comparator.comparingDouble(
              (Row row) -> row.rates().map(rates -> -(rates.in() + rates.out())).orElse(1.0))
          .thenComparing(row -> -QueueCommand.messages(row.queue()))
          .thenComparing(row -> row.queue().getVhost())
          .thenComparing(row -> row.queue().getName());

  @Mixin private VhostFilter vhost = new VhostFilter();

  @Option(
      names = "--limit",
      paramLabel = "N",
      defaultValue = "20",
      description = "Maximum queues (default: ${DEFAULT-VALUE}).")
  private int limit;

  /** Null before the first one. */
  private @Nullable Sample last;

  @Override
  public void run() {
    Sample before = last;
    if (before == null) {
      before = sample();
      try {
        Thread.sleep(FIRST_PAUSE_MS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
    Sample now = sample();
    last = now;
    Map<Long, Queue> earlier = before.queues();
    double seconds = (now.nanos() - before.nanos()) / 1e9;
    List<Row> busiest =
        now.queues().values().stream()
            .map(queue -> new Row(queue, Rates.between(earlier.get(queue.getId()), queue, seconds)))
            .sorted(BUSIEST_FIRST)
            .limit(limit)
            .toList();
    root.print(
        table(busiest)::print,
        () ->
            QueueCommand.marked(
                ProtoJson.listOf("queues", busiest.stream().map(TopCommand::json)),
                now.incomplete()));
    QueueText.explainDashes(List.copyOf(now.queues().values())).forEach(root::printNote);
    if (now.isTruncated()) {
      root.printNote("only the first " + QueueCommand.MAX_LISTED + " queues were compared");
    }
  }

  private Sample sample() {
    QueueCommand.Queues queues =
        QueueCommand.read(root, vhost.name, "", "", QueueCommand.MAX_LISTED);
    return new Sample(
        queues.list().stream()
            .collect(
                Collectors.toMap(
                    Queue::getId, queue -> queue, (one, same) -> one, LinkedHashMap::new)),
        queues.incomplete(),
        queues.isTruncated(),
        System.nanoTime());
  }

  private static Table<Row> table(List<Row> busiest) {
    return new Table<>(busiest)
        .left("VHOST", row -> row.queue().getVhost())
        .left("NAME", row -> row.queue().getName())
        .right("IN/S", rate(Rates::in))
        .right("OUT/S", rate(Rates::out))
        .right("READY", QueueText.stats(QueueStats::getReady).compose(Row::queue))
        .right("UNACKED", QueueText.stats(QueueStats::getUnacked).compose(Row::queue))
        .right("CONSUMERS", QueueText.stats(QueueStats::getConsumers).compose(Row::queue));
  }

  private static Function<Row, Object> rate(Function<Rates, Double> perSecond) {
    return row -> row.rates().map(perSecond).<Object>map(Math::round).orElse("-");
  }

  private static JsonObject json(Row row) {
    JsonObject queue = ProtoJson.toJson(row.queue());
    queue.addProperty("in_per_second", row.rates().map(Rates::in).orElse(null));
    queue.addProperty("out_per_second", row.rates().map(Rates::out).orElse(null));
    return queue;
  }
}
