package io.quorate.raftqueue.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.log.v1.Producer;
import io.quorate.log.v1.QueueRecord;
import io.quorate.raftqueue.digest.Digest;
import io.quorate.raftqueue.queue.Producers.Answer;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The bounds of what a queue remembers; {@link ShardStatePropertyTest} tests the rest. */
class ProducersTest {

  private final Producers producers = new Producers(1, List.of(), new Digest());

  @Test
  void theProducerThatWasSilentForLongestIsForgotten() {
    for (int i = 0; i < Producers.MAX_PRODUCERS; i++) {
      take("p" + i, 1);
    }
    take("p0", 2);
    take("new", 1);
    assertThat(ask("p0", 1)).isEqualTo(Answer.TAKEN);
    assertThat(ask("p1", 1)).isEqualTo(Answer.NEW);
    assertThat(ask("p2", 1)).isEqualTo(Answer.TAKEN);
  }

  @Test
  void theLowestNumbersAreForgottenIfThereAreTooManyRanges() {
    for (int i = 1; i <= Producers.MAX_RANGES; i++) {
      take("p", 2L * i);
    }
    assertThat(ask("p", 1)).isEqualTo(Answer.NEW);
    take("p", 2L * Producers.MAX_RANGES + 2);
    assertThat(ask("p", 1)).isEqualTo(Answer.FORGOTTEN);
    assertThat(ask("p", 2)).isEqualTo(Answer.FORGOTTEN);
    assertThat(ask("p", 3)).isEqualTo(Answer.NEW);
    assertThat(ask("p", 4)).isEqualTo(Answer.TAKEN);
  }

  @Test
  void aRestoredQueueForgetsDeadLettersThatTheirQueueHasNotSent() {
    for (int number = 1; number <= 5; number++) {
      take("#7", number);
      take("#8", number);
      take("client", number);
    }
    producers.take(Producer.newBuilder().setName("#7").setSequence(7).setFloor(6).build());
    QueueRecord saved = QueueRecord.newBuilder().addAllProducers(producers.toRecords()).build();
    Producers restored =
        new Producers(
            1, Producers.forgetLetters(saved, Map.of(7L, 3L)).getProducersList(), new Digest());
    assertThat(ask(restored, "#7", 3)).isEqualTo(Answer.TAKEN);
    assertThat(ask(restored, "#7", 4)).isEqualTo(Answer.NEW);
    assertThat(ask(restored, "#7", 7)).isEqualTo(Answer.NEW);
    assertThat(ask(restored, "#8", 1)).isEqualTo(Answer.NEW);
    assertThat(ask(restored, "client", 5)).isEqualTo(Answer.TAKEN);
  }

  private void take(String name, long sequence) {
    producers.take(Producer.newBuilder().setName(name).setSequence(sequence).build());
  }

  private Answer ask(String name, long sequence) {
    return ask(producers, name, sequence);
  }

  private static Answer ask(Producers asked, String name, long sequence) {
    return asked.ask(Producer.newBuilder().setName(name).setSequence(sequence).build());
  }
}
