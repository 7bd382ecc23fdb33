package io.quorate.raftqueue.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.link.v1.Attached;
import io.quorate.link.v1.FromShard;
import io.quorate.link.v1.ToShard;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Session;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** The test plays the leaders of a real client, whose window changes. */
class SendWindowTest {
  private static final int MESSAGE_BYTES = 100;
  private static final int MAX_WINDOW_BYTES = 500;

  private final ShardClient client =
      new ShardClient(0, Session.getDefaultInstance(), new AtomicLong(), bytes -> {}, null);
  private long windowBytes;
  private long attachment;
  private long published;
  private long received;
  private long applied;
  private long confirmed;

  @Test
  void aLeaderGetsEverythingInOrderAndNoMoreThanTheWindowAtOnce() {
    client.limitSending(() -> windowBytes);
    changeLeader();
    for (int seed = 0; seed < 50; seed++) {
      Random random = new Random(seed);
      for (int step = 0; step < 100; step++) {
        switch (random.nextInt(8)) {
          case 0 -> changeLeader();
          case 1 -> windowBytes = random.nextInt(MAX_WINDOW_BYTES);
          case 2, 3 -> confirmOne();
          default -> {
            published++;
            client.publish(Enqueue.newBuilder(), MESSAGE_BYTES, outcome -> confirmed++);
          }
        }
        assertThat((received - applied) * MESSAGE_BYTES).isLessThanOrEqualTo(MAX_WINDOW_BYTES);
      }
      while (applied < received) {
        confirmOne();
      }
      assertThat(confirmed).as("seed %d", seed).isEqualTo(published);
    }
  }

  private void changeLeader() {
    received = applied;
    client.leaderFound(
        new LeaderRoute() {
          @Override
          public void schedule(Runnable sender) {
            sender.run();
          }

          @Override
          public void send(ToShard message) {
            attachment = message.getAttachment();
            for (Operation operation : message.getWork().getOperationsList()) {
              received++;
              assertThat(operation.getSequence()).isEqualTo(received);
            }
          }
        });
    answer(FromShard.newBuilder().setAttached(Attached.newBuilder().setLastSequence(applied)));
  }

  private void confirmOne() {
    applied = Math.min(received, applied + 1);
    answer(FromShard.newBuilder().setAppliedSequence(applied));
  }

  private void answer(FromShard.Builder message) {
    client.receive(message.setAttachment(attachment).build());
  }
}
