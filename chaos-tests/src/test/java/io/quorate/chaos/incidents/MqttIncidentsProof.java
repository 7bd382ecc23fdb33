package io.quorate.chaos.incidents;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.cluster.Await;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Incidents of MQTT brokers. */
class MqttIncidentsProof {

  @Test
  void abandonedSessions() throws Exception {
    Replay.run(
        "abandoned-sessions",
        replay -> {
          int sessions = 20_000;
          int messages = 100;
          Traffic bystander = Traffic.bystander(replay, 2);
          AtomicInteger ids = new AtomicInteger();
          Replay.inParallel(
              200,
              worker -> {
                for (int id; (id = ids.getAndIncrement()) < sessions; ) {
                  try (Device device = Device.persistent(replay, id % 3 + 1, "d" + id, n -> {})) {
                    device.subscribe("news", 1);
                  }
                }
              });
          replay.say("%d sessions wait", sessions);
          Set<Integer> live = ConcurrentHashMap.newKeySet();
          try (Device subscriber = Device.clean(replay, 3, "live", live::add);
              Device publisher = Device.clean(replay, 1, "publisher", n -> {})) {
            subscriber.subscribe("news", 1);
            for (int number = 0; number < messages; number++) {
              publisher.publish("news", number, 1_000, 1, false);
            }
            replay.await("the live subscriber has all", () -> live.size() == messages);
          }
          replay.restart(1);
          for (int id = 0; id < sessions; id += sessions / 10) {
            Set<Integer> missed = ConcurrentHashMap.newKeySet();
            try (Device unused = Device.persistent(replay, 1, "d" + id, missed::add)) {
              Await.until("d" + id + " has all", Replay.PATIENCE, () -> missed.size() == messages);
            }
          }
          bystander.finishUndisturbed();
        });
  }

  @Test
  void retainedCopiedPerSubscriber() throws Exception {
    Replay.run(
        "retained-copied-per-subscriber",
        replay -> {
          int topics = 100_000;
          int bodyBytes = 5_000;
          AtomicInteger numbers = new AtomicInteger();
          Replay.inParallel(
              50,
              worker -> {
                try (Device device = Device.clean(replay, 1, "p" + worker, n -> {})) {
                  for (int number; (number = numbers.getAndIncrement()) < topics; ) {
                    device.publish("state/" + number, number, bodyBytes, 1, true);
                  }
                }
              });
          readRetained(replay, topics);
          long first = replay.usage.peakMemoryMib();
          readRetained(replay, topics);
          replay.expectAtMost(
              "MiB of memory in the second round", replay.usage.peakMemoryMib(), first * 11 / 10);
        });
  }

  private static void readRetained(Replay replay, int topics) throws Exception {
    Replay.inParallel(
        5,
        reader -> {
          Set<Integer> read = ConcurrentHashMap.newKeySet();
          try (Device device = Device.clean(replay, 1, "r" + reader, read::add)) {
            device.subscribe("#", 1);
            replay.await("a reader has all", () -> read.size() == topics, () -> "" + read.size());
          }
        });
  }

  @Test
  void slowWildcardSubscriber() throws Exception {
    Replay.run(
        "slow-wildcard-subscriber",
        replay -> {
          int publishers = 100;
          int each = 4_500;
          AtomicInteger fastCount = new AtomicInteger();
          AtomicInteger slowCount = new AtomicInteger();
          try (Device fast = Device.clean(replay, 1, "fast", n -> fastCount.incrementAndGet());
              Device slow =
                  Device.clean(
                      replay,
                      1,
                      "slow",
                      n -> {
                        slowCount.incrementAndGet();
                        Await.pause(Duration.ofMillis(2));
                      })) {
            fast.subscribe("test/#", 0);
            slow.subscribe("test/#", 0);
            Replay.inParallel(publishers, worker -> publishFiftyEachSecond(replay, worker, each));
            replay.await(
                "the fast subscriber has all",
                () -> fastCount.get() == publishers * each,
                () -> "it has " + fastCount);
            replay.say("the slow one has %d", slowCount.get());
          }
          assertThat(new HttpApi(replay.cluster, 1).scrape())
              .containsPattern("quorate_messages_dropped_total.*\"slow-subscriber\".* [1-9]");
        });
  }

  private static void publishFiftyEachSecond(Replay replay, int worker, int count)
      throws Exception {
    try (Device device = Device.clean(replay, 1, "p" + worker, n -> {})) {
      long began = System.nanoTime();
      for (int number = 0; number < count; number++) {
        device.publish("test/" + worker, number, 4_000, 0, false);
        Await.pause(Duration.ofMillis(20L * number).minusNanos(System.nanoTime() - began));
      }
    }
  }
}
