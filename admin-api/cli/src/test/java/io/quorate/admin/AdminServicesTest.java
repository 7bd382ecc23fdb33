package io.quorate.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.quorate.admin.grpc.AdminServer;
import io.quorate.admin.service.AdminSettings;
import io.quorate.admin.v1.ClusterServiceGrpc;
import io.quorate.admin.v1.ExchangeServiceGrpc;
import io.quorate.admin.v1.GetQueueRequest;
import io.quorate.admin.v1.GetQueueResponse;
import io.quorate.admin.v1.GetStatusRequest;
import io.quorate.admin.v1.GetStatusResponse;
import io.quorate.admin.v1.Health;
import io.quorate.admin.v1.ListExchangesRequest;
import io.quorate.admin.v1.ListQueuesRequest;
import io.quorate.admin.v1.ListQueuesResponse;
import io.quorate.admin.v1.ListShardsRequest;
import io.quorate.admin.v1.MessageSelector;
import io.quorate.admin.v1.MessageServiceGrpc;
import io.quorate.admin.v1.Queue;
import io.quorate.admin.v1.QueueServiceGrpc;
import io.quorate.admin.v1.RepairAction;
import io.quorate.admin.v1.RepairMessagesRequest;
import io.quorate.admin.v1.Replica;
import io.quorate.admin.v1.Role;
import io.quorate.admin.v1.Shard;
import io.quorate.admin.v1.ShardServiceGrpc;
import io.quorate.admin.v1.TransferLeaderRequest;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.settings.SettingValues;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("admin")
@Timeout(60)
class AdminServicesTest {

  private TestCluster cluster;
  private ManagedChannel channel;

  @BeforeEach
  void start() throws IOException {
    cluster = new TestCluster();
    channel = channel(cluster.servers.get(0).port());
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    cluster.close();
  }

  private static ManagedChannel channel(int port) {
    return NettyChannelBuilder.forAddress("127.0.0.1", port)
        .usePlaintext()
        .intercept(Credentials.of("guest", "guest"))
        .build();
  }

  private QueueServiceGrpc.QueueServiceBlockingStub queues() {
    return QueueServiceGrpc.newBlockingStub(channel).withDeadlineAfter(10, TimeUnit.SECONDS);
  }

  private ShardServiceGrpc.ShardServiceBlockingStub shards() {
    return ShardServiceGrpc.newBlockingStub(channel).withDeadlineAfter(10, TimeUnit.SECONDS);
  }

  private GetStatusResponse status() {
    return ClusterServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(10, TimeUnit.SECONDS)
        .getStatus(GetStatusRequest.getDefaultInstance());
  }

  private static void assertStatus(ThrowingCallable call, Status.Code code, String... texts) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            StatusRuntimeException.class,
            e -> {
              assertThat(e.getStatus().getCode()).isEqualTo(code);
              assertThat(e.getStatus().getDescription()).contains(texts);
              assertThat(e.getTrailers().get(AnsweringNode.KEY)).isEqualTo("1");
            });
  }

  @Test
  void showsTheStatisticsOfAQueue() {
    QueueRef orders = cluster.state.declare("/", "orders", 1);
    for (int i = 0; i < 3; i++) {
      cluster.state.publish(orders, "body " + i);
    }
    cluster.state.store(2).get(orders, false).join();

    GetQueueResponse answer = queues().getQueue(request("", "orders"));

    assertThat(answer.getQueue().getStats().getReady()).isEqualTo(2);
    assertThat(answer.getQueue().getStats().getUnacked()).isEqualTo(1);
    assertThat(answer.getQueue().getStats().getBytes()).isEqualTo(3 * (64 + 3 + 6));
    assertThat(answer.getQueue().getVhost()).isEqualTo("/");
    assertThat(answer.getQueue().getReplicated()).isTrue();
    assertThat(answer.getQueue().getShard()).isEqualTo(1);
    assertThat(answer.getQueue().getLeader()).isEqualTo(2);
    assertThat(answer.getReplicasList()).extracting(Replica::getNode).containsExactly(1, 2, 3);
    assertThat(answer.getReplicasList())
        .extracting(Replica::getRole)
        .containsExactly(Role.ROLE_FOLLOWER, Role.ROLE_LEADER, Role.ROLE_FOLLOWER);
    assertThat(answer.getReplicasList())
        .extracting(Replica::getAppliedIndex)
        .containsExactly(13L, 13L, 13L);
  }

  @Test
  void everyNodeGivesTheSameAnswer() {
    QueueRef orders = cluster.state.declare("/", "orders", 1);
    cluster.state.publish(orders, "body");
    List<GetQueueResponse> answers = new ArrayList<>();
    for (AdminServer server : cluster.servers) {
      ManagedChannel one = channel(server.port());
      answers.add(QueueServiceGrpc.newBlockingStub(one).getQueue(request("/", "orders")));
      one.shutdownNow();
    }
    assertThat(answers).hasSize(3).containsOnly(answers.get(0));
  }

  @Test
  void showsAnUnreplicatedQueue() {
    cluster.state.declare("/", "amq.gen-1", QueueRef.localShard(3));

    GetQueueResponse answer = queues().getQueue(request("/", "amq.gen-1"));

    assertThat(answer.getQueue().getReplicated()).isFalse();
    assertThat(answer.getQueue().hasShard()).isFalse();
    assertThat(answer.getQueue().getLeader()).isEqualTo(3);
    assertThat(answer.getQueue().hasStats()).isTrue();
    assertThat(answer.getReplicasList()).isEmpty();
  }

  @Test
  void refusesAllBesideASelectorWhileAnOlderNodeWouldObeyIt() {
    RepairMessagesRequest request =
        RepairMessagesRequest.newBuilder()
            .setQueue("orders")
            .setAction(RepairAction.REPAIR_ACTION_DELETE)
            .setAll(true)
            .setSelector(MessageSelector.newBuilder().setSource("mail"))
            .build();
    assertStatus(
        () -> MessageServiceGrpc.newBlockingStub(channel).repairMessages(request),
        Status.Code.INVALID_ARGUMENT,
        "expected a selector without 'all'");
  }

  @Test
  void reportsTheMissingQueueOrVhost() {
    assertStatus(
        () -> queues().getQueue(request("/", "ordres")),
        Status.Code.NOT_FOUND,
        "queue 'ordres' does not exist in virtual host '/'");
    assertStatus(
        () -> queues().getQueue(request("shop", "orders")),
        Status.Code.NOT_FOUND,
        "virtual host 'shop' does not exist: expected one of '/'");
    assertStatus(
        () -> queues().listQueues(ListQueuesRequest.newBuilder().setVhost("shop").build()),
        Status.Code.NOT_FOUND,
        "virtual host 'shop' does not exist");
    assertStatus(
        () ->
            ExchangeServiceGrpc.newBlockingStub(channel)
                .listExchanges(ListExchangesRequest.newBuilder().setVhost("shop").build()),
        Status.Code.NOT_FOUND,
        "virtual host 'shop' does not exist: expected one of '/'");
    assertStatus(
        () -> queues().getQueue(request("/", "")), Status.Code.INVALID_ARGUMENT, "missing name");
  }

  @Test
  void aMissingQueueMayBeInAnotherVhost() {
    cluster.state.addVhost("shop");
    cluster.state.declare("shop", "orders", 0);
    assertStatus(
        () -> queues().getQueue(request("/", "orders")),
        Status.Code.NOT_FOUND,
        "queue 'orders' does not exist in virtual host '/', but in 'shop': add --vhost shop");
  }

  @Test
  void doesNotReportAMissingQueueWithoutTheCatalogGroup() {
    cluster.state.stop(3);
    assertStatus(
        () -> queues().getQueue(request("/", "orders")),
        Status.Code.UNAVAILABLE,
        "the catalog group has no leader");
  }

  @Test
  void pagesListEveryQueueOnce() {
    cluster.state.addVhost("a");
    IntStream.range(0, 150).forEach(i -> cluster.state.declare("/", "q" + i, i % 3));
    IntStream.range(0, 60).forEach(i -> cluster.state.declare("a", "q" + i, i % 3));

    List<Queue> seen = new ArrayList<>();
    List<Integer> sizes = new ArrayList<>();
    String token = "";
    do {
      ListQueuesResponse page =
          queues().listQueues(ListQueuesRequest.newBuilder().setPageToken(token).build());
      seen.addAll(page.getQueuesList());
      sizes.add(page.getQueuesCount());
      token = page.getNextPageToken();
    } while (!token.isEmpty());

    assertThat(sizes).containsExactly(100, 100, 10);
    assertThat(seen).extracting(Queue::getId).doesNotHaveDuplicates().hasSize(210);
    assertThat(seen).extracting(queue -> queue.getVhost() + " " + queue.getName()).isSorted();
    assertThat(seen).allMatch(Queue::hasStats);
  }

  @Test
  void filtersByVhostAndName() {
    cluster.state.addVhost("a");
    for (String name : List.of("orders.paid", "orders.new", "order", "mail")) {
      cluster.state.declare("/", name, 0);
      cluster.state.declare("a", name, 0);
    }
    ListQueuesResponse answer =
        queues()
            .listQueues(
                ListQueuesRequest.newBuilder().setVhost("a").setNamePattern("orders.*").build());
    assertThat(answer.getQueuesList())
        .extracting(queue -> queue.getVhost() + ":" + queue.getName())
        .containsExactly("a:orders.new", "a:orders.paid");
    assertThat(answer.getNextPageToken()).isEmpty();
  }

  @Test
  void refusesInvalidPages() {
    assertStatus(
        () -> queues().listQueues(ListQueuesRequest.newBuilder().setPageSize(-1).build()),
        Status.Code.INVALID_ARGUMENT,
        "invalid page_size: expected 1 to 1000, or 0 for the default of 100, got -1");
    for (String token : List.of("%%%", "AAAA", "AgAAAAA")) {
      assertStatus(
          () -> queues().listQueues(ListQueuesRequest.newBuilder().setPageToken(token).build()),
          Status.Code.INVALID_ARGUMENT,
          "invalid page_token");
    }
    assertStatus(
        () -> queues().listQueues(ListQueuesRequest.newBuilder().setNamePattern("a\\").build()),
        Status.Code.INVALID_ARGUMENT,
        "name_pattern ends with a backslash");
    assertStatus(
        () ->
            queues()
                .listQueues(ListQueuesRequest.newBuilder().setNamePattern("a".repeat(513)).build()),
        Status.Code.INVALID_ARGUMENT,
        "at most 512");
  }

  /** For the tests that wait until the server gives up on a leader. */
  private void useImpatientServer() throws IOException {
    AdminServer server =
        cluster.start(
            TestCluster.ANY_PORT.with(AdminSettings.STATS_TIMEOUT, Duration.ofMillis(700)), 1);
    cluster.servers.add(server);
    channel.shutdownNow();
    channel = channel(server.port());
  }

  @Test
  void onlyTheQueuesOfAFrozenLeaderHaveNoStatistics() throws IOException {
    useImpatientServer();
    IntStream.range(0, 90).forEach(i -> cluster.state.declare("/", "q" + i, i % 3));
    cluster.state.freeze(2);
    ListQueuesResponse answer = queues().listQueues(ListQueuesRequest.getDefaultInstance());
    assertThat(answer.getQueuesList()).hasSize(90);
    for (Queue queue : answer.getQueuesList()) {
      assertThat(queue.hasStats()).isEqualTo(queue.getShard() != 1);
      assertThat(queue.getStatsError())
          .isEqualTo(queue.getShard() == 1 ? "its leader, node 2, did not reply in time" : "");
    }
    assertThat(cluster.state.statsAsked())
        .as("the silent shard is asked a few times")
        .isLessThan(90);
  }

  @Test
  void showsTheQueueOfAFrozenLeaderWithoutStatistics() throws IOException {
    useImpatientServer();
    cluster.state.declare("/", "orders", 1);
    cluster.state.freeze(2);
    GetQueueResponse answer = queues().getQueue(request("/", "orders"));
    assertThat(answer.getQueue().hasStats()).isFalse();
    assertThat(answer.getReplicas(1).getReachable()).isFalse();
    assertThat(answer.getReplicas(1).hasAppliedIndex()).isFalse();
  }

  @Test
  void listsTheCatalogGroupFirst() {
    List<Shard> answer =
        shards().listShards(ListShardsRequest.getDefaultInstance()).getShardsList();
    assertThat(answer).extracting(Shard::getId).containsExactly(-1, 0, 1, 2);
    assertThat(answer).extracting(Shard::getLeader).containsExactly(3, 1, 2, 3);
    assertThat(answer).allMatch(shard -> shard.getReplicasCount() == 3);
  }

  @Test
  void transfersLeadership() {
    var answer = shards().transferLeader(transfer(0, 3));
    assertThat(answer.getChanged()).isTrue();
    assertThat(answer.getPreviousLeader()).isEqualTo(1);
    assertThat(shards().listShards(ListShardsRequest.getDefaultInstance()).getShards(1).getLeader())
        .isEqualTo(3);

    assertThat(shards().transferLeader(transfer(0, 3)).getChanged()).isFalse();
    assertThat(shards().transferLeader(transfer(-1, 1)).getPreviousLeader()).isEqualTo(3);
  }

  @Test
  void refusesInvalidTransfers() {
    assertStatus(
        () -> shards().transferLeader(transfer(9, 1)),
        Status.Code.NOT_FOUND,
        "shard 9 does not exist: expected one of 0, 1, 2, or the catalog group");
    assertStatus(
        () -> shards().transferLeader(transfer(0, 7)),
        Status.Code.INVALID_ARGUMENT,
        "node 7 has no replica of shard 0: expected one of the nodes 1, 2, 3");
    assertStatus(
        () -> shards().transferLeader(TransferLeaderRequest.newBuilder().setNode(1).build()),
        Status.Code.INVALID_ARGUMENT,
        "missing shard");
    assertStatus(
        () -> shards().transferLeader(TransferLeaderRequest.newBuilder().setShard(0).build()),
        Status.Code.INVALID_ARGUMENT,
        "missing node");
    cluster.state.stop(2);
    assertStatus(
        () -> shards().transferLeader(transfer(0, 2)),
        Status.Code.FAILED_PRECONDITION,
        "node 2 is unreachable",
        "expected one of the nodes 1, 3");
    assertStatus(
        () -> shards().transferLeader(transfer(1, 3)),
        Status.Code.UNAVAILABLE,
        "shard 1 has no leader");
  }

  @Test
  void reportsTheHealthOfTheCluster() {
    cluster.state.declare("/", "orders", 0);
    GetStatusResponse healthy = status();
    assertThat(healthy.getHealth()).isEqualTo(Health.HEALTH_OK);
    assertThat(healthy.getProblemsList()).isEmpty();
    assertThat(healthy.getQueues()).isEqualTo(1);
    assertThat(healthy.getVersion()).isEqualTo(Release.THIS.version()).doesNotContain("$");
    assertThat(healthy.getNodes(2).getLeadsList()).containsExactly(-1, 2);

    cluster.state.stop(2);
    GetStatusResponse waiting = status();
    assertThat(waiting.getHealth()).isEqualTo(Health.HEALTH_UNAVAILABLE);
    assertThat(waiting.getShardsAvailable()).isEqualTo(2);
    assertThat(waiting.getProblemsList())
        .containsExactly(
            "shard 1 has no leader: its replica on node 2 is unreachable",
            "node 2 does not reply to node 1");

    cluster.state.elect(1, 1);
    GetStatusResponse degraded = status();
    assertThat(degraded.getHealth()).isEqualTo(Health.HEALTH_DEGRADED);
    assertThat(degraded.getShardsAvailable()).isEqualTo(3);
    assertThat(degraded.getProblemsList())
        .containsExactly("node 2 does not reply to node 1: clients of the other nodes continue");
  }

  @Test
  void limitsConcurrentCalls() throws Exception {
    SettingValues narrow =
        TestCluster.ANY_PORT
            .with(AdminSettings.MAX_CALLS, 1)
            // No timeout may end the call that takes the only place.
            .with(AdminSettings.STATS_TIMEOUT, Duration.ofSeconds(60))
            .with(AdminSettings.REQUEST_TIMEOUT, Duration.ofSeconds(60));
    cluster.state.declare("/", "orders", 1);
    cluster.state.freeze(2);
    try (AdminServer server = cluster.start(narrow, 1)) {
      ManagedChannel first = channel(server.port());
      ManagedChannel second = channel(server.port());
      var held = QueueServiceGrpc.newFutureStub(first).getQueue(request("/", "orders"));
      while (cluster.state.statsAsked() == 0) {
        Thread.onSpinWait();
      }
      assertStatus(
          () -> QueueServiceGrpc.newBlockingStub(second).getQueue(request("/", "orders")),
          Status.Code.RESOURCE_EXHAUSTED,
          "too many concurrent admin calls: expected at most 1");
      // The cancelled call must no longer count.
      held.cancel(true);
      GetQueueRequest nameless = request("/", "");
      Status.Code code = Status.Code.RESOURCE_EXHAUSTED;
      long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(10);
      while (code == Status.Code.RESOURCE_EXHAUSTED && System.nanoTime() < end) {
        try {
          QueueServiceGrpc.newBlockingStub(second).getQueue(nameless);
        } catch (StatusRuntimeException e) {
          code = e.getStatus().getCode();
        }
      }
      assertThat(code).isEqualTo(Status.Code.INVALID_ARGUMENT);
      first.shutdownNow();
      second.shutdownNow();
    }
  }

  @Test
  void shortensErrorsThatNameSomethingLong() {
    assertThatThrownBy(() -> queues().getQueue(request("/", "\u20ac".repeat(100_000))))
        .isInstanceOfSatisfying(
            StatusRuntimeException.class,
            e -> assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.NOT_FOUND));
  }

  @Test
  void refusesOversizedRequests() {
    assertThatThrownBy(() -> queues().getQueue(request("/", "x".repeat(1_100_000))))
        .isInstanceOfSatisfying(
            StatusRuntimeException.class,
            e -> assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED));
    assertThat(status().getHealth()).isEqualTo(Health.HEALTH_OK);
  }

  @Test
  void reportsThePortInUse() {
    int taken = cluster.servers.get(0).port();
    assertThatThrownBy(
            () -> cluster.start(SettingValues.DEFAULTS.with(AdminSettings.PORT, taken), 1))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("127.0.0.1:" + taken)
        .hasMessageContaining("in use");
  }

  private static GetQueueRequest request(String vhost, String name) {
    return GetQueueRequest.newBuilder().setVhost(vhost).setName(name).build();
  }

  private static TransferLeaderRequest transfer(int shard, int node) {
    return TransferLeaderRequest.newBuilder().setShard(shard).setNode(node).build();
  }
}
