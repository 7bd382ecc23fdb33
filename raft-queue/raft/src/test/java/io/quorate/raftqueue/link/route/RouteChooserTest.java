package io.quorate.raftqueue.link.route;

import static io.quorate.raftqueue.link.route.RouteChooser.DIRECT;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** The routes of node 1 in a model of the network, with seeded phases of the pings. */
class RouteChooserTest {

  private static final int SEEDS = Integer.getInteger("quorate.simulation.seeds", 10);
  private static final int DIRECT_AFTER_MS = 30_000;
  private static final int PING_MS = 400;
  private static final int STEP_MS = 10;

  private static final class Network {
    final RouteChooser routes = new RouteChooser(DIRECT_AFTER_MS);
    final Random random;
    final int size;

    /** Pairs whose packets are dropped, the lower number first. */
    final Set<List<Integer>> cuts = new HashSet<>();

    /** Pairs whose connections open and then carry nothing. */
    final Set<List<Integer>> muted = new HashSet<>();

    /** Nodes whose kernel alone answers. */
    final Set<Integer> frozen = new HashSet<>();

    /** Nodes that report nothing, as release 0.1.0. */
    final Set<Integer> old = new HashSet<>();

    private final Map<List<Integer>, Integer> phases = new HashMap<>();
    private final Map<List<Integer>, Long> heard = new HashMap<>();
    private final Set<Integer> answered = new HashSet<>();
    long now;
    int changes;
    int knocks;

    Network(int size, long seed) {
      this.size = size;
      random = new Random(seed);
      now =
          random.nextInt(1_000_000) * (long) RouteChooser.TICK_MS - 100_000_000; // also below zero
      for (int node = 2; node <= size; node++) {
        routes.add(node, now);
      }
      run(2_000 + STEP_MS * random.nextInt(40));
    }

    static List<Integer> pair(int a, int b) {
      return List.of(Math.min(a, b), Math.max(a, b));
    }

    void cut(int a, int b) {
      cuts.add(pair(a, b));
    }

    boolean carries(int a, int b) {
      return !cuts.contains(pair(a, b))
          && !muted.contains(pair(a, b))
          && !frozen.contains(a)
          && !frozen.contains(b);
    }

    boolean reaches(int node) {
      int relay = routes.relay(node);
      return relay == DIRECT ? carries(1, node) : carries(1, relay) && carries(relay, node);
    }

    private boolean pings(int from, int to) {
      int phase = phases.computeIfAbsent(List.of(from, to), any -> STEP_MS * random.nextInt(40));
      return from != to && Math.floorMod(now, PING_MS) == phase;
    }

    void run(int ms) {
      for (long end = now + ms; now < end; now += STEP_MS) {
        for (int node = 2; node <= size; node++) {
          for (int other = 2; other <= size; other++) {
            if (pings(node, other) && carries(node, other)) {
              heard.put(List.of(node, other), now);
            }
          }
          if (pings(1, node)) {
            ping(node);
          }
        }
        if (Math.floorMod(now, RouteChooser.TICK_MS) == 0 && !frozen.contains(1)) {
          tick();
        }
      }
    }

    private void ping(int node) {
      if (routes.relay(node) != DIRECT && carries(1, node)) {
        routes.probeHeard(node, now);
      }
      if (reaches(node)) {
        Map<Integer, Integer> silent = new HashMap<>();
        heard.forEach(
            (link, at) -> {
              if (link.get(0) == node && now - at < 2_500 && !old.contains(node)) {
                silent.put(link.get(1), (int) (now - at));
              }
            });
        routes.heard(node, now);
        routes.reported(node, now, silent);
      }
    }

    private void tick() {
      answered.forEach(node -> routes.knockAnswered(node, now));
      answered.clear();
      Map<Integer, Integer> before = new HashMap<>();
      for (int node = 2; node <= size; node++) {
        before.put(node, routes.relay(node));
      }
      for (int node : routes.decide(now)) {
        knocks++;
        if (!cuts.contains(pair(1, node))) {
          answered.add(node);
        }
      }
      before.forEach((node, relay) -> changes += routes.relay(node) == relay ? 0 : 1);
    }
  }

  private static void forSeeds(int size, Consumer<Network> test) {
    for (int seed = 0; seed < SEEDS; seed++) {
      try {
        test.accept(new Network(size, seed));
      } catch (AssertionError e) {
        throw new AssertionError("seed " + seed, e);
      }
    }
  }

  @Test
  void aCutIsBridgedSoonAndTheDirectRouteReturnsLate() {
    forSeeds(
        3,
        network -> {
          assertThat(network.knocks).isZero();
          network.cut(1, 2);
          network.run(1_700);
          assertThat(network.routes.relay(2)).isEqualTo(3);
          network.run(40_000);
          network.cuts.clear();
          network.run(DIRECT_AFTER_MS - 500);
          assertThat(network.routes.relay(2)).isEqualTo(3);
          network.run(2_000);
          assertThat(network.routes.relay(2)).isEqualTo(DIRECT);
          assertThat(network.changes).isEqualTo(2);
        });
  }

  @Test
  void aCutThatComesAndGoesCostsOneChange() {
    forSeeds(
        3,
        network -> {
          for (int i = 0; i < 5; i++) {
            network.cut(1, 2);
            network.run(2_000);
            network.cuts.clear();
            network.run(10_000);
          }
          assertThat(network.changes).isEqualTo(1);
        });
  }

  @Test
  void nodesThatPauseOrDisappearChangeNoRoute() {
    forSeeds(
        3,
        network -> {
          for (int i = 0; i < 10; i++) {
            switch (network.random.nextInt(3)) {
              case 0 -> network.frozen.add(1 + network.random.nextInt(3));
              case 1 -> network.muted.add(List.of(1, 2)); // one thread of node 2 is blocked
              default -> network.cuts.addAll(List.of(List.of(1, 2), List.of(2, 3)));
            }
            network.run(STEP_MS * network.random.nextInt(600));
            network.frozen.clear();
            network.muted.clear();
            network.cuts.clear();
            network.run(2_000);
          }
          assertThat(network.changes).isZero();
        });
  }

  @Test
  void aNodeThatReturnsJustAfterAKnockChangesNoRoute() {
    forSeeds(
        3,
        network -> {
          for (int outageMs = 600; outageMs < 2_500; outageMs += STEP_MS) {
            network.cut(1, 2);
            network.cut(2, 3);
            network.run(outageMs);
            network.cuts.clear();
            network.run(2_000);
          }
          assertThat(network.changes).isZero();
        });
  }

  @Test
  void aPathThatOpensConnectionsAndCarriesNothingIsGivenUp() {
    forSeeds(
        3,
        network -> {
          network.muted.add(List.of(1, 2));
          network.run(RouteChooser.MUTE_MS + 1_500);
          assertThat(network.routes.relay(2)).isEqualTo(3);
        });
  }

  @Test
  void aNodeThatReportsNothingIsNoRelay() {
    Network network = new Network(3, 1);
    network.old.add(3);
    network.run(1_000);
    network.cut(1, 2);
    network.run(60_000);
    assertThat(network.changes).isZero();
  }

  @Test
  void theDirectRouteReturnsEarlyWhenTheRelayFails() {
    forSeeds(
        3,
        network -> {
          network.cut(1, 2);
          network.run(5_000);
          network.cuts.clear();
          network.frozen.add(3);
          network.run(2_000);
          assertThat(network.routes.relay(2)).isEqualTo(DIRECT);
        });
  }

  @Test
  void aRemovedNodeRelaysNoMore() {
    Network network = new Network(3, 1);
    network.cut(1, 2);
    network.run(5_000);
    network.routes.remove(3);
    assertThat(network.routes.relay(2)).isEqualTo(DIRECT);
    assertThat(network.routes.decide(network.now)).isEmpty();
  }

  @Test
  void afterAnyCutsEachNodeWithinTwoStepsIsReachedAndTheRoutesRest() {
    forSeeds(
        5,
        network -> {
          for (int round = 0; round < 4; round++) {
            network.cuts.clear();
            for (int i = network.random.nextInt(7); i > 0; i--) {
              network.cut(1 + network.random.nextInt(5), 1 + network.random.nextInt(5));
            }
            network.run(4_000); // a relay may first have to get its own direct route back
            for (int node = 2; node <= 5; node++) {
              boolean isPossible = network.carries(1, node);
              for (int relay = 2; relay <= 5; relay++) {
                isPossible |= network.carries(1, relay) && network.carries(relay, node);
              }
              assertThat(network.reaches(node))
                  .as("node %d with the cuts %s", node, network.cuts)
                  .isEqualTo(isPossible);
            }
            int changes = network.changes;
            network.run(5_000);
            assertThat(network.changes).isEqualTo(changes);
          }
        });
  }
}
