package io.quorate.raftqueue.queue.leader.consumers;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.link.v1.ConsumerState;
import io.quorate.log.v1.Session;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** The shortcuts of its searches give the results of a plain list. */
class QueueConsumersTest {
  private final FrontendSession frontend =
      new FrontendSession(
          null,
          1,
          Session.getDefaultInstance(),
          message -> {},
          new UnackedLimit(() -> 1, id -> {}, id -> {}));

  @Test
  void itKeepsTheOrderAndFindsEachCredit() {
    for (int seed = 0; seed < 20; seed++) {
      Random random = new Random(seed);
      QueueConsumers consumers = new QueueConsumers();
      List<Consumer> model = new ArrayList<>();
      for (int step = 0; step < 200; step++) {
        change(random, consumers, model);
        model.sort(Comparator.comparingLong(Consumer::priority).reversed());
        Optional<Long> best =
            model.stream().filter(Consumer::canReceive).findFirst().map(Consumer::priority);

        assertThat(List.copyOf(consumers.allActive())).as("seed %d", seed).isEqualTo(model);
        assertThat(consumers.anyCanReceive()).as("seed %d", seed).isEqualTo(best.isPresent());
        Optional<Consumer> next = Optional.ofNullable(consumers.next());
        assertThat(next.map(Consumer::priority)).as("seed %d", seed).isEqualTo(best);
        next.ifPresent(one -> one.credit--);
      }
    }
  }

  private void change(Random random, QueueConsumers consumers, List<Consumer> model) {
    Consumer stranger =
        new Consumer(
            frontend,
            ConsumerState.newBuilder()
                .setPriority(random.nextInt(3))
                .setCredit(random.nextInt(3))
                .build());
    Consumer any = model.isEmpty() ? stranger : model.get(random.nextInt(model.size()));
    switch (random.nextInt(5)) {
      case 0 -> {
        consumers.remove(stranger);
        consumers.remove(any);
        model.remove(any);
      }
      case 1 -> {
        consumers.putFirst(any);
        if (model.remove(any)) {
          model.add(0, any);
        }
      }
      case 2 -> consumers.addCredit(any, 2);
      default -> {
        consumers.add(stranger);
        model.add(stranger);
      }
    }
  }
}
