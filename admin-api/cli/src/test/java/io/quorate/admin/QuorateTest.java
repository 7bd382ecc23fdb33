package io.quorate.admin;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCalls;
import io.quorate.admin.TestCluster.Result;
import io.quorate.admin.cli.Quorate;
import io.quorate.admin.v1.PolicyServiceGrpc;
import io.quorate.raftqueue.api.admin.DiskForecast;
import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueMove;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.cluster.Release;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

@Tag("commands")
class QuorateTest {

  private TestCluster cluster;

  @BeforeEach
  void start() throws IOException {
    cluster = new TestCluster();
    QueueRef orders = cluster.state.declare("/", "orders", 1);
    cluster.state.declare("/", "mail", 0);
    cluster.state.addVhost("shop");
    cluster.state.declare("shop", "orders.paid", 2);
    for (int i = 0; i < 12; i++) {
      cluster.state.publish(orders, "body");
    }
    cluster.state.store(1).get(orders, false).join();
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void clusterStatus() {
    Result result = cluster.quorate("cluster", "status");
    assertThat(result.err()).isEmpty();
    assertThat(result.code()).isZero();
    assertThat(result.out())
        .isEqualTo(
            """
            Health:  ok
            Shards:  3 of 3 available
            Queues:  3
            Spare:   1 more node may fail
            Source:  node 1, version VERSION

            NODE  ADDRESS         STATE  REPLICAS          LEADS
               1  127.0.0.1:6671  up     catalog, 0, 1, 2  0
               2  127.0.0.1:6672  up     catalog, 0, 1, 2  1
               3  127.0.0.1:6673  up     catalog, 0, 1, 2  catalog, 2
            """
                .replace("VERSION", Release.THIS.version()));
  }

  @Test
  void clusterStatusReportsLowResources() {
    cluster.state.isShortOf(2, "memory", "disk");
    assertThat(cluster.quorate("cluster", "status").out())
        .startsWith(
            """
            Health:  degraded
                     - node 2 is low on memory and disk: all publishers of the cluster are blocked
            Shards:  3 of 3 available
            """);
  }

  @Test
  void clusterStatusNamesTheVotersIfNotAllNodesVote() {
    cluster.state.setVoters(1, 3);
    assertThat(cluster.quorate("cluster", "status").out())
        .contains("Voters:  nodes 1, 3; the others follow the catalog without a vote\n");
  }

  @Test
  void clusterStatusSaysWhichQueuesMoveAndWhy() {
    QueueRef queue = cluster.state.declare("shop", "busy", 0);
    cluster.state.setBalance("queues are moving", new QueueMove(queue.id(), 1, 0, 2, false, "hot"));
    assertThat(cluster.quorate("cluster", "status").out())
        .contains(
            """
            Balance: queues are moving
            Moving:  queue 'busy' in 'shop' from shard 0 to 2: hot
            """);
  }

  @Test
  void clusterStatusSaysWhatFillsEachDisk() {
    QueueDefinition queue =
        new QueueDefinition(new QueueRef(9, 0), "/", "a\033", true, false, false, null, Map.of());
    cluster.state.disks =
        List.of(
            new DiskForecast(
                1,
                2048L,
                4L << 30,
                0,
                0,
                0,
                2 << 20,
                0,
                List.of(new DiskForecast.Queue(queue, 1536, 512))),
            new DiskForecast(2, 64L, 64 << 20, 0, 0, 0, 0, 1 << 20, List.of()),
            new DiskForecast(
                3,
                0L,
                0,
                1024,
                2048,
                1L << 40,
                0,
                0,
                List.of(new DiskForecast.Queue(queue, 1024, 0))));
    cluster.state.disks.forEach(disk -> cluster.state.report(disk.warning()));
    assertThat(cluster.quorate("cluster", "status").out())
        .startsWith(
            """
            Health:  ok
            Notice:  the disk of node 1 will be full in about 34 min at the present rate: 4.0 GiB left until the alarm, \
            and queues grow by 2.0 MiB/s; fastest growing: queue 'a\\u001b' in vhost '/' (1.5 KiB, +512 B/s)
            Notice:  the disk of node 2 will be full in about 64 s at the present rate: 64.0 MiB left until the alarm, \
            and something other than queues takes 1.0 MiB/s
            Notice:  the disk of node 3 is full, mostly with something other than queues: queues take 1.0 KiB, \
            the node's logs and snapshots 2.0 KiB, and other files 1.0 TiB; largest: queue 'a\\u001b' in vhost '/' (1.0 KiB)
            """);
  }

  @Test
  void clusterStatusNamesProblems() {
    cluster.state.report(Problem.notice(Problem.Kind.NODE_RELAYED, 2, null, "through node 3"));
    assertThat(cluster.quorate("cluster", "status").out())
        .startsWith("Health:  ok\nNotice:  through node 3\nShards:  3 of 3 available\n");

    cluster.state.report(Problem.failure(Problem.Kind.REPLICA_FAILED, 3, 0, "it has stopped"));
    Result result = cluster.quorate("cluster", "status");
    assertThat(result.code()).isZero();
    assertThat(result.out())
        .startsWith(
            """
            Health:  degraded
                     - it has stopped
            Notice:  through node 3
            Shards:  3 of 3 available
            Queues:  3
            Spare:   no node may fail
            """);
    assertThat(json(cluster.quorate("cluster", "status", "--output", "json")).get("named_problems"))
        .hasToString(
            "[{'kind':'replica_failed','node':3,'shard':0,'text':'it has stopped','failure':true,'severity':'critical'},"
                    .replace('\'', '"')
                + "{'kind':'node_relayed','node':2,'shard':null,'text':'through node 3','failure':false,'severity':'degraded'}]"
                    .replace('\'', '"'));
  }

  @Test
  void theLevelRisesWhenAllNodesSupportTheNextOne() {
    assertThat(cluster.quorate("cluster", "upgrade").out())
        .isEqualTo("the cluster stays at level 1: no node supports a higher one\n");
    Release next = new Release("9.1.0", 1, 2);
    cluster.state.runs(1, next);
    cluster.state.runs(2, next);
    cluster.state.runs(3, new Release("9.0.0", 1, 1));
    assertThat(cluster.quorate("cluster", "status").out())
        .contains(
            """
            Level:   1, can rise to 2 when all nodes support that
                     - node 3 runs release 9.0.0 (levels 1 to 1)
            """)
        .endsWith(
            """

            NODE  VERSION  LEVELS
               1  9.1.0    1 to 2
               2  9.1.0    1 to 2
               3  9.0.0    1 to 1
            """);
    assertThat(cluster.quorate("cluster", "upgrade"))
        .isEqualTo(
            new Result(
                1,
                "",
                "quorate: the cluster stays at level 1: node 3 runs release 9.0.0 (levels 1 to"
                    + " 1)\n"));

    cluster.state.runs(3, next);
    assertThat(cluster.quorate("cluster", "status").out())
        .contains("Level:   1, can rise to 2: quorate cluster upgrade\n");
    assertThat(cluster.quorate("cluster", "upgrade", "--plan").out())
        .isEqualTo("the cluster would rise from level 1 to 2 (only a plan)\n");
    assertThat(cluster.quorate("cluster", "upgrade").out())
        .isEqualTo("the cluster has level 2 now\n");
    assertThat(cluster.quorate("cluster", "status").out()).doesNotContain("Level:");
  }

  @Test
  void aChangeThatTheClustersOwnChangesOvertakeIsDecidedAgain() {
    cluster.state.overtakingChanges = 3;
    assertThat(cluster.quorate("node", "drain", "2", "--no-wait").out())
        .startsWith("node 2 is draining\n");
    assertThat(cluster.quorate("node", "list").out()).contains("up, draining");

    for (int node = 1; node <= 3; node++) {
      cluster.state.runs(node, new Release("9.1.0", 1, 2));
    }
    cluster.state.overtakingChanges = 3;
    assertThat(cluster.quorate("cluster", "upgrade").out())
        .isEqualTo("the cluster has level 2 now\n");

    cluster.state.overtakingChanges = Integer.MAX_VALUE;
    assertThat(cluster.quorate("node", "resume", "2").err()).contains("the membership has changed");
  }

  @Test
  void nodesAreDrainedResumedAndRemoved() {
    assertThat(cluster.quorate("node", "drain", "2", "--plan").out())
        .isEqualTo(
            """
            node 2 is draining (only a plan)
              when this is done, 1 more node may fail
            """);
    assertThat(cluster.quorate("node", "drain", "2", "--no-wait"))
        .isEqualTo(
            new Result(
                0,
                """
                node 2 is draining
                  when this is done, 1 more node may fail
                """,
                ""));
    assertThat(cluster.quorate("node", "drain", "2", "--no-wait").out())
        .isEqualTo("node 2 already is draining\n");
    assertThat(cluster.quorate("node", "list").out()).contains("up, draining");
    assertThat(cluster.quorate("node", "resume", "2").out()).startsWith("node 2 is active\n");
    assertThat(cluster.quorate("node", "remove", "3", "--no-wait").out())
        .isEqualTo("node 3 is leaving\n  when this is done, no node may fail\n");
    assertThat(cluster.quorate("cluster", "status").out())
        .contains("node 3 is leaving: its replicas are being moved");
    cluster.quorate("node", "remove", "2", "--no-wait");
    assertThat(cluster.quorate("node", "remove", "1"))
        .isEqualTo(
            new Result(
                1,
                "",
                "quorate: no other node is active: expected at least one that remains; 'quorate node resume' makes a drained node active again\n"));
    assertThat(cluster.quorate("node", "drain", "7").err())
        .isEqualTo("quorate: node 7 does not exist: expected one of [1, 2, 3]\n");
  }

  @Test
  void aRemovalWaitsForItsEndAndFailsIfItIsCancelled() throws Exception {
    CompletableFuture<Void> waits = new CompletableFuture<>();
    StringWriter err =
        new StringWriter() {
          @Override
          public void write(String text, int offset, int length) {
            super.write(text, offset, length);
            waits.complete(null);
          }
        };
    CompletableFuture<Integer> code =
        CompletableFuture.supplyAsync(
            () ->
                Quorate.run(
                    new String[] {"node", "remove", "3"},
                    new PrintWriter(new StringWriter()),
                    new PrintWriter(err),
                    Map.of(Quorate.ENVIRONMENT_VARIABLE, cluster.endpoints())));
    waits.get(60, TimeUnit.SECONDS);

    cluster.quorate("node", "resume", "3");

    assertThat(code.get(60, TimeUnit.SECONDS)).isEqualTo(1);
    assertThat(err.toString()).contains("still has replicas", "removal of node 3 was cancelled");
  }

  @Test
  void outputThatCannotBeWrittenFailsTheCommand() throws Exception {
    PrintWriter closed = new PrintWriter(new StringWriter());
    closed.close();
    StringWriter err = new StringWriter();

    int code = Quorate.run(new String[] {"cluster", "key"}, closed, new PrintWriter(err), Map.of());

    assertThat(code).isEqualTo(1);
    assertThat(err.toString()).contains("the output could not be written");
  }

  @Test
  void aRecoveryShowsEachGroupBeforeItIsAccepted() {
    assertThat(cluster.quorate("cluster", "recover").out())
        .startsWith(
            """
            Answered: 1, 4
            Silent:   2, 3

            SHARD    CONTINUES          MAY BE LOST
            catalog  from node 4        nothing that was confirmed
            0        from node 1        messages and acks that node 1 had not received; it last wrote at 1970-01-02T00:00:00Z
            1        empty              all its messages
            2        with its majority  nothing that was confirmed

            Nothing has changed.""")
        .endsWith("--accept-loss-of 2,3\n");
  }

  @Test
  void aReplacementNeedsLevel4() {
    assertThat(cluster.quorate("node", "replace", "2").err())
        .contains("needs feature level 4", "quorate cluster upgrade");
  }

  @Test
  void drainAndRemoveWaitOnRequest() {
    assertThat(cluster.quorate("node", "drain", "2", "--wait", "100ms"))
        .isEqualTo(
            new Result(
                1,
                "node 2 is draining\n  when this is done, 1 more node may fail\n",
                "quorate: node 2 still leads shard 1; the work goes on: see 'quorate cluster"
                    + " status'\n"));
    cluster.quorate("shard", "transfer-leader", "1", "3");
    assertThat(cluster.quorate("node", "drain", "2", "--wait", "5s").err())
        .isEqualTo("quorate: node 2 can be stopped now\n");
    cluster.state.stop(1);
    cluster.state.elect(0, 3);
    assertThat(cluster.quorateAt(3, "node", "drain", "2", "--wait", "100ms").err())
        .startsWith("quorate: node 2 must not stop, since no node may fail; ");
    assertThat(cluster.quorateAt(3, "node", "drain", "2", "--wait", "5s", "--plan").err())
        .isEqualTo("quorate: node 2 must not stop, since no node may fail\n");
    assertThat(cluster.quorateAt(3, "node", "remove", "2").err())
        .startsWith("quorate: node 2 must stay: no other node can take its place");
    assertThat(cluster.quorateAt(3, "node", "remove", "2", "--force", "--wait", "100ms").err())
        .startsWith("quorate: node 2 still has replicas; ");
  }

  @Test
  void shardList() {
    cluster.state.stop(2);
    assertThat(cluster.quorate("shard", "list").out())
        .isEqualTo(
            """
              SHARD  LEADER  TERM  COMMIT  REPLICAS
            catalog       3     1      10  1:10  2:down  3:10
                  0       1     1      10  1:10  2:down  3:10
                  1    none     1      22  1:22  2:down  3:22
                  2       3     1      10  1:10  2:down  3:10
            """);
  }

  @Test
  void transferLeader() {
    Result plan = cluster.quorate("shard", "transfer-leader", "0", "2", "--plan");
    assertThat(plan.out())
        .isEqualTo("node 2 now leads shard 0 (previously node 1) (only a plan)\n");
    Result moved = cluster.quorate("shard", "transfer-leader", "0", "2");
    assertThat(moved)
        .isEqualTo(new Result(0, "node 2 now leads shard 0 (previously node 1)\n", ""));
    Result again = cluster.quorate("shard", "transfer-leader", "0", "2");
    assertThat(again).isEqualTo(new Result(0, "node 2 already leads shard 0\n", ""));
    Result catalog = cluster.quorate("shard", "transfer-leader", "catalog", "1");
    assertThat(catalog.out()).isEqualTo("node 1 now leads the catalog group (previously node 3)\n");
  }

  @Test
  void quarantineNamesTheNodesToRestart() {
    assertThat(cluster.quorate("queue", "quarantine", "orders"))
        .isEqualTo(
            new Result(
                0, "to set queue orders aside, restart these nodes, one at a time: 1, 3\n", ""));
  }

  @Test
  void quarantineIsInTheAuditLog() throws Exception {
    CompletableFuture<String> line = new CompletableFuture<>();
    AppenderBase<ILoggingEvent> appender =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            if (event.getFormattedMessage().contains("\"event\":\"QuarantineQueue\"")) {
              line.complete(event.getFormattedMessage());
            }
          }
        };
    appender.start();
    Logger audit = (Logger) LoggerFactory.getLogger("audit");
    audit.setLevel(Level.INFO);
    audit.addAppender(appender);
    try {
      assertThat(cluster.quorate("queue", "quarantine", "orders").code()).isZero();
      assertThat(line.get(60, TimeUnit.SECONDS))
          .contains(
              "\"outcome\":\"done\"",
              "\"user\":\"guest\"",
              "\"peer\":\"127.0.0.1\"",
              "name: \\\"orders\\\"");
    } finally {
      audit.detachAppender(appender);
      audit.setLevel(null);
    }
  }

  @Test
  void refusalsHaveOneLineAndExitCode1() {
    assertThat(cluster.quorate("shard", "transfer-leader", "7", "2"))
        .isEqualTo(
            new Result(
                1,
                "",
                "quorate: shard 7 does not exist: expected one of 0, 1, 2, or the catalog"
                    + " group\n"));
    Result missing = cluster.quorate("queue", "show", "ord\u001b[2Jers");
    assertThat(missing.code()).isEqualTo(1);
    assertThat(missing.err()).startsWith("quorate: queue 'ord\\u001b[2Jers' does not exist");
    assertThat(missing.err().lines()).hasSize(1);
  }

  @Test
  void queueList() {
    assertThat(cluster.quorate("queue", "list").out())
        .isEqualTo(
            """
            VHOST  NAME         READY  UNACKED  CONSUMERS  BYTES  SHARD  LEADER  PROBLEM
            /      mail             0        0          0      0      0       1
            /      orders          11        1          0    852      1       2  no_consumer
            shop   orders.paid      0        0          0      0      2       3
            """);
    assertThat(cluster.quorate("queue", "list", "--match", "orders*", "--vhost", "shop").out())
        .contains("orders.paid")
        .doesNotContain("mail", "PROBLEM")
        .hasLineCount(2);
  }

  @Test
  void queueListWithALeaderDownShowsDashes() {
    cluster.state.stop(2);
    Result result = cluster.quorateAt(1, "queue", "list", "--match", "orders");
    assertThat(result.code()).isEqualTo(4);
    assertThat(result.out().lines().skip(1))
        .containsExactly(
            "/      orders      -        -          -      -      1    none  unavailable");
    assertThat(result.err())
        .isEqualTo(
            "quorate: queue 'orders' has no counts: shard 1 has no leader\n"
                + "quorate: the answer is incomplete, because there was no reply from shard 1\n");
    Result asJson = cluster.quorateAt(1, "queue", "list", "--output", "json");
    assertThat(asJson.code()).isEqualTo(4);
    assertThat(json(asJson).get("incomplete")).hasToString("[\"shard 1\"]");
    assertThat(cluster.quorateAt(1, "queue", "list", "--match", "mail").code()).isZero();
  }

  @Test
  void queueListNamesTheQueuesThatItsFilterCannotJudge() {
    cluster.state.stop(2);
    for (String output : new String[] {"table", "json"}) {
      Result result =
          cluster.quorateAt(1, "queue", "list", "--filter", "ready>0", "--output", output);
      assertThat(result.code()).isEqualTo(4);
      assertThat(result.err())
          .isEqualTo(
              "quorate: the filter could not judge queue 'orders': shard 1 has no leader\n"
                  + "quorate: the answer is incomplete, because there was no reply from shard 1\n");
      if (output.equals("json")) {
        assertThat(json(result).get("queues").toString()).doesNotContain("orders");
        assertThat(json(result).get("undecided_queues").toString()).contains("orders");
      } else {
        assertThat(result.out()).doesNotContain("orders");
      }
    }
    assertThat(cluster.quorateAt(1, "queue", "list", "--filter", "mail ready>0").err()).isEmpty();
  }

  @Test
  void queueListNamesASilentLeaderOnce() {
    cluster.state.declare("/", "returns", 1);
    cluster.state.freeze(2);
    Result result = cluster.quorateAt(1, "queue", "list");
    assertThat(result.code()).isEqualTo(4);
    assertThat(result.err())
        .isEqualTo(
            "quorate: queue 'orders' has no counts: its leader, node 2, did not reply in time;"
                + " the same holds for 1 more\n"
                + "quorate: the answer is incomplete, because there was no reply from shard 1\n");
  }

  @Test
  void queueListAsJsonHasAllPages() {
    for (int i = 0; i < 2500; i++) {
      cluster.state.declare("/", "many-" + i, i % 3);
    }
    JsonObject all = json(cluster.quorate("queue", "list", "--output", "json"));
    assertThat(all.getAsJsonArray("queues")).hasSize(2503);
    assertThat(all.get("truncated").getAsBoolean()).isFalse();

    Result some = cluster.quorate("queue", "list", "--output=json", "--limit", "1200");
    assertThat(json(some).getAsJsonArray("queues")).hasSize(1200);
    assertThat(json(some).get("truncated").getAsBoolean()).isTrue();
    assertThat(some.err()).contains("raise --limit");
  }

  /** The nodes of this cluster reply to no report. FlowsTest has those that do. */
  @Test
  void queueShow() {
    assertThat(cluster.quorate("queue", "show", "orders").out())
        .isEqualTo(
            """
            Queue:     orders
            Vhost:     /
            Kind:      replicated, durable
            Problem:   No consumer reads the queue. 11 messages wait.
            Ready:     11
            Unacked:   1
            Consumers: 0
            Bytes:     852
            Shard:     1
            Leader:    node 2

            NODE  ROLE      TERM  COMMIT  APPLIED
               1  follower     1      22       22
               2  leader       1      22       22
               3  follower     1      22       22
            Node 1 has not answered, so its clients are missing.
            Node 2 has not answered, so its clients are missing.
            Node 3 has not answered, so its clients are missing.
            """);
    Result other = cluster.quorate("queue", "show", "orders.paid", "--vhost", "shop");
    assertThat(other.out()).contains("orders.paid");
    assertThat(other.code()).isEqualTo(4);
    assertThat(other.err())
        .isEqualTo(
            "quorate: the answer is incomplete, because there was no reply from node 1, node 2, node 3\n");
  }

  @Test
  void aPolicyForExchangesCountsNoQueues() {
    assertThat(
            cluster
                .quorate(
                    "policy",
                    "set",
                    "other",
                    "^ev",
                    "alternate-exchange=rest",
                    "--apply-to",
                    "exchanges",
                    "--plan")
                .out())
        .isEqualTo(
            "policy other is set, and applies to nothing in virtual host '/' (only a plan)\n");
  }

  @Test
  void policies() {
    assertThat(
            cluster
                .quorate("policy", "set", "events", "^ev", "message-ttl=1000", "overflow=drop-head")
                .out())
        .isEqualTo("policy events is set, and applies to nothing in virtual host '/'\n");
    assertThat(cluster.quorate("policy", "list").out())
        .isEqualTo(
            """
            VHOST  NAME    KIND  PRIORITY  APPLIES TO  PATTERN  SETTINGS
            /      events  user         0  queues      ^ev      message-ttl=1000 overflow=drop-head
            """);
    cluster.quorate("policy", "delete", "events");
    assertThat(cluster.quorate("policy", "list").out()).doesNotContain("events");
    assertUsage("expected KEY=VALUE, got 'max-length'", "policy", "set", "a", "b", "max-length");
  }

  @Test
  void jsonHasEveryFieldAndNumbersAreNumbers() {
    cluster.state.freeze(3);
    JsonObject answer = json(cluster.quorateAt(1, "--output", "json", "queue", "show", "orders"));
    assertThat(answer.get("queue").toString())
        .isEqualTo(
            "{\"vhost\":\"/\",\"name\":\"orders\",\"id\":1,\"durable\":true,\"exclusive\":false,"
                + "\"auto_delete\":false,\"replicated\":true,\"shard\":1,\"leader\":2,"
                + "\"stats\":{\"ready\":11,\"unacked\":1,\"consumers\":0,\"bytes\":852,"
                + "\"expired\":0,\"over_length\":0,\"over_delivery_limit\":0,\"refused\":0,"
                + "\"dead_lettered\":0,\"delayed\":0,\"dead_letters\":0,\"received\":0,\"replaced\":0,"
                + "\"oldest_ms\":null,\"time_in_queue\":[]},"
                + "\"stats_error\":\"\",\"policy\":\"\",\"operator_policy\":\"\",\"problem\":"
                + "\"No consumer reads the queue. 11 messages wait.\",\"problem_severity\":\"warning\","
                + "\"problem_kinds\":[\"no_consumer\"],\"type\":\"classic\",\"stream\":null,"
                + "\"paused\":false,\"moving_to_shard\":null,\"settings_without_effect\":[],\"settings\":[],"
                + "\"previous_arguments\":null}");
    assertThat(answer.getAsJsonArray("replicas").get(1).toString())
        .isEqualTo(
            "{\"node\":2,\"reachable\":true,\"role\":\"leader\",\"term\":1,\"commit_index\":22,"
                + "\"applied_index\":22}");
    assertThat(answer.getAsJsonArray("replicas").get(2).toString())
        .isEqualTo(
            "{\"node\":3,\"reachable\":false,\"role\":\"unspecified\",\"term\":null,"
                + "\"commit_index\":null,\"applied_index\":null}");
    assertThat(json(cluster.quorate("cluster", "status", "--output", "json")).get("health"))
        .hasToString("\"degraded\"");
  }

  @Test
  void usesTheNextNodeWhenOneIsDown() {
    cluster.servers.get(0).close();
    Result result = cluster.quorate("cluster", "status");
    assertThat(result.code()).isZero();
    assertThat(result.out()).contains("Source:  node 2");
  }

  @Test
  void usesTheNextNodeWhenOneAcceptsAndNeverReplies() throws IOException {
    try (ServerSocket mute = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      Result result =
          TestCluster.run(
              Map.of(),
              "--timeout=12s", // a quarter of it for each endpoint
              "--endpoint=127.0.0.1:" + mute.getLocalPort() + "," + cluster.endpoints(),
              "queue",
              "list");
      assertThat(result.err()).isEmpty();
      assertThat(result.code()).isZero();
    }
  }

  @Test
  void aRepeatedChangeOfAPolicySaysThatItsReportCanLackMessages() throws IOException {
    assertThat(notesAfterAnAttemptThatEnds(Status.UNAVAILABLE)).contains("change was sent again");
  }

  @Test
  void anAttemptThatCannotHaveTakenEffectIsNotMentioned() throws IOException {
    assertThat(notesAfterAnAttemptThatEnds(Status.RESOURCE_EXHAUSTED)).isEmpty();
    try (ServerSocket mute = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      assertThat(notesAfterAnAttemptAt(mute.getLocalPort())).isEmpty();
    }
  }

  private String notesAfterAnAttemptThatEnds(Status status) throws IOException {
    ServerServiceDefinition service =
        ServerServiceDefinition.builder(PolicyServiceGrpc.SERVICE_NAME)
            .addMethod(
                PolicyServiceGrpc.getDeletePolicyMethod(),
                ServerCalls.asyncUnaryCall((request, reply) -> reply.onError(status.asException())))
            .build();
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .addService(service)
            .build()
            .start();
    try {
      return notesAfterAnAttemptAt(server.getPort());
    } finally {
      server.shutdownNow();
    }
  }

  private String notesAfterAnAttemptAt(int port) {
    String endpoints = "--endpoint=127.0.0.1:" + port + "," + cluster.endpoints();
    Result result =
        TestCluster.run(Map.of(), "--timeout=12s", endpoints, "policy", "delete", "none");
    assertThat(result.code()).isZero();
    return result.err();
  }

  @Test
  void unreachableIsExitCode3AndNamesEveryEndpoint() {
    String endpoints = cluster.endpoints();
    cluster.close();
    Result result =
        TestCluster.run(Map.of(Quorate.ENVIRONMENT_VARIABLE, endpoints), "cluster", "status");
    assertThat(result.code()).isEqualTo(3);
    assertThat(result.out()).isEmpty();
    assertThat(result.err()).startsWith("quorate: no node replied: ").hasLineCount(1);
    for (String endpoint : endpoints.split(",")) {
      assertThat(result.err()).contains(endpoint);
    }
    assertThat(result.err()).containsIgnoringCase("connection refused");
  }

  @Test
  void invalidUsageHasExitCode2AndTheExpectedValues() {
    assertUsage(
        "missing command: expected cluster, node, shard, queue, stream, trash, exchange, binding");
    assertUsage("missing command", "queue");
    assertUsage("'lst'", "queue", "lst");
    assertUsage("Missing required parameters: 'SHARD', 'NODE'", "shard", "transfer-leader");
    assertUsage(
        "invalid shard 'x': expected a number or 'catalog'", "shard", "transfer-leader", "x", "1");
    assertUsage("'yaml'", "cluster", "status", "--output", "yaml");
    assertUsage("invalid time 'soon'", "cluster", "status", "--timeout", "soon");
    assertUsage(
        "invalid endpoint 'localhost': expected host:port",
        "--endpoint=localhost",
        "shard",
        "list");
    assertUsage("invalid --limit: expected 1 to 1000000, got 0", "queue", "list", "--limit", "0");
    Result environment =
        TestCluster.run(Map.of(Quorate.ENVIRONMENT_VARIABLE, "x:99999"), "shard", "list");
    assertThat(environment.code()).isEqualTo(2);
    assertThat(environment.err()).startsWith("quorate: QUORATE_ADMIN: invalid endpoint 'x:99999'");
  }

  private void assertUsage(String text, String... args) {
    Result result = cluster.quorate(args);
    assertThat(result.code()).as(String.join(" ", args)).isEqualTo(2);
    assertThat(result.out()).isEmpty();
    assertThat(result.err()).startsWith("quorate: ").contains(text).contains("--help");
    assertThat(result.err().lines()).hasSize(1);
  }

  @Test
  void helpAndVersion() {
    Result help = TestCluster.run(Map.of(), "--help");
    assertThat(help.code()).isZero();
    assertThat(help.out()).contains("Examples:", "Exit codes:", "QUORATE_ADMIN", "--endpoint");
    assertThat(TestCluster.run(Map.of(), "--user", "queue", "--help").out()).isEqualTo(help.out());
    Result nested = TestCluster.run(Map.of(), "shard", "transfer-leader", "--help");
    assertThat(nested.code()).isZero();
    assertThat(nested.out()).contains("quorate shard transfer-leader catalog 3", "--timeout");
    Result version = TestCluster.run(Map.of(), "--version");
    assertThat(version.out()).isEqualTo("quorate " + Release.THIS.version() + "\n");
  }

  /**
   * As a user starts it: a process of its own, whose streams hold nothing but what is documented.
   */
  @Test
  void asAProcess() throws Exception {
    ProcessBuilder builder =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-cp",
            System.getProperty("java.class.path"),
            Quorate.class.getName(),
            "shard",
            "transfer-leader",
            "0",
            "3");
    builder.environment().put(Quorate.ENVIRONMENT_VARIABLE, cluster.endpoints());
    builder.environment().remove("JAVA_TOOL_OPTIONS");
    Process process = builder.start();
    String out = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    String err = new String(process.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(out).isEqualTo("node 3 now leads shard 0 (previously node 1)\n");
    // Newer JDKs warn about Netty's native access and Unsafe; the launcher has the flags for them.
    assertThat(err.lines().filter(line -> !line.startsWith("WARNING: "))).isEmpty();
    assertThat(process.waitFor()).isZero();
  }

  private static JsonObject json(Result result) {
    return JsonParser.parseString(result.out()).getAsJsonObject();
  }
}
