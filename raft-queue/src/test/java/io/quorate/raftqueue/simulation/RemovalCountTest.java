package io.quorate.raftqueue.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.link.v1.RemovalCount;
import io.quorate.link.v1.RemovalCount.Rule;
import io.quorate.log.v1.Drop;
import io.quorate.log.v1.Enqueue;
import io.quorate.raftqueue.api.catalog.DropLimits;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.operation.LimitCodec;
import io.quorate.raftqueue.queue.leader.context.LeaderContext.Bounds;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A leader foresees what other settings remove, and looks at few messages for each request. */
class RemovalCountTest {

  private static final int STEPS = 32;
  private static final long DAY_MS = 86_400_000;

  private final SteppedShard shard = new SteppedShard(Set.of(1), false, event -> {});
  private int requests;

  RemovalCountTest() {
    Bounds usual = Bounds.DEFAULT;
    shard.setBounds(
        new Bounds(
            usual.operationBytes(),
            usual.letterSpan(),
            STEPS,
            usual.sliceSteps(),
            usual.idleMs(),
            usual.unacked()));
    shard.setTime(1);
    shard.frontend(1).connect();
    shard.settle();
  }

  static LongStream seeds() {
    return LongStream.rangeClosed(1, 60);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void theCountIsWhatTheSettingsThenRemove(long seed) {
    Random random = new Random(seed);
    Map<String, Object> arguments = random.nextBoolean() ? Map.of("x-max-priority", 4) : Map.of();
    for (long time = 1_000; time <= 5_000; time += 1_000) {
      shard.setTime(time);
      use(arguments, random.nextInt(5) == 0 ? Map.of() : Map.of("message-ttl", DAY_MS));
      for (int left = random.nextInt(80); left > 0; left--) {
        Enqueue.Builder message = message(random.nextInt(100)).setPriority(random.nextInt(5));
        publish(random.nextInt(10) == 0 ? message.setDelayMs(DAY_MS) : message);
      }
      shard.settle();
    }
    use(arguments, Map.of("message-ttl", DAY_MS));
    for (int left = random.nextInt(10); left > 0; left--) {
      shard.frontend(1).client.get(new QueueRef(1, SimRaft.SHARD), false);
    }
    shard.settle();
    shard.setTime(6_000);
    Map<String, Object> policy = new HashMap<>();
    policy.put("message-ttl", random.nextBoolean() ? DAY_MS : 1_000L * random.nextInt(7));
    policy.put("max-length", (long) random.nextInt(300));
    policy.put("max-length-bytes", (long) random.nextInt(15_000));
    policy.put("overflow", random.nextInt(6) == 0 ? "reject-publish" : "drop-head");

    RemovalCount count = count(QueueSettings.of(arguments, policy, Map.of()));
    assertThat(dropped(Drop.Reason.EXPIRED) + dropped(Drop.Reason.LENGTH)).isZero();
    use(arguments, policy);

    assertThat(atOnce(count, Rule.MESSAGE_TTL)).isEqualTo(dropped(Drop.Reason.EXPIRED));
    assertThat(atOnce(count, Rule.LENGTH_LIMIT)).isEqualTo(dropped(Drop.Reason.LENGTH));
  }

  @Test
  void eachRequestLooksAtFewMessages() {
    use(Map.of(), Map.of("message-ttl", DAY_MS));
    for (int i = 0; i < 20 * STEPS; i++) {
      publish(message(1));
    }
    shard.settle();

    RemovalCount count =
        count(QueueSettings.of(Map.of(), Map.of("message-ttl", 30_000, "max-length", 5), Map.of()));

    assertThat(requests).isBetween(39, 41);
    assertThat(count.getPartsList())
        .extracting(part -> part.getRule() + " " + part.getMessages() + " " + part.getWithinMs())
        .containsExactly("MESSAGE_TTL 5 60000", "LENGTH_LIMIT " + (20 * STEPS - 5) + " 0");
  }

  private static Enqueue.Builder message(int bytes) {
    Enqueue.Builder enqueue = Enqueue.newBuilder().addQueueIds(1);
    enqueue.getMessageBuilder().setBody(ByteString.copyFrom(new byte[bytes]));
    return enqueue;
  }

  private void publish(Enqueue.Builder message) {
    shard.frontend(1).client.publish(message, 1, outcome -> {});
  }

  private void use(Map<String, Object> arguments, Map<String, Object> policy) {
    shard.useSettings(QueueSettings.of(arguments, policy, Map.of()));
    shard.changeDefinition(1);
    shard.settle();
  }

  private RemovalCount count(QueueSettings settings) {
    RemovalCount count =
        RemovalCount.newBuilder()
            .setQueueId(1)
            .setLimits(LimitCodec.encode(DropLimits.of(settings)))
            .setDeliveryLimit(settings.deliveryLimit())
            .setExpiresMs(settings.expires())
            .build();
    while (count.getStage() != RemovalCount.Stage.DONE) {
      CompletableFuture<List<RemovalCount>> reply =
          shard.frontend(1).client.requests().countRemovals(SimRaft.SHARD, List.of(count));
      shard.settle();
      assertThat(reply).isCompleted();
      assertThat(++requests).isLessThan(1_000);
      count = reply.join().get(0);
    }
    return count;
  }

  private static long atOnce(RemovalCount count, Rule rule) {
    return count.getPartsList().stream()
        .filter(part -> part.getRule() == rule && part.getWithinMs() == 0)
        .mapToLong(RemovalCount.Part::getMessages)
        .sum();
  }

  private long dropped(Drop.Reason reason) {
    return shard.committed().stream()
        .filter(one -> one.hasDrop() && one.getDrop().getReason() == reason)
        .mapToLong(one -> one.getDrop().getPositionsCount())
        .sum();
  }
}
