package io.quorate.admin.cli.queue;

import com.google.gson.JsonObject;
import io.quorate.admin.cli.command.Subcommand;
import io.quorate.admin.cli.command.VhostFilter;
import io.quorate.admin.cli.text.ProtoJson;
import io.quorate.admin.cli.text.Table;
import io.quorate.admin.v1.Queue;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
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
    })
public final class TopCommand extends Subcommand {

  /** Between the first two samples. */
  private static final int FIRST_PAUSE_MS = 1_000;

  private record Sample(Map<Long, Queue> queues, long nanos) {}

  /**
   * @param in messages per second
   * @param out messages per second
   */
  private record Rates(Queue queue, double in, double out) {}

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
    List<Rates> busiest =
        now.queues().values().stream()
            .map(queue -> rates(earlier.getOrDefault(queue.getId(), queue), queue, seconds))
            .sorted(
                Comparator.comparingDouble((Rates rates) -> -(rates.in() + rates.out()))
                    .thenComparing(rates -> -QueueCommand.messages(rates.queue()))
                    .thenComparing(rates -> rates.queue().getVhost())
                    .thenComparing(rates -> rates.queue().getName()))
            .limit(limit)
            .toList();
    root.print(
        table(busiest)::print,
        () -> ProtoJson.listOf("queues", busiest.stream().map(TopCommand::json)));
  }

  private Sample sample() {
    QueueCommand.Queues queues =
        QueueCommand.read(root, vhost.name, "", "", QueueCommand.MAX_LISTED);
    return new Sample(
        queues.list().stream()
            .filter(Queue::hasStats)
            .collect(Collectors.toMap(Queue::getId, queue -> queue)),
        System.nanoTime());
  }

  /** What has left a queue is what came in and is not there any more. */
  private static Rates rates(Queue before, Queue now, double seconds) {
    long in = now.getStats().getReceived() - before.getStats().getReceived();
    long out = in - (QueueCommand.messages(now) - QueueCommand.messages(before));
    return new Rates(now, Math.max(0, in / seconds), Math.max(0, out / seconds));
  }

  private static Table<Rates> table(List<Rates> busiest) {
    return new Table<>(busiest)
        .left("VHOST", rates -> rates.queue().getVhost())
        .left("NAME", rates -> rates.queue().getName())
        .right("IN/S", rates -> Math.round(rates.in()))
        .right("OUT/S", rates -> Math.round(rates.out()))
        .right("READY", rates -> rates.queue().getStats().getReady())
        .right("UNACKED", rates -> rates.queue().getStats().getUnacked())
        .right("CONSUMERS", rates -> rates.queue().getStats().getConsumers());
  }

  private static JsonObject json(Rates rates) {
    JsonObject queue = ProtoJson.toJson(rates.queue());
    queue.addProperty("in_per_second", rates.in());
    queue.addProperty("out_per_second", rates.out());
    return queue;
  }
}
