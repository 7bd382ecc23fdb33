package io.quorate.raftqueue.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.link.v1.Attached;
import io.quorate.link.v1.FromShard;
import io.quorate.link.v1.Reply;
import io.quorate.link.v1.Request;
import io.quorate.link.v1.ToShard;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Session;
import io.quorate.raftqueue.api.catalog.QueueRef;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The test plays the leader of a real client. */
class SilenceTest {
  private final ShardClient client =
      new ShardClient(0, Session.getDefaultInstance(), new AtomicLong(), bytes -> {}, null);
  private final Silence silence = new Silence(0, client);
  private final List<Request> probes = new ArrayList<>();
  private long attachment;
  private long published;
  private long confirmed;

  @BeforeEach
  void findLeader() {
    client.leaderFound(
        new LeaderRoute() {
          @Override
          public void schedule(Runnable sender) {
            sender.run();
          }

          @Override
          public void send(ToShard message) {
            attachment = message.getAttachment();
            message.getWork().getRequestsList().stream()
                .filter(one -> one.getQueueId() == 0)
                .forEach(probes::add);
          }
        });
    silence.tick(1);
  }

  private void answer(FromShard.Builder message) {
    client.receive(message.setAttachment(attachment).build());
  }

  private void attach() {
    answer(FromShard.newBuilder().setAttached(Attached.getDefaultInstance()));
  }

  private void publish() {
    published++;
    client.send(Operation.getDefaultInstance(), outcome -> {});
  }

  private void confirmOne() {
    confirmed = Math.min(published, confirmed + 1);
    answer(FromShard.newBuilder().setAppliedSequence(confirmed));
  }

  private void ask() {
    client.requests().stats(new QueueRef(7, 0));
  }

  private void answerProbes() {
    while (!probes.isEmpty() && probes.get(0).getAfterSequence() <= confirmed) {
      answer(FromShard.newBuilder().addReplies(Reply.newBuilder().setId(probes.remove(0).getId())));
    }
  }

  /** The longest silence in 100 ticks. */
  private int longest(Runnable beforeTick) {
    int longest = 0;
    for (int i = 0; i < 100; i++) {
      beforeTick.run();
      client.tick(30);
      longest = Math.max(longest, silence.tick(1));
    }
    return longest;
  }

  @Test
  void aLeaderThatIgnoresTheNodeIsFoundWithoutAClient() {
    assertThat(longest(() -> {})).isEqualTo(100);
    attach();
    assertThat(longest(() -> {})).isZero();
    assertThat(probes).isEmpty();
  }

  @Test
  void aConfirmIsOwedOnlyByAKnownLeader() {
    attach();
    publish();
    assertThat(longest(() -> {})).isEqualTo(100);
    assertThat(silence.tick(2)).isZero();
    silence.tick(null);
    assertThat(silence.tick(null)).isZero();
  }

  @Test
  void confirmsAndTimeoutsDoNotHideUnansweredRequests() {
    attach();
    ask();
    assertThat(
            longest(
                () -> {
                  publish();
                  confirmOne();
                }))
        .isEqualTo(100);
  }

  @Test
  void anOverloadedLeaderThatLetsOneQueueWaitIsNotSilent() {
    attach();
    for (int seed = 0; seed < 20; seed++) {
      Random random = new Random(seed);
      Runnable second =
          () -> {
            for (int i = random.nextInt(4); i > 0; i--) {
              publish();
            }
            if (random.nextInt(5) == 0) {
              ask();
            }
            confirmOne();
            answerProbes();
          };
      assertThat(longest(second)).as("seed %d", seed).isLessThanOrEqualTo(3);
    }
  }
}
