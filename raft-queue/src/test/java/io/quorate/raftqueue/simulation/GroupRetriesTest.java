package io.quorate.raftqueue.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Generates scripts for a queue with message groups and pauses between retries, and compares each
 * delivery with a list. So it finds a message that overtakes, and also one that waits for nothing.
 */
class GroupRetriesTest {
  private static final int SEEDS = 150;
  private static final int STEPS = 150;
  private static final int DELIVERY_LIMIT = 3;
  private static final int MAX_LENGTH = 8;
  private static final List<String> CONSUMERS = List.of("c1", "c2");

  @Test
  void aGroupWaitsExactlyAsLongAsItsRetry() {
    int heldBack = 0;
    for (int seed = 0; seed < SEEDS; seed++) {
      heldBack += new Run(seed).run();
    }
    assertThat(heldBack).as("deliveries that a retry has prevented").isGreaterThan(5 * SEEDS);
  }

  private static final class Job {
    final long position;
    final int group;
    long expiresAtMs = Long.MAX_VALUE;
    long requeuedAtMs;
    long readyAtMs;
    int requeues;
    @Nullable String consumer;

    Job(long position, int group) {
      this.position = position;
      this.group = group;
    }

    String name() {
      return "job" + position;
    }
  }

  private static final class Run {
    private final ShardScript script = new ShardScript();
    private final List<String> commands = new ArrayList<>();
    private final List<Job> jobs = new ArrayList<>();
    private final Random random;
    private final int seed;
    private long nowMs = 1_000;
    private long pauseMs;
    private long published;
    private int heldBack;

    Run(int seed) {
      this.seed = seed;
      this.random = new Random(seed);
    }

    int run() {
      perform("nodes n1 n2;list-queues;time " + nowMs);
      setPause(1_000);
      perform("consume n1 c1 credit=0;consume n2 c2 credit=0");
      for (int i = 0; i < STEPS; i++) {
        step();
        // The turn that follows stands in for the timers, which a script has to name.
        perform("redeclare n1;grant c1 0");
        applyLimits();
      }
      return heldBack;
    }

    private void step() {
      int choice = random.nextInt(40);
      if (choice < 9) {
        publish();
      } else if (choice < 22) {
        take(CONSUMERS.get(random.nextInt(CONSUMERS.size())));
      } else if (choice < 32) {
        answer(choice < 29);
      } else if (choice < 35) {
        nowMs += 100 * random.nextInt(8);
        perform("time " + nowMs);
      } else if (choice < 37) {
        withdraw();
      } else if (choice == 37) {
        setPause(List.of(0, 300, 1_000, 60_000).get(random.nextInt(4)));
      } else if (choice == 38) {
        perform("lead;connect n1 n2;handover-timeout;reconnect-grace;slow-handover-timeout");
      } else if (random.nextBoolean()) {
        perform("purge n1");
        jobs.removeIf(job -> job.consumer == null);
      }
    }

    private void publish() {
      if (jobs.size() < MAX_LENGTH) {
        Job job = new Job(++published, random.nextInt(4));
        boolean expires = random.nextInt(4) == 0;
        job.expiresAtMs = expires ? nowMs + 750 : Long.MAX_VALUE;
        perform("publish n1 " + job.name() + " group=" + job.group + (expires ? " ttl=750" : ""));
        jobs.add(job);
      }
    }

    private void take(String consumer) {
      List<Job> candidates = candidates(consumer);
      List<String> received =
          perform("grant " + consumer + " 1;drain " + consumer).stream()
              .filter(event -> event.contains(" receives "))
              .map(event -> event.replace(", redelivered", ""))
              .toList();

      Job next =
          candidates.stream()
              .filter(job -> received.contains(consumer + " receives " + job.name()))
              .findFirst()
              .orElse(candidates.isEmpty() ? null : candidates.get(0));
      assertThat(received)
          .as(() -> "seed " + seed + ":\n" + String.join("\n", commands))
          .isEqualTo(next == null ? List.of() : List.of(consumer + " receives " + next.name()));
      if (next != null) {
        next.consumer = consumer;
      }
    }

    /** The first job of each group that may go on. Their turns are the subject of other tests. */
    private List<Job> candidates(String consumer) {
      Map<Integer, Job> firsts = new LinkedHashMap<>();
      Set<Integer> paused = new HashSet<>();
      for (Job job : jobs) {
        if (job.consumer != null) {
          continue;
        }
        if (job.readyAtMs > nowMs) {
          paused.add(job.group);
        } else if (job.group != 0 && paused.contains(job.group)) {
          heldBack++;
        } else if (job.group == 0 || !hasOtherConsumer(job.group, consumer)) {
          firsts.putIfAbsent(job.group, job);
        }
      }
      return List.copyOf(firsts.values());
    }

    private boolean hasOtherConsumer(int group, String consumer) {
      return jobs.stream()
          .anyMatch(
              job -> job.group == group && job.consumer != null && !consumer.equals(job.consumer));
    }

    private void answer(boolean isRequeue) {
      Job job = pick(jobs.stream().filter(one -> one.consumer != null).toList());
      if (job == null) {
        return;
      }
      perform((isRequeue ? "requeue " : "ack ") + job.consumer + " " + job.name());
      job.consumer = null;
      job.requeues++;
      job.requeuedAtMs = nowMs;
      job.readyAtMs = nowMs + pauseMs * job.requeues;
      if (!isRequeue || job.requeues > DELIVERY_LIMIT) {
        jobs.remove(job);
      }
    }

    /** An operator removes a message, or begins to move it to another shard and fails. */
    private void withdraw() {
      Job job = pick(jobs.stream().filter(one -> one.consumer == null).toList());
      if (job != null && random.nextBoolean()) {
        perform("withdraw n1 " + job.position);
        jobs.remove(job);
      } else if (job != null) {
        perform("withdraw n1 " + job.position + " held;end-hold n1");
      }
    }

    private void setPause(long millis) {
      pauseMs = millis;
      perform(
          "arguments x-message-groups true x-delivery-limit %d x-delayed-retry-type %s x-delayed-retry-min %d"
              .formatted(DELIVERY_LIMIT, millis == 0 ? "disabled" : "all", millis));
      for (Job job : jobs) {
        job.readyAtMs = Math.min(job.readyAtMs, job.requeuedAtMs + millis * job.requeues);
      }
    }

    private void applyLimits() {
      jobs.removeIf(job -> job.consumer == null && job.expiresAtMs <= nowMs);
    }

    private @Nullable Job pick(List<Job> some) {
      return some.isEmpty() ? null : some.get(random.nextInt(some.size()));
    }

    private List<String> perform(String lines) {
      List<String> events = new ArrayList<>();
      for (String line : lines.split(";", -1)) {
        commands.add(line);
        events.addAll(script.perform(line));
      }
      return events;
    }
  }
}
