package io.quorate.bridge.migration;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.bridge.migration.Side.Counts;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AutoDeletionTest {
  private final AutoDeletion queue = new AutoDeletion();

  @ParameterizedTest
  @CsvSource({"1, true", "0, false"})
  void anEndInRabbitMqCountsIfAClientWaits(int clients, boolean isLoss) {
    Counts here = new Counts(0, clients);
    assertThat(queue.observe(here, 1, true, false)).isFalse();
    assertThat(queue.dependsOnNode()).isEqualTo(isLoss);
    assertThat(queue.needsAnchor()).isFalse();
    assertThat(queue.observe(here, 0, true, false)).isEqualTo(isLoss);
  }

  @Test
  void aFailedNodeCountsSinceRabbitMqsLastClientCanLeaveMeanwhile() {
    queue.observe(new Counts(0, 1), 2, true, false);
    assertThat(queue.dependsOnNode()).isTrue();
  }

  @Test
  void theLocalCopyLivesUntilTheLastClientOfBothBrokersHasLeft() {
    queue.observe(new Counts(5, 1), 2, true, false);
    queue.observe(new Counts(5, 0), 1, false, false);
    assertThat(queue.needsAnchor()).isTrue();
    assertThat(queue.observe(new Counts(5, 0), 0, false, false)).isFalse();
    assertThat(queue.needsAnchor()).isFalse();
  }

  @Test
  void aFinishThatEndsAnAnchoredBacklogCounts() {
    queue.observe(new Counts(5, 1), 2, true, false);
    assertThat(queue.observe(new Counts(5, 0), 1, false, true)).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"2, true", "1, false"})
  void anEarlyAnchorStaysIfTheConsumerHasMovedBackBetweenTwoLooks(int there, boolean stays) {
    queue.anchorAhead(new Counts(5, 1));
    queue.observe(new Counts(5, 0), there, true, false);
    assertThat(queue.needsAnchor()).isEqualTo(stays);
  }
}
