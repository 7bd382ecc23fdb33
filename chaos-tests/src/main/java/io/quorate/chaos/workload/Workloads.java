package io.quorate.chaos.workload;

import static io.quorate.chaos.workload.Workload.acking;

import com.rabbitmq.client.ShutdownSignalException;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.NodeSettings;
import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.HistoryWriter;
import io.quorate.chaos.history.Kind;
import io.quorate.chaos.workload.ConsumePlan.Mode;
import io.quorate.chaos.workload.PublishPlan.Destination;
import io.quorate.chaos.workload.PublishPlan.Timer;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeoutException;

/** What each workload consists of. */
public enum Workloads {
  QUEUE(
      "three queues; confirms, acks, gets, requeues, rejects; consumers that come and go",
      EnumSet.of(Kind.GET, Kind.REQUEUE, Kind.DISCARD, Kind.CANCEL, Kind.CLOSE)) {
    @Override
    void addClients(Workload workload) throws IOException {
      List<String> queues = workload.declareQueues("queue");
      for (int node : workload.nodes()) {
        workload.publish(node, workload.ratePerNode(), queues);
        workload.consume(node, acking(queues));
        workload.consume(node, acking(queues).rejecting(0.05, 0.01).leavingAfter(4000));
        workload.get(node, Duration.ofMillis(20), queues);
      }
    }
  },

  ORDER("each publisher's order, with one consumer per queue and no requeues", Set.of()) {
    @Override
    void addClients(Workload workload) throws IOException {
      List<String> queues = workload.declareQueues("order");
      for (int node : workload.nodes()) {
        workload.publish(node, workload.ratePerNode() / 2, queues);
        workload.publish(node, workload.ratePerNode() / 2, queues);
        workload.consume(node, acking(List.of("order-" + node)).leavingAfter(8000));
      }
    }
  },

  MANY_QUEUES("20 queues that share shards, channels and connections between nodes", Set.of()) {
    /** The default of a server with four cores; the small nodes of a test lead one shard each. */
    @Override
    public Map<String, String> settings() {
      return Map.of(NodeSettings.LEADS, "2");
    }

    @Override
    void addClients(Workload workload) throws IOException {
      List<Integer> nodes = workload.nodes();
      List<String> queues = new ArrayList<>();
      List<List<String>> parts = new ArrayList<>();
      nodes.forEach(node -> parts.add(new ArrayList<>()));
      for (int i = 0; i < 20; i++) {
        String queue = workload.declareQueue("many-" + i, nodes.get(i % nodes.size()));
        queues.add(queue);
        // Not consumed at its leader only: deliveries pass the connections between nodes too.
        parts.get(i / 2 % nodes.size()).add(queue);
      }
      for (int i = 0; i < nodes.size(); i++) {
        workload.publish(nodes.get(i), workload.ratePerNode(), queues);
        workload.consume(nodes.get(i), acking(parts.get(i)));
        workload.consume(nodes.get(i), acking(parts.get(i)).rejecting(0.05, 0).leavingAfter(6000));
      }
    }
  },

  CATALOG(
      "queues are declared and deleted, bound and unbound; every node is asked for them",
      EnumSet.of(Kind.DECLARE_QUEUE, Kind.DELETE_QUEUE, Kind.BIND, Kind.UNBIND, Kind.LOOKUP)) {
    private static final String EXCHANGE = "catalog";

    @Override
    void addClients(Workload workload) throws IOException {
      workload.define(
          workload.nodes().get(0),
          channel ->
              channel.call(
                  channel.begin(Kind.DECLARE_EXCHANGE, EXCHANGE),
                  () -> channel.raw().exchangeDeclare(EXCHANGE, "direct", true)));
      List<String> queues = new ArrayList<>();
      List<Destination> destinations = new ArrayList<>();
      for (int i = 0; i < 6; i++) {
        int node = workload.nodes().get(i % workload.nodes().size());
        String queue = workload.declareQueue("routed-" + i, node);
        String key = "key-" + i;
        queues.add(queue);
        destinations.add(new Destination(EXCHANGE, key, ""));
        workload.administer(
            node,
            (administrator, channel, round) -> {
              channel.bind(queue, EXCHANGE, key);
              administrator.pause(300, 700);
              channel.unbind(queue, EXCHANGE, key);
              administrator.pause(50, 450);
            });
      }
      PublishPlan plan = PublishPlan.to(destinations, workload.ratePerNode() / 4);
      for (int node : workload.nodes()) {
        workload.publish(node, plan);
        workload.consume(node, acking(queues));
        workload.administer(
            node,
            (administrator, channel, round) -> {
              String queue = "seen-" + node + "-" + round;
              channel.declareQueue(queue);
              lookUpEverywhere(administrator, queue);
              channel.deleteQueue(queue);
              lookUpEverywhere(administrator, queue);
              administrator.pause(100, 400);
            });
      }
    }

    /** Over a channel for each node, since the answer that there is no queue closes the channel. */
    private static void lookUpEverywhere(Administrator administrator, String queue) {
      Client.Identity identity = administrator.identity();
      for (int node : identity.cluster().nodes()) {
        try (RecordedChannel channel = RecordedChannel.open(identity, node)) {
          channel.lookUpQueue(queue);
        } catch (IOException | TimeoutException | ShutdownSignalException e) {
          // the history has the answer, or that there was none
        }
      }
    }
  },

  LARGE("bodies of up to a megabyte, and a backlog that is paged out", Set.of()) {
    private static final List<Integer> SIZES =
        List.of(12, 200, 1_000, 1_000, 4_096, 4_096, 20_000, 60_000, 131_072, 1_000_000);

    /** Messages are paged out within a run, and not each large one causes a snapshot. */
    @Override
    public Map<String, String> settings() {
      return Map.of(NodeSettings.PAGE_OUT_BYTES, "8MiB", NodeSettings.SNAPSHOT_BYTES, "32MiB");
    }

    @Override
    void addClients(Workload workload) throws IOException {
      List<String> queues = workload.declareQueues("large");
      for (int node : workload.nodes()) {
        workload.publish(
            node, PublishPlan.toQueues(queues, 0.07 * workload.ratePerNode()).with(20, SIZES));
        workload.consume(
            node,
            ConsumePlan.of(List.of("large-" + node), 4, 1)
                .rejecting(0.05, 0)
                .leavingAfter(10_000)
                .handling(100));
      }
    }
  },

  SLOW_CONSUMERS("queues that grow, slow consumers, and gets at every node", EnumSet.of(Kind.GET)) {
    @Override
    void addClients(Workload workload) throws IOException {
      List<String> queues = workload.declareQueues("backlog");
      for (int node : workload.nodes()) {
        workload.publish(node, workload.ratePerNode(), queues);
        workload.consume(
            node,
            acking(queues, 20)
                .rejecting(0.02, 0)
                .leavingAfter(10_000)
                .handling(halfAsFast(workload.ratePerNode())));
        workload.get(node, Duration.ofMillis(25), queues);
      }
    }
  },

  TRANSACTIONS(
      "messages are taken from queues and their results put into others, in transactions",
      EnumSet.of(Kind.COMMIT, Kind.ROLLBACK)) {
    @Override
    void addClients(Workload workload) throws IOException {
      List<String> sources = workload.declareQueues("transactions");
      workload.declareQueues("results");
      for (int node : workload.nodes()) {
        String source = "transactions-" + node;
        String results = "results-" + workload.nodeAfter(node);
        workload.publish(node, workload.ratePerNode(), sources);
        workload.addUser(
            "transactor",
            node,
            identity -> new Transactor(identity, List.of(source), List.of(results)));
        workload.consume(node, acking(List.of(source, "results-" + node)));
      }
    }
  },

  ATOMIC("transactions with messages and acks in several shards", EnumSet.of(Kind.COMMIT)) {
    @Override
    void addClients(Workload workload) throws IOException {
      List<String> inputs = workload.declareQueues("inputs");
      List<String> outputs = workload.declareQueues("outputs");
      for (int node : workload.nodes()) {
        workload.publish(node, workload.ratePerNode() / 2, inputs);
        for (int i = 0; i < 3; i++) {
          workload.addUser(
              "transactor", node, identity -> new Transactor(identity, inputs, outputs));
        }
        workload.consume(node, acking(List.of("inputs-" + node, "outputs-" + node)));
      }
    }
  },

  AT_MOST_ONCE(
      "consumers and gets without acks, alone and beside some that ack",
      EnumSet.of(Kind.GET, Kind.CANCEL)) {
    @Override
    void addClients(Workload workload) throws IOException {
      List<Integer> nodes = workload.nodes();
      List<String> sent = workload.declareQueues("sent");
      List<String> fetched = List.of(workload.declareQueue("fetched", nodes.get(0)));
      List<String> shared = List.of(workload.declareQueue("shared", nodes.get(nodes.size() - 1)));
      List<String> consumed = new ArrayList<>(sent);
      consumed.addAll(shared);
      // A get takes one message only.
      double fetchedRate = Math.min(workload.ratePerNode() / 4, 50.0 / nodes.size());
      for (int node : nodes) {
        workload.publish(node, workload.ratePerNode() - fetchedRate, consumed);
        workload.publish(node, fetchedRate, fetched);
        workload.consume(node, acking(sent).with(Mode.NO_ACK).leavingAfter(6000));
        workload.consume(node, acking(shared).with(Mode.NO_ACK).leavingAfter(3000));
        workload.consume(node, acking(shared).rejecting(0.05, 0.01).leavingAfter(5000));
        workload.addConsumer(
            "getter", node, identity -> new Getter(identity, fetched, Duration.ofMillis(20), true));
      }
    }
  },

  EXACTLY_ONCE("numbered messages, which are published until they are confirmed", Set.of()) {
    @Override
    void addClients(Workload workload) throws IOException {
      List<String> queues = workload.declareQueues("once");
      for (int node : workload.nodes()) {
        workload.publish(
            node, PublishPlan.toQueues(queues, workload.ratePerNode()).numbered(Timer.NONE));
        workload.consume(node, acking(queues).rejecting(0.05, 0).leavingAfter(4000));
      }
    }
  },

  DEDUPLICATION("messages with keys, each published at three nodes at once", Set.of()) {
    @Override
    void addClients(Workload workload) throws IOException {
      Map<String, Object> window =
          Map.of("x-message-deduplication", true, "x-cache-size", 1_000_000);
      List<String> queues = new ArrayList<>();
      for (int node : workload.nodes()) {
        queues.add(workload.declareQueue("keyed-" + node, node, window));
      }
      workload.publishEverywhere(
          PublishPlan.toQueues(queues, workload.ratePerNode() / 2).numbered(Timer.NONE));
      for (int node : workload.nodes()) {
        workload.consume(node, acking(queues).rejecting(0.05, 0).leavingAfter(4000));
      }
    }
  },

  DELAYED("numbered messages with delays", Set.of()) {
    @Override
    void addClients(Workload workload) throws IOException {
      List<String> queues = workload.declareQueues("delayed");
      for (int node : workload.nodes()) {
        workload.publish(
            node, PublishPlan.toQueues(queues, workload.ratePerNode()).numbered(Timer.DELAY));
        workload.consume(node, acking(queues).rejecting(0.05, 0).leavingAfter(4000));
      }
    }
  },

  DEAD_LETTERS(
      "numbered messages that expire, are rejected, and get to a queue of a third shard",
      Set.of()) {
    @Override
    void addClients(Workload workload) throws IOException {
      workload.record(Event.phase(Event.DEAD_LETTER_HOPS).count(2));
      List<String> letters = workload.declareQueues("letters");
      for (int node : workload.nodes()) {
        int next = workload.nodeAfter(node);
        String last = "letters-" + workload.nodeAfter(next);
        String rejected = "rejected-" + next;
        String expiring = "expiring-" + node;
        workload.declareQueue(rejected, next, deadLettersTo(last));
        workload.declareQueue(expiring, node, deadLettersTo(rejected));
        workload.addConsumer("rejecter", node, identity -> new Rejecter(identity, rejected));
        workload.publish(
            node,
            PublishPlan.to(List.of(new Destination("", expiring, last)), workload.ratePerNode())
                .numbered(Timer.TIME_TO_LIVE));
        workload.consume(node, acking(letters).rejecting(0.05, 0).leavingAfter(4000));
      }
    }

    private static Map<String, Object> deadLettersTo(String queue) {
      return Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", queue);
    }
  },

  QOS2("messages of MQTT with QoS 2, between clients that change their nodes", Set.of()) {
    @Override
    void addClients(Workload workload) throws IOException {
      workload.record(Event.unrecorded("acked")); // the broker keeps packet ids in messages
      List<MqttPublisher.Topic> topics =
          workload.nodes().stream()
              .map(workload::subscribe)
              .map(one -> new MqttPublisher.Topic(one.identity().name(), one.queue()))
              .toList();
      List<String> queues = workload.declareQueues("beside");
      for (int node : workload.nodes()) {
        // clients of AMQP stay with a node that is cut off, so they show that it confirms nothing
        workload.publish(node, workload.ratePerNode() / 10, queues);
        workload.consume(node, acking(queues));
        workload.addUser(
            "publisher",
            node,
            identity -> new MqttPublisher(identity, workload.ratePerNode() / 10, topics));
      }
    }
  },

  WILLS("clients of MQTT that are lost, each with a will", Set.of()) {
    private static final int CLIENTS = 5;

    @Override
    void addClients(Workload workload) throws IOException {
      // Each will waits in a queue of the broker, until it is a dead letter or is withdrawn.
      workload.record(Event.unrecorded("dead_lettered", "queue_deleted"));
      List<String> queues = workload.declareQueues("wills");
      for (int node : workload.nodes()) {
        String queue = "wills-" + node;
        workload.define(node, channel -> channel.raw().queueBind(queue, "amq.topic", queue));
        for (int i = 0; i < CLIENTS; i++) {
          workload.addUser("client", node, identity -> new LostClient(identity, queue));
        }
        workload.consume(workload.nodeAfter(node), acking(queues));
      }
    }
  },

  SINGLE_ACTIVE(
      "queues with a single active consumer at a time, of consumers that come and go", Set.of()) {
    @Override
    void addClients(Workload workload) throws IOException {
      List<String> queues = new ArrayList<>();
      for (int node : workload.nodes()) {
        queues.add(
            workload.declareQueue("single-" + node, node, Map.of(Event.SINGLE_ACTIVE, true)));
      }
      for (int node : workload.nodes()) {
        workload.publish(node, workload.ratePerNode(), queues);
        workload.consume(node, acking(queues).leavingAfter(2000));
        workload.consume(
            node, acking(List.of("single-" + node)).leavingAfter(1000).withPriority(1));
      }
    }
  },

  GROUPS("queues with message groups, and consumers that come and go", Set.of()) {
    @Override
    void addClients(Workload workload) throws IOException {
      List<String> queues = new ArrayList<>();
      for (int node : workload.nodes()) {
        queues.add(
            workload.declareQueue("groups-" + node, node, Map.of(Event.MESSAGE_GROUPS, true)));
      }
      for (int node : workload.nodes()) {
        workload.publish(node, PublishPlan.toQueues(queues, workload.ratePerNode()).inGroups());
        workload.consume(node, acking(queues));
        workload.consume(node, acking(queues).rejecting(0.02, 0).leavingAfter(2000));
      }
    }
  },

  POLICIES(
      "queues whose length a policy limits, again and again",
      EnumSet.of(Kind.LIMIT, Kind.UNLIMIT)) {
    private static final int LENGTH = 50;

    @Override
    void addClients(Workload workload) throws IOException {
      workload.declareQueues("limited");
      for (int node : workload.nodes()) {
        String queue = "limited-" + node;
        int next = workload.nodeAfter(node);
        workload.publish(node, workload.ratePerNode(), List.of(queue));
        workload.consume(
            next, acking(List.of(queue), 10).handling(halfAsFast(workload.ratePerNode())));
        workload.administer(
            workload.nodeAfter(next),
            (administrator, channel, round) -> {
              administrator.limit(channel, queue, LENGTH);
              administrator.pause(4000, 8000);
              administrator.unlimit(channel, queue);
              administrator.pause(1000, 3000);
            });
      }
    }
  },

  LIFECYCLE(
      "queues are purged, deleted and declared again in use; exclusive consumers; mandatory",
      EnumSet.of(
          Kind.GET,
          Kind.PURGE,
          Kind.DECLARE_QUEUE,
          Kind.DELETE_QUEUE,
          Kind.RETURN,
          Kind.CANCELLED)) {
    private static final int TRICKLE_PER_SECOND = 10;

    private ConsumePlan contending(String queue) {
      return ConsumePlan.of(List.of(queue), 20, 0).with(Mode.EXCLUSIVE).leavingAfter(2000);
    }

    @Override
    void addClients(Workload workload) throws IOException {
      double rate = workload.ratePerNode() / 3;
      List<String> purged = workload.declareQueues("purged");
      List<String> contended = workload.declareQueues("contended");
      workload.declareQueues("deleted");
      workload.declareQueues("trickle");
      for (int node : workload.nodes()) {
        int next = workload.nodeAfter(node);
        int last = workload.nodeAfter(next);
        String purge = "purged-" + node;
        workload.publish(node, PublishPlan.toQueues(List.of(purge), rate).mandatory(0.5));
        workload.consume(
            node,
            acking(List.of(purge), 10)
                .rejecting(0.05, 0)
                .leavingAfter(4000)
                .handling(halfAsFast(rate)));
        workload.get(last, Duration.ofMillis(25), purged);
        workload.administer(
            next,
            (administrator, channel, round) -> {
              administrator.pause(750, 2250);
              channel.purgeQueue(purge);
            });

        String delete = "deleted-" + node;
        workload.publish(node, PublishPlan.toQueues(List.of(delete), rate).mandatory(1));
        ConsumePlan slow = acking(List.of(delete), 10).handling(halfAsFast(rate));
        workload.consume(next, slow);
        workload.consume(last, slow);
        workload.administer(
            next,
            (administrator, channel, round) -> {
              channel.declareQueue(delete);
              administrator.pause(1000, 3000);
              channel.deleteQueue(delete);
              administrator.pause(0, 600);
            });

        workload.publish(
            node, PublishPlan.toQueues(List.of("contended-" + node), rate).mandatory(0.5));
        for (String queue : contended) {
          workload.consume(node, contending(queue));
        }

        // The checker can judge only a message that was published after its consumer began. On a
        // slow machine no consumer gets through the backlog of a contended queue, so this has none.
        String trickle = "trickle-" + node;
        workload.publish(node, PublishPlan.toQueues(List.of(trickle), TRICKLE_PER_SECOND));
        workload.consume(node, contending(trickle));
        workload.consume(next, contending(trickle));
      }
    }
  },

  FANOUT(
      "bodies of up to 2 MiB for 30 queues, whose consumers are at another node and do not ack",
      Set.of()) {
    private static final String EXCHANGE = "fanout";
    private static final int QUEUES = 30;
    private static final List<Integer> SIZES =
        List.of(12, 12, 200, 200, 200, 200, 1_000, 1_000, 1_000, 4_096, 20_000, 2 << 20);

    /** With the small logs of other runs, each large message would cause a snapshot. */
    @Override
    public Map<String, String> settings() {
      return Map.of(NodeSettings.SNAPSHOT_BYTES, "32MiB");
    }

    @Override
    void addClients(Workload workload) throws IOException {
      int first = workload.nodes().get(0);
      int second = workload.nodeAfter(first);
      int third = workload.nodeAfter(second);
      List<String> queues = new ArrayList<>();
      for (int i = 0; i < QUEUES; i++) {
        queues.add(workload.declareQueue("copy-" + i, first));
      }
      workload.consume(second, acking(List.copyOf(queues)).with(Mode.NO_ACK));
      String acked = workload.declareQueue("acked", third);
      workload.consume(third, acking(List.of(acked), 4));
      queues.add(acked);
      workload.define(
          first,
          channel -> {
            channel.raw().exchangeDeclare(EXCHANGE, "fanout", true);
            for (String queue : queues) {
              channel.raw().queueBind(queue, EXCHANGE, "");
            }
          });
      List<Destination> all = List.of(Destination.fanout(EXCHANGE, queues));
      for (int node : workload.nodes()) {
        workload.publish(node, PublishPlan.to(all, workload.ratePerNode() / 200).with(4, SIZES));
      }
    }
  },

  STREAM(
      "streams, one with a limit; all protocols; readers that go on, back, or to the end",
      EnumSet.of(Kind.SUBSCRIBE, Kind.READ)) {
    @Override
    void addClients(Workload workload) throws IOException {
      StreamWorkloads.addStreamClients(workload);
    }
  },

  STREAM_PIPELINE(
      "named consumers take turns, and commit their offsets with results in queues and streams",
      EnumSet.of(Kind.READ, Kind.PROCESS, Kind.COMMIT, Kind.ROLLBACK)) {
    @Override
    void addClients(Workload workload) throws IOException {
      StreamWorkloads.addPipelineClients(workload);
    }
  },

  BRIDGE("shovels within the cluster, and through a second one that is killed too", Set.of()) {
    @Override
    void addClients(Workload workload) throws IOException {
      workload.addDetour();
    }
  },

  TENANTS("large and small tenants with caps, and jobs that outlast a failover", Set.of()) {
    private static final int LONG_JOB_MS = 2000;

    @Override
    void addClients(Workload workload) throws IOException {
      List<String> queues = new ArrayList<>();
      for (int node : workload.nodes()) {
        queues.add(workload.declareQueue("shared-" + node, node, caps(3, Event.MAX_UNACKED, 8)));
        queues.add(workload.declareQueue("serial-" + node, node, caps(1)));
        queues.add(
            workload.declareQueue("paced-" + node, node, caps(8, Event.TENANT_MAX_RATE, 10)));
      }
      ConsumePlan working = acking(queues).with(Mode.PARALLEL).handling(LONG_JOB_MS);
      for (int node : workload.nodes()) {
        workload.publish(node, PublishPlan.toQueues(queues, workload.ratePerNode()).inGroups());
        workload.consume(node, working);
        workload.consume(node, working.rejecting(0.05, 0).leavingAfter(4000));
      }
    }

    private static Map<String, Object> caps(int unacked, String further, int value) {
      Map<String, Object> arguments = caps(unacked);
      arguments.put(further, value);
      return arguments;
    }

    private static Map<String, Object> caps(int unacked) {
      return new TreeMap<>(
          Map.of(
              Event.TENANT_KEY,
              "header:" + PublishPlan.TENANT_HEADER,
              Event.TENANT_MAX_UNACKED,
              unacked,
              Event.TENANT_MAX_LENGTH,
              20));
    }
  };

  private final String description;
  private final Set<Kind> expected;

  /**
   * @param expected operations of which some have to succeed, beside those of every workload
   */
  Workloads(String description, Set<Kind> expected) {
    this.description = description;
    this.expected = expected;
  }

  /** As the command line has it. */
  public String text() {
    return name().toLowerCase(java.util.Locale.ROOT).replace('_', '-');
  }

  public String description() {
    return description;
  }

  /** Settings that it needs of every node. */
  public Map<String, String> settings() {
    return Map.of();
  }

  /** Whether its consumers requeue messages: then some quiet time has to show their counts. */
  public boolean requeues() {
    return expected.contains(Kind.REQUEUE);
  }

  abstract void addClients(Workload workload) throws IOException;

  /** Declares its queues on a cluster and makes its clients, which are not started yet. */
  public Workload prepare(Cluster cluster, HistoryWriter history, long seed, double ratePerSecond)
      throws IOException {
    Workload workload = new Workload(cluster, history, seed, ratePerSecond);
    workload.describe(text(), expected);
    addClients(workload);
    return workload;
  }

  /**
   * The workload with a name.
   *
   * @throws IllegalArgumentException if there is none
   */
  public static Workloads named(String name) {
    for (Workloads workload : values()) {
      if (workload.text().equals(name)) {
        return workload;
      }
    }
    throw new IllegalArgumentException(
        "no workload '%s'; expected one of %s"
            .formatted(name, List.of(values()).stream().map(Workloads::text).toList()));
  }

  /** How long a consumer has to take for each delivery to let its queue grow. */
  private static int halfAsFast(double ratePerSecond) {
    return (int) Math.max(1, 2000 / ratePerSecond);
  }
}
