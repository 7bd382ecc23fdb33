package io.quorate.raftqueue.cluster.balance;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.cluster.balance.QueuePlanner.Plan;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.IntToDoubleFunction;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The planner in a simulated cluster, whose reports are as short as real ones, and noisy. */
class QueuePlannerTest {

  private static final int SEEDS = Integer.getInteger("quorate.planner.seeds", 2);
  private static final int REPORTED = 64;

  /** The cost that takes all of a node. */
  private static final double CAPACITY = 10_000;

  /** Unless a test sets a threshold, every node counts as near its capacity. */
  private QueuePlanner planner = new QueuePlanner(0);

  private final Map<Long, Integer> clientNodes = new HashMap<>();
  private final List<Move> moves = new ArrayList<>();
  private final Map<Long, Set<Integer>> leftShards = new HashMap<>();
  private final Map<Long, Set<Integer>> leftNodes = new HashMap<>();
  private Random random = new Random(1);
  private int nodes;
  private int shardsPerNode = 1;
  private String remark = "";

  /** By queue, the highest first. */
  private double[] costs = {};

  private int[] shards = {};

  /** The reports without noise; null after a change. */
  private List<ShardLoad> exact;

  static IntStream seeds() {
    return IntStream.rangeClosed(1, SEEDS);
  }

  static IntStream oddSeeds() {
    return seeds().filter(seed -> seed % 2 == 1);
  }

  private void declare(int queues, IntToDoubleFunction cost, IntUnaryOperator shard) {
    costs = new double[queues];
    shards = new int[queues];
    Arrays.setAll(costs, cost);
    Arrays.setAll(shards, shard);
    exact = null;
  }

  private void join() {
    nodes++;
    exact = null;
  }

  private List<ShardLoad> measure() {
    int count = nodes * shardsPerNode;
    double[] sums = new double[count];
    int[] queues = new int[count];
    int[] idle = new int[count];
    List<Map<Long, Double>> movable = new ArrayList<>();
    for (int shard = 0; shard < count; shard++) {
      movable.add(new HashMap<>());
    }
    for (int queue = 0; queue < costs.length; queue++) {
      int shard = shards[queue];
      sums[shard] += costs[queue];
      if ((costs[queue] > 0 ? queues[shard] : idle[shard]++) < REPORTED) {
        movable.get(shard).put((long) queue, costs[queue]);
      }
      queues[shard]++;
    }
    List<ShardLoad> loads = new ArrayList<>();
    for (int shard = 0; shard < count; shard++) {
      int first = shard - shard % shardsPerNode;
      double usage =
          Math.min(1, Arrays.stream(sums, first, first + shardsPerNode).sum() / CAPACITY);
      loads.add(
          new ShardLoad(
              shard,
              shard / shardsPerNode,
              sums[shard],
              queues[shard],
              movable.get(shard),
              Map.copyOf(clientNodes),
              usage));
    }
    return loads;
  }

  private List<ShardLoad> exact() {
    if (exact == null) {
      exact = measure();
    }
    return exact;
  }

  /** Each listed queue is off by up to 20 %, and the rest of the shard by up to 5 %. */
  private ShardLoad withNoise(ShardLoad shard) {
    Map<Long, Double> movable = new HashMap<>(shard.movable());
    movable.replaceAll((id, cost) -> cost * (0.8 + 0.4 * random.nextDouble()));
    double rest = (shard.cost() - sum(shard.movable())) * (0.95 + 0.1 * random.nextDouble());
    double cost = rest + sum(movable);
    double usage = shard.usage() * (shard.cost() == 0 ? 1 : cost / shard.cost());
    return new ShardLoad(
        shard.shard(), shard.node(), cost, shard.queues(), movable, shard.clientNodes(), usage);
  }

  private static double sum(Map<Long, Double> queues) {
    double sum = 0;
    for (double cost : queues.values()) {
      sum += cost;
    }
    return sum;
  }

  /** Returns how many queues have moved. */
  private int run(int intervals) {
    int before = moves.size();
    for (int i = 0; i < intervals; i++) {
      Plan plan = planner.next(exact().stream().map(this::withNoise).toList());
      if (plan != null) {
        plan.moves().forEach(this::carryOut);
        remark = plan.remark();
      }
    }
    return moves.size() - before;
  }

  private void carryOut(Move move) {
    Set<Integer> oldShards = leftShards.computeIfAbsent(move.queueId(), id -> new HashSet<>());
    Set<Integer> oldNodes = leftNodes.computeIfAbsent(move.queueId(), id -> new HashSet<>());
    assertThat(shards[(int) move.queueId()]).isEqualTo(move.fromShard());
    oldShards.add(move.fromShard());
    if (move.fromNode() != move.toNode()) {
      oldNodes.add(move.fromNode());
    }
    assertThat(oldShards).as("%s goes back", move).doesNotContain(move.toShard());
    assertThat(oldNodes).as("%s goes back", move).doesNotContain(move.toNode());
    shards[(int) move.queueId()] = move.toShard();
    moves.add(move);
    exact = null;
  }

  /** The cost of each node, as a multiple of the mean. */
  private double[] shares() {
    double mean = Arrays.stream(costs).sum() / nodes;
    double[] shares = new double[nodes];
    exact().forEach(shard -> shares[shard.node()] += shard.cost() / mean);
    return shares;
  }

  private double busiest() {
    return Arrays.stream(shares()).max().orElseThrow();
  }

  private void startThreeNodes(int seed) {
    planner = new QueuePlanner(0.75);
    random = new Random(seed);
    nodes = 3;
    shardsPerNode = 1 + seed % 2;
  }

  private void connect(IntUnaryOperator node) {
    for (int queue = 0; queue < costs.length; queue++) {
      clientNodes.put((long) queue, node.applyAsInt(queue));
    }
    exact = null;
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void queuesGoToTheirClientsOnceAndStay(int seed) {
    startThreeNodes(seed);
    declare(60, queue -> 2 + random.nextInt(20), queue -> random.nextInt(3 * shardsPerNode));
    connect(queue -> random.nextInt(4) / 3);

    assertThat(run(QueuePlanner.INTERVALS - 1)).isZero();
    assertThat(run(1)).isPositive();
    clientNodes.forEach(
        (id, node) -> assertThat(shards[id.intValue()] / shardsPerNode).isEqualTo(node));
    assertThat(run(2 * MoveHistory.NO_RETURN)).isZero();
    assertThat(remark).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void clientsThatWanderDoNotDragTheirQueuesBackAndForth(int seed) {
    startThreeNodes(seed);
    declare(10, queue -> 20, queue -> 0);
    for (int turn = 0; turn < 50; turn++) {
      int node = turn % 3;
      connect(queue -> node);
      assertThat(run(1 + random.nextInt(QueuePlanner.INTERVALS - 1))).isZero();
    }
    for (int turn = 0; turn < 50; turn++) {
      connect(queue -> random.nextInt(3));
      run(10); // fails if a queue goes back
    }
    assertThat(moves).hasSizeBetween(10, 20);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aNodeNearItsCapacityGivesWhatItMustAndDoesNotTakeItBack(int seed) {
    startThreeNodes(seed);
    declare(40, queue -> 0.7 * CAPACITY / 40, queue -> queue % shardsPerNode);
    connect(queue -> 0);
    assertThat(run(20)).isZero();

    declare(40, queue -> 0.95 * CAPACITY / 40, queue -> queue % shardsPerNode);
    run(30);
    assertThat(exact()).allMatch(shard -> shard.usage() > 0 && shard.usage() < 0.75);
    assertThat(exact().get(0).usage()).isGreaterThan(0.5);
    assertThat(run(2 * MoveHistory.NO_RETURN)).isZero();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void clientsDrawNoMoreQueuesThanTheirNodeCanCarry(int seed) {
    startThreeNodes(seed);
    declare(60, queue -> CAPACITY / 60, queue -> queue % (3 * shardsPerNode));
    connect(queue -> 0);
    run(2 * MoveHistory.NO_RETURN);

    assertThat(exact().get(0).usage()).isBetween(0.45, 0.7);
    assertThat(moves).allMatch(move -> move.toNode() == 0 || move.toNode() == move.fromNode());
  }

  @Test
  void idleQueuesStayUnlessTheyAreVeryMany() {
    startThreeNodes(2);
    declare(600, queue -> queue < 5 ? 0.5 : 0, queue -> 0);
    connect(queue -> 1);
    assertThat(run(20)).isZero();

    declare(QueuePlanner.MANY_QUEUES + 100, queue -> 0, queue -> 0);
    assertThat(run(20)).isEqualTo(100);
  }

  /** Zipf's law, half of the queues idle, and three times as many on a third of the nodes. */
  @ParameterizedTest
  @MethodSource("oddSeeds")
  @Tag("cluster")
  void thirtyNodesShareAMillionQueues(int seed) {
    random = new Random(seed);
    nodes = 27;
    shardsPerNode = 4;
    double exponent = 0.7 + 0.1 * seed;
    declare(
        1_000_000,
        queue -> queue < 500_000 ? 100_000 / Math.pow(queue + 5.0, exponent) : 0,
        queue -> random.nextInt(costs[queue] > 0 && random.nextInt(5) < 2 ? 36 : 108));
    double before = busiest();
    run(60);
    double settled = busiest();
    for (int i = 0; i < 3; i++) {
      join();
    }
    run(240);

    System.out.printf(
        "seed %d: busiest %.2f, then %.2f, with 30 nodes %.2f; lightest %.2f; %d moves, %d for load%n",
        seed,
        before,
        settled,
        busiest(),
        Arrays.stream(shares()).min().orElseThrow(),
        moves.size(),
        moves.stream().filter(move -> move.reason().contains("load")).count());
    assertThat(before).isGreaterThan(1.7);
    assertThat(busiest()).isLessThanOrEqualTo(1.3);
    assertThat(Arrays.stream(shares())).allMatch(share -> share > 0.6);
  }

  @Test
  @Tag("cluster")
  void comesToRestForLongerThanItRemembersAMove() {
    for (int seed = 0; seed <= SEEDS; seed++) {
      QueuePlannerTest cluster = new QueuePlannerTest();
      cluster.random = new Random(seed);
      cluster.nodes = 2 + 2 * seed;
      cluster.shardsPerNode = 1 + seed % 3;
      cluster.declare(200, queue -> 50_000 / (queue + 20.0), queue -> cluster.random.nextInt(2));
      cluster.run(200);
      int settling = cluster.moves.size();
      int later = cluster.run(2 * MoveHistory.NO_RETURN);

      assertThat(cluster.busiest()).as("seed %d", seed).isLessThanOrEqualTo(1.3);
      assertThat(later).as("seed %d, after %d moves", seed, settling).isLessThan(10);
    }
  }

  @Test
  void aJoiningNodeTakesItsShareOfIdleQueuesSlowly() {
    nodes = 3;
    declare(600, queue -> 0, queue -> queue % 3);
    assertThat(run(10)).isZero();
    join();

    assertThat(run(QueuePlanner.INTERVALS - 1)).isZero();
    assertThat(run(1)).isEqualTo(Move.MAX_IN_PLAN);
    assertThat(moves.get(0).reason()).isEqualTo("node 0 has 133 % of the mean number of queues");
    run(30);
    assertThat(exact()).allSatisfy(shard -> assertThat(shard.queues()).isBetween(125, 165));
    assertThat(moves).allMatch(move -> move.toNode() == 3);
  }

  @Test
  void aJoiningNodeTakesItsShareWhileTheLoadOfAllRisesAndFalls() {
    nodes = 4;
    declare(24, queue -> 100, queue -> queue % 3);
    for (int i = 0; i < 30; i++) {
      Arrays.fill(costs, 100.0 * (1 + i % 3));
      exact = null;
      run(1);
    }
    assertThat(exact()).allSatisfy(shard -> assertThat(shard.queues()).isBetween(5, 7));
  }

  @Test
  void aQueueThatAloneMakesItsShardHotStaysAndItsNeighboursGo() {
    nodes = 3;
    declare(4, queue -> queue == 0 ? 10_000 : 300, queue -> 0);
    run(100);

    assertThat(shards[0]).isZero();
    assertThat(moves).hasSize(3);
    assertThat(remark).matches("node 0 has 2\\d\\d % of the mean load, and no move .*");
  }

  @Test
  void twoBusyQueuesOfANodeGetTwoOfItsThreads() {
    nodes = 1;
    shardsPerNode = 4;
    declare(2, queue -> 20_000, queue -> 0);
    assertThat(run(100)).isEqualTo(1);
  }

  @Test
  void neitherABurstNorASmallDifferenceMovesAQueue() {
    nodes = 3;
    for (int burst = 0; burst < 20; burst++) {
      declare(30, queue -> queue < 10 ? 1_000 : 100, queue -> queue / 10);
      run(QueuePlanner.INTERVALS - 1);
      declare(30, queue -> queue < 10 ? 115 : 100, queue -> queue / 10);
      run(5);
    }
    declare(6, queue -> 1, queue -> 0);
    planner.forgetMeasurements();
    run(20);
    assertThat(moves).isEmpty();
  }
}
