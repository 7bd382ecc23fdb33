package io.quorate.raftqueue.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.BodyChange;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.TrashLabel;
import io.quorate.message.v1.Delivery;
import io.quorate.message.v1.LargeBody;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.BodyDownload;
import io.quorate.raftqueue.api.message.BodyUpload;
import io.quorate.raftqueue.api.message.GetResult;
import io.quorate.raftqueue.api.message.LargeBodies;
import io.quorate.raftqueue.client.BodyCollector;
import io.quorate.raftqueue.client.ShardClient;
import io.quorate.raftqueue.client.ShardDownload;
import io.quorate.raftqueue.client.ShardUpload;
import io.quorate.raftqueue.queue.ShardBodies;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Messages with large bodies go from shard to shard, as dead letters do, while the shards run at
 * different speeds, leaders change, and the collector looks for unused bodies. No body is freed
 * while a message refers to it or somebody holds it, and each is freed in the end.
 */
class LargeBodySimulationTest {
  private static final int REPLICATED = 3;
  private static final List<Integer> LED = List.of(0, 1, 2);

  /** The collector runs on node 1. This is the local shard of the other node. */
  private static final int REMOTE = QueueRef.localShard(2);

  private final Map<Integer, SteppedShard> shards = new LinkedHashMap<>();
  private final Map<Integer, ShardClient> clients = new LinkedHashMap<>();
  private final Set<Integer> inCatalog = new HashSet<>();
  private final BodyCollector collector =
      new BodyCollector(clients, () -> CompletableFuture.completedFuture(inCatalog));

  /** By the id of each body that has a message. */
  private final Map<Long, ByteString> expected = new HashMap<>();

  private final List<LargeBody> all = new ArrayList<>();

  /** What readers will do at a later step. */
  private final List<Runnable> later = new ArrayList<>();

  private Random random = new Random(0);
  private long timeMs = 1_000_000;
  private int hops;

  @BeforeEach
  void start() {
    for (int shard : List.of(0, 1, 2, QueueRef.localShard(1), REMOTE)) {
      SteppedShard stepped = new SteppedShard(Set.of(1, 2), false, event -> {});
      stepped.setTime(timeMs);
      stepped.frontend(1).connect();
      stepped.frontend(2).connect();
      stepped.settle();
      shards.put(shard, stepped);
      clients.put(shard, stepped.frontend(1).client);
      inCatalog.add(shard);
    }
  }

  static LongStream seeds() {
    return LongStream.rangeClosed(1, 6);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aBodyLastsAsLongAsAnyShardRefersToIt(long seed) {
    random = new Random(seed);
    for (int step = 0; step < 6_000; step++) {
      int shard = random.nextInt(REPLICATED);
      if (step % 1_000 == 0) {
        upload(shard, random.nextInt(3) == 0);
      } else if (random.nextInt(500) == 0) {
        failOver(shards.get(shard));
      } else if (random.nextInt(100) == 0) {
        hopUnderHold(shard);
      } else if (random.nextInt(100) == 0) {
        endHolds();
      } else if (random.nextBoolean()) {
        hop(shard);
      }
      advance(List.copyOf(shards.values()).get(random.nextInt(shards.size())));
      tick();
    }
    settle();
    endHolds();
    collectCalmly();
    assertThat(hops).isGreaterThan(50);
    for (LargeBody body : all) {
      assertThat(Objects.equals(read(body), expected.get(body.getId())))
          .as("body %s", all.indexOf(body))
          .isTrue();
    }

    for (int shard = 0; shard < REPLICATED; shard++) {
      clients.get(shard).requests().purge(new QueueRef(1, shard));
    }
    collectCalmly();
    all.forEach(body -> assertThat(read(body)).isNull());
  }

  /** In each round the message enters a shard that has answered, from one that has not. */
  @Test
  void aMessageThatNoRoundMeetsKeepsItsBody() {
    LargeBody body = storeIn(1);
    for (int round = 0; round < 20; round++) {
      int from = 1 + round % 2;
      int to = 3 - from;
      QueueRef source = new QueueRef(1, from);
      CompletableFuture<GetResult> getting = clients.get(from).get(source, false);
      settle();
      GetResult got = getting.join();
      Delivery delivery = Objects.requireNonNull(got.delivery());
      for (int tick = 0; tick < 3; tick++) {
        collector.tick(List.of(0));
      }
      shards.get(0).settle();
      shards.get(to).settle();
      publish(to, delivery.getMessage(), () -> {});
      shards.get(to).settle();
      long[] position = {delivery.getPosition()};
      clients.get(from).ack(source, got.consumer(), position, true, outcome -> {});
      settle();
      assertThat(isStored(body)).as("round %d", round).isTrue();
    }
  }

  /** Other publishers of the shard wait behind the parts that are in flight. */
  @Test
  void uploadsShareThePartsInFlightAndEachGoesOn() {
    int partsOfEach = 12;
    List<BodyUpload> uploads = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      uploads.add(
          ShardUpload.begin(clients.get(0), newBody(0, partsOfEach * LargeBodies.PART_BYTES), "/"));
    }
    settle();
    uploads.forEach(upload -> upload.write(content(partsOfEach * LargeBodies.PART_BYTES)));
    publish(0, Message.getDefaultInstance(), () -> {});
    for (int i = 0; i < partsOfEach; i++) {
      settle();
    }

    assertThat(shards.get(0).committed().stream().takeWhile(operation -> !operation.hasEnqueue()))
        .filteredOn(operation -> operation.getBody().hasPart())
        .hasSize(4 + 3);
    assertThat(uploads).allMatch(upload -> upload.stored().isDone());
  }

  @Test
  void anUnreachableNodeKeepsTheBodiesThatItMayHaveAndNoLaterOnes() {
    LargeBody queued = storeIn(REMOTE);
    LargeBody unpublished = newBody(0, 1);
    uploadOfNode2(unpublished).write(content(1));
    LargeBody incomplete = newBody(0, 2);
    uploadOfNode2(incomplete);
    cutOffNode2();
    collectCalmly();
    LargeBody younger = storeIn(1);
    clients.get(1).requests().purge(new QueueRef(1, 1));
    collectCalmly();
    collectCalmly();
    assertThat(all).filteredOn(this::isStored).containsExactly(queued, unpublished);
    assertThat(all).contains(incomplete, younger);

    inCatalog.remove(REMOTE);
    collectCalmly();
    assertThat(all).noneMatch(this::isStored);
  }

  @Test
  void aBodyIsErasedHoweverLongItOutlastsTheErasureOfItsMessage() {
    LargeBody erased = storeIn(1);
    BodyDownload slow = ShardDownload.open(clients.get(0), erased, Runnable::run);
    TrashLabel.Builder forever = TrashLabel.newBuilder();
    forever.getDisposalBuilder().setIsForever(true);
    clients.get(1).requests().purge(new QueueRef(1, 1), null, forever.build());
    for (int i = 0; i < 10; i++) {
      collectCalmly();
    }
    assertThat(isStored(erased)).isTrue();
    slow.close();
    LargeBody younger = newBody(0, 1);
    try (BodyUpload upload = ShardUpload.begin(clients.get(0), younger, "/")) {
      upload.write(content(1));
      settle();
    }
    collectCalmly();
    assertThat(frees(erased)).extracting(BodyChange::getIsErased).containsOnly(true);
    assertThat(frees(younger)).extracting(BodyChange::getIsErased).containsOnly(false);
  }

  private BodyUpload uploadOfNode2(LargeBody body) {
    return ShardUpload.begin(shards.get(body.getShard()).frontend(2).client, body, "/");
  }

  private void cutOffNode2() {
    settle();
    shards.get(REMOTE).frontend(1).disconnect();
    clients.get(REMOTE).leaderLost();
    clients.get(REMOTE).abandonAfter(1);
  }

  private List<BodyChange> frees(LargeBody body) {
    return shards.get(body.getShard()).committed().stream()
        .map(Operation::getBody)
        .filter(change -> change.getId() == body.getId() && change.hasFreeIfHolds())
        .toList();
  }

  /** It looks at the log, because a read would hold the body. */
  private boolean isStored(LargeBody body) {
    return frees(body).isEmpty();
  }

  /** Stores a body in shard 0, and its message in this shard. */
  private LargeBody storeIn(int shard) {
    LargeBody body = newBody(0, 1);
    try (BodyUpload upload = ShardUpload.begin(clients.get(0), body, "/")) {
      upload.write(content(1));
      settle();
      publish(shard, upload.attachTo(Message.getDefaultInstance()), () -> {});
      settle();
    }
    return body;
  }

  private LargeBody newBody(int shard, int bytes) {
    long id = ShardBodies.idOf(random.nextLong());
    LargeBody body = LargeBody.newBuilder().setId(id).setShard(shard).setBytes(bytes).build();
    all.add(body);
    return body;
  }

  private ByteString content(int size) {
    byte[] bytes = new byte[size];
    random.nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  private void upload(int shard, boolean isAbandoned) {
    ByteString content = content(2 + random.nextInt(6 * LargeBodies.PART_BYTES));
    LargeBody body = newBody(shard, content.size());
    BodyUpload upload = ShardUpload.begin(clients.get(shard), body, "/");
    int cut = 1 + random.nextInt(content.size() - 1);
    CompletableFuture<Void> first = upload.write(content.substring(0, cut));
    if (isAbandoned && !expected.isEmpty()) {
      first.thenRun(upload::close);
      return;
    }
    expected.put(body.getId(), content);
    upload.write(content.substring(cut));
    upload
        .stored()
        .thenRun(() -> publish(upload.attachTo(Message.getDefaultInstance()), upload::close));
  }

  private void publish(Message message, Runnable then) {
    publish(random.nextInt(REPLICATED), message, then);
  }

  private void publish(int shard, Message message, Runnable then) {
    Enqueue.Builder enqueue = Enqueue.newBuilder().addQueueIds(1).setMessage(message);
    clients.get(shard).publish(enqueue, 0, outcome -> then.run());
  }

  private void hop(int shard) {
    ShardClient client = clients.get(shard);
    QueueRef queue = new QueueRef(1, shard);
    client
        .get(queue, false)
        .thenAccept(
            got -> {
              Delivery delivery = got.delivery();
              if (delivery != null) {
                hops++;
                long[] position = {delivery.getPosition()};
                publish(
                    delivery.getMessage(),
                    () -> client.ack(queue, got.consumer(), position, true, outcome -> {}));
              }
            });
  }

  /** The message is acked at once, so for a long time only a download keeps its body. */
  private void hopUnderHold(int shard) {
    clients
        .get(shard)
        .get(new QueueRef(1, shard), false)
        .thenAccept(
            got -> {
              Delivery delivery = got.delivery();
              if (delivery != null) {
                LargeBody body = delivery.getMessage().getLargeBody();
                BodyDownload hold =
                    ShardDownload.open(clients.get(body.getShard()), body, Runnable::run);
                long[] position = {delivery.getPosition()};
                clients
                    .get(shard)
                    .ack(new QueueRef(1, shard), got.consumer(), position, true, outcome -> {});
                later.add(() -> publish(delivery.getMessage(), hold::close));
              }
            });
  }

  private void endHolds() {
    later.forEach(Runnable::run);
    later.clear();
  }

  private void tick() {
    timeMs += 1_000;
    shards.values().forEach(shard -> shard.setTime(timeMs));
    collector.tick(LED);
  }

  private void advance(SteppedShard shard) {
    shard.commit();
    if (random.nextBoolean()) {
      shard.frontend(1).receive();
      shard.frontend(2).receive();
    }
  }

  private static void failOver(SteppedShard shard) {
    shard.loseLeadership();
    shard.run();
    shard.loseProposals();
    shard.becomeLeader(shard.term() + 1);
    shard.commit();
    shard.frontend(1).connect();
    shard.frontend(2).connect();
  }

  private void settle() {
    for (int i = 0; i < 4; i++) {
      shards.values().forEach(SteppedShard::settle);
    }
  }

  private void collectCalmly() {
    for (int tick = 0; tick < 30; tick++) {
      settle();
      tick();
    }
  }

  /** Null if the body is gone. */
  private @Nullable ByteString read(LargeBody body) {
    ByteString content = ByteString.EMPTY;
    try (BodyDownload download =
        ShardDownload.open(clients.get(body.getShard()), body, Runnable::run)) {
      while (content.size() < body.getBytes()) {
        CompletableFuture<ByteString> part = download.next();
        if (random.nextInt(3) == 0) {
          failOver(shards.get(body.getShard()));
        }
        settle();
        assertThat(part).isDone();
        if (part.isCompletedExceptionally()) {
          return null;
        }
        content = content.concat(part.join());
      }
    }
    return content;
  }
}
