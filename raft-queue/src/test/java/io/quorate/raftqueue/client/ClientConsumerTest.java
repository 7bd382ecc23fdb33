package io.quorate.raftqueue.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.log.v1.Session;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ClientConsumerTest {

  private final ClientConsumer consumer =
      new ClientConsumer(
          new ShardClient(0, Session.getDefaultInstance(), new AtomicLong(), bytes -> {}, null),
          1,
          new QueueRef(1, 0),
          new ConsumerOptions(false, false, 0, 0),
          null);

  /** A table does not tell its capacity, so the test looks for its replacement. */
  @Test
  void theTableOfUnackedMessagesShrinksInFewCopiesAndKeepsTheRest() throws Exception {
    Field field = ClientConsumer.class.getDeclaredField("unacked");
    field.setAccessible(true);
    long[] positions = LongStream.range(0, 160_000).toArray();
    LongStream.of(positions).forEach(consumer::addUnacked);
    long[] receptions = consumer.receptions(positions);
    List<Integer> copied = new ArrayList<>();

    for (int i = positions.length - 1; i > 0; i--) {
      Object table = field.get(consumer);
      consumer.removeUnacked(positions[i], receptions[i]);
      if (field.get(consumer) != table) {
        copied.add(i);
      }
    }

    assertThat(copied).containsExactly(9_999, 623);
    assertThat(consumer.toState(List.of()).getUnackedList()).containsExactly(0L);
    assertThat(consumer.hasUnacked(0, receptions[0])).isTrue();
  }
}
