package io.quorate.raftqueue.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.log.v1.Enqueue;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.client.ShardClient;
import java.util.Set;
import org.junit.jupiter.api.Test;

class GetDuringHandoverTest {

  private static final QueueRef QUEUE = new QueueRef(1, SimRaft.SHARD);

  @Test
  void aGetWaitsForAGroupThatAnUnknownConsumerMayHave() {
    SteppedShard shard = new SteppedShard(Set.of(1), false, event -> {});
    shard.useMessageGroups();
    shard.frontend(1).connect();
    ShardClient before = shard.frontend(1).client;
    Enqueue.Builder enqueue =
        Enqueue.newBuilder().setMessage(Message.getDefaultInstance()).addQueueIds(1).setGroup(7);
    before.publish(enqueue, 0, outcome -> {});
    var first = before.get(QUEUE, false);
    shard.settle();
    assertThat(first.getNow(null).delivery()).isNotNull();

    shard.loseLeadership();
    shard.restart(1);
    shard.becomeLeader(2);
    shard.commit();
    shard.frontend(1).connect();
    var again = shard.frontend(1).client.get(QUEUE, false);
    shard.settle();
    assertThat(again).isNotDone();

    shard.endTimeout(SteppedShard.RECONNECT_GRACE);
    shard.settle();
    assertThat(again.getNow(null).delivery().getPosition()).isEqualTo(1);
  }
}
