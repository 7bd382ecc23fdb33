package io.quorate.raftqueue.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.Batch;
import io.quorate.log.v1.BodyChange;
import io.quorate.log.v1.CreateQueue;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Erasure;
import io.quorate.log.v1.OpenSession;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Run;
import io.quorate.log.v1.Session;
import io.quorate.message.v1.LargeBody;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.message.LargeBodies;
import io.quorate.raftqueue.queue.ApplyListener;
import io.quorate.raftqueue.queue.ShardBodies;
import io.quorate.raftqueue.queue.ShardState;
import io.quorate.raftqueue.queue.storage.MessageStore;
import io.quorate.raftqueue.queue.storage.NoPages;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Random;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A replica that is restored from a snapshot has the same large bodies as one that applied all. */
class LargeBodyStateTest {
  private static final Session SESSION = Session.newBuilder().setNode(1).setIncarnation(1).build();
  private static final int BODY_BYTES = 20 << 20;
  private static final ByteString BEGINNING =
      ByteString.copyFrom(new byte[LargeBodies.BEGINNING_BYTES]);
  private static final long OVERHEAD_BYTES = MessageStore.size(Message.getDefaultInstance());

  private final ShardState applied = new ShardState();
  private ShardState restored = new ShardState();
  private long sequence;

  private void apply(Run.Builder run) {
    Batch batch = Batch.newBuilder().setLevel(Release.LEVEL_5).setTimeMs(1).addRuns(run).build();
    applied.apply(batch, ApplyListener.NONE);
    restored.apply(batch, ApplyListener.NONE);
  }

  private void send(Operation.Builder operation) {
    apply(Run.newBuilder().setSession(SESSION).addOperations(operation.setSequence(++sequence)));
  }

  private void change(long id, UnaryOperator<BodyChange.Builder> kind) {
    send(Operation.newBuilder().setBody(kind.apply(BodyChange.newBuilder().setId(id))));
  }

  private void restart() throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (ShardSnapshot snapshot = ShardSnapshot.capture(restored, sequence)) {
      snapshot.write(out);
    }
    restored =
        ShardSnapshot.read(new ByteArrayInputStream(out.toByteArray()), new NoPages(), state -> {});
  }

  @BeforeEach
  void open() {
    apply(
        Run.newBuilder()
            .addOperations(
                Operation.newBuilder().setOpenSession(OpenSession.newBuilder().setSession(SESSION)))
            .addOperations(
                Operation.newBuilder().setCreateQueue(CreateQueue.newBuilder().setQueueId(1))));
  }

  @Test
  void aPartIsPagedOutWithoutASweep() throws IOException {
    long id = ShardBodies.idOf(1);
    change(id, to -> to.setBegin(BodyChange.Begin.newBuilder().setBytes(2).setVhost("/")));
    assertThat(applied.store().hasUnneeded()).isFalse();

    change(
        id, to -> to.setPart(BodyChange.Part.newBuilder().setData(ByteString.copyFromUtf8("x"))));
    restart();

    assertThat(applied.store().hasUnneeded()).isTrue();
    assertThat(restored.store().hasUnneeded()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5})
  void anyChangesLeaveBothEqual(long seed) throws IOException {
    Random random = new Random(seed);
    int messages = 0;
    for (int step = 0; step < 500; step++) {
      long id = ShardBodies.idOf(random.nextInt(3));
      int number = random.nextInt(3);
      switch (random.nextInt(9)) {
        case 0 ->
            change(id, to -> to.setBegin(BodyChange.Begin.newBuilder().setBytes(2).setVhost("/")));
        case 1, 2, 3 ->
            change(
                id,
                to ->
                    to.setPart(
                        BodyChange.Part.newBuilder()
                            .setOffset(number)
                            .setData(ByteString.copyFromUtf8("x"))));
        case 4 -> change(id, to -> to.setHold(true));
        case 5 -> change(id, to -> to.setRelease(true));
        case 6 -> change(id, to -> to.setFreeIfHolds(number + 1).setIsErased(number == 0));
        case 7 -> {
          LargeBody.Builder body = LargeBody.newBuilder().setId(id).setBytes(BODY_BYTES);
          send(
              Operation.newBuilder()
                  .setEnqueue(
                      Enqueue.newBuilder()
                          .addQueueIds(1)
                          .setMessage(Message.newBuilder().setBody(BEGINNING).setLargeBody(body))));
          messages++;
        }
        default -> restart();
      }
      assertThat(restored.digest()).isEqualTo(applied.digest());
      assertThat(restored.bodies().arrivingBytes()).isEqualTo(applied.bodies().arrivingBytes());
      assertThat(restored.store().bodyReferences().present())
          .isEqualTo(applied.store().bodyReferences().present());
      assertThat(restored.messageCount()).isEqualTo(messages);
      assertThat(restored.queue(1).messages().bodyBytes()).isEqualTo((long) messages * BODY_BYTES);
      assertThat(restored.queue(1).messages().storedBytes())
          .isEqualTo(messages * (BODY_BYTES + OVERHEAD_BYTES));
    }
  }

  @Test
  void aHoldOrTheLastPartAfterTheLookOfTheCollectorKeepsTheBody() {
    long id = ShardBodies.idOf(7);
    change(id, to -> to.setBegin(BodyChange.Begin.newBuilder().setBytes(1)));
    change(
        id, to -> to.setPart(BodyChange.Part.newBuilder().setData(ByteString.copyFromUtf8("x"))));
    change(id, to -> to.setFreeIfHolds(1)); // the collector has seen it incomplete
    change(id, to -> to.setRelease(true));
    change(id, to -> to.setHold(true));
    change(id, to -> to.setFreeIfHolds(2));
    assertThat(applied.bodies().all()).hasSize(1);

    change(id, to -> to.setFreeIfHolds(3).setIsErased(true));
    assertThat(applied.bodies().all()).isEmpty();
    assertThat(applied.erasures().after(0)).extracting(Erasure::getQueueId).containsExactly(id);
  }
}
