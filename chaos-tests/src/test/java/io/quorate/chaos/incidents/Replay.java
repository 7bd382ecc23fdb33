package io.quorate.chaos.incidents;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.quorate.chaos.cluster.AdminApi;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterExtension;
import io.quorate.chaos.cluster.ClusterOptions;
import io.quorate.chaos.cluster.Daemons;
import io.quorate.chaos.load.Amqp;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.assertj.core.api.SoftAssertions;

/** One incident on a new cluster of three nodes with default settings. */
final class Replay {
  /** Only a cluster that is stuck needs so long. The times that it really takes are printed. */
  static final Duration PATIENCE = Duration.ofMinutes(3);

  /** About twice the heap of the nodes, and far less than the messages of most replays. */
  private static final long MAX_MEMORY_MIB = 1_000;

  static final ExecutorService THREADS = Executors.newCachedThreadPool(Daemons::thread);

  interface Steps {
    void play(Replay replay) throws Exception;
  }

  interface Worker {
    void work(int number) throws Exception;
  }

  final Cluster cluster;
  final Usage usage;

  /** A bound that is exceeded fails the replay at its end, so the later steps still run. */
  final SoftAssertions bounds = new SoftAssertions();

  private final String name;
  private final long began = System.nanoTime();
  private long peakMemoryMib;

  private Replay(String name, Cluster cluster) {
    this.name = name;
    this.cluster = cluster;
    this.usage = new Usage(cluster);
  }

  static void run(String name, Steps steps) throws Exception {
    run(ClusterOptions.named(name), cluster -> {}, steps);
  }

  /** At the end all nodes have to run, and none may have logged an error. */
  static void run(ClusterOptions options, Consumer<Cluster> beforeNodes, Steps steps)
      throws Exception {
    try (Cluster cluster = Cluster.start(options, beforeNodes)) {
      try {
        Replay replay = new Replay(options.name(), cluster);
        steps.play(replay);
        replay.inspectProcesses();
        replay.expectAtMost("MiB of memory at the peak", replay.peakMemoryMib, MAX_MEMORY_MIB);
        ClusterExtension.assertClean(cluster, "replay");
        replay.bounds.assertAll();
        replay.say("passed");
      } finally {
        cluster.keepLogs("replay");
      }
    }
  }

  void say(String format, Object... values) {
    System.out.printf(
        "incidents: %s: %.0f s: %s%n", name, secondsSince(began), format.formatted(values));
  }

  static double secondsSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e9;
  }

  /** Waits for a condition, and prints how long that has taken. */
  void await(String what, Callable<Boolean> condition) {
    await(what, condition, () -> "" + cluster.admin(1).status().getProblemsList());
  }

  void await(String what, Callable<Boolean> condition, Callable<String> state) {
    long since = System.nanoTime();
    Await.until(what, PATIENCE, condition, state);
    say("%s after %.1f s", what, secondsSince(since));
  }

  void expectAtMost(String what, long value, long bound) {
    say("%s: %d (at most %d)", what, value, bound);
    bounds.assertThat(value).as(what).isLessThanOrEqualTo(bound);
  }

  /** The manual promises that the space of removed messages returns within a minute. */
  void expectDiskToShrink(String when, long boundMib) {
    Await.isTrueWithin(Duration.ofMinutes(1), () -> usage.diskMib() <= boundMib);
    expectAtMost("MiB of disk " + when, usage.diskMib(), boundMib);
  }

  Connection connect(int node) throws Exception {
    return Amqp.connect(cluster, node);
  }

  /** Declares durable queues, and binds each to {@code amq.direct} with its name. */
  void declare(Map<String, Object> arguments, List<String> queues) throws Exception {
    try (Connection connection = connect(1)) {
      Channel channel = connection.createChannel();
      for (String queue : queues) {
        channel.queueDeclare(queue, true, false, false, arguments);
        channel.queueBind(queue, "amq.direct", queue);
      }
    }
  }

  void declare(String... queues) throws Exception {
    declare(Map.of(), List.of(queues));
  }

  AdminApi.QueueStatus queue(String queue) throws AdminApi.AdminException {
    return AdminApi.askAny(cluster, cluster.nodes(), node -> node.queue(queue));
  }

  void awaitEmpty(String queue) {
    await(queue + " is empty", () -> queue(queue).isEmpty(), () -> "" + queue(queue));
  }

  /** Starts nodes, and waits until the cluster can lose another one. */
  void start(Integer... nodes) {
    cluster.start(nodes);
    await(
        "the nodes " + List.of(nodes) + " are back",
        () ->
            cluster.nodes().stream().allMatch(cluster::isReady)
                && cluster.admin(nodes[0]).status().getNodesToLose() == 1);
  }

  void restart(Integer... nodes) {
    stop(nodes);
    start(nodes);
  }

  void stop(Integer... nodes) {
    inspectProcesses();
    cluster.stop(nodes);
  }

  void kill(Integer... nodes) {
    inspectProcesses();
    cluster.kill(nodes);
  }

  /** A new process would hide that its predecessor has crashed, or how much memory it took. */
  private void inspectProcesses() {
    assertThat(cluster.nodes()).as("no node has ended").allMatch(cluster::isRunning);
    peakMemoryMib = Math.max(peakMemoryMib, usage.peakMemoryMib());
  }

  /** Runs so many workers at once, and passes on the first failure. */
  static void inParallel(int workers, Worker worker) throws Exception {
    List<Future<?>> running = new ArrayList<>();
    for (int i = 0; i < workers; i++) {
      int number = i;
      running.add(
          THREADS.submit(
              () -> {
                worker.work(number);
                return null;
              }));
    }
    for (Future<?> one : running) {
      one.get();
    }
  }
}
