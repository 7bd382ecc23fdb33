package io.quorate.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.frontend.server.TestBroker;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.Commit;
import io.quorate.raftqueue.api.message.Messages;
import io.quorate.raftqueue.api.message.PublishOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A resumed session takes an empty queue of packet ids for one that was never used. */
@Tag("mqtt")
@Timeout(120)
class PacketIdsQueueTest {
  private static final String IDS = "mqtt-packets-device";

  @Test
  void the_queue_is_never_empty_while_a_commit_replaces_its_message() throws Exception {
    try (TestBroker broker = TestBroker.withShards(2)) {
      QueueRef session = declare(broker, "session", 0);
      QueueRef large = declare(broker, "large", 1);
      QueueRef ids = declare(broker, IDS, 1);
      broker
          .queues()
          .commit(new Commit(List.of(to(ids, 2), to(session, 1), to(session, 1)), List.of()))
          .get();

      List<Commit.Release> acks = new ArrayList<>();
      for (QueueRef queue : List.of(ids, session, session)) {
        var got = broker.queues().get(queue, false).get();
        long position = Objects.requireNonNull(got.delivery()).getPosition();
        acks.add(
            new Commit.Release(queue, got.consumer(), List.of(position), Messages.Release.ACK));
      }
      Commit.Publish between = to(large, 1 << 20); // would come between the ack and the next ids
      List<Commit.Publish> messages = List.of(between, between, between, between, to(ids, 2));
      CompletableFuture<?> commit =
          broker.queues().commit(new Commit(messages, acks).withHome(ids));

      while (!commit.isDone()) {
        assertThat(broker.queues().stats(ids).get().messages()).isPositive();
      }
      commit.get();
    }
  }

  private static Commit.Publish to(QueueRef queue, int bytes) {
    Message message = Message.newBuilder().setBody(ByteString.copyFrom(new byte[bytes])).build();
    return new Commit.Publish(message, PublishOptions.NONE, List.of(queue));
  }

  private static QueueRef declare(TestBroker broker, String name, int shard) throws Exception {
    broker.changeCatalog(
        new CatalogChange.DeclareQueue(
            "/", name, true, false, false, null, shard, Map.of("x-expires", 600_000)));
    return Objects.requireNonNull(broker.queues().catalog().queue("/", name)).ref();
  }
}
