package io.quorate.bridge.migration;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.bridge.migration.Side.Counts;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AutoDeletionTest {
  private final AutoDeletion queue = new AutoDeletion();

  @ParameterizedTest
  @CsvSource({"1, false, true", "1, true, false", "0, false, false"})
  void anEndInRabbitMqCountsIfAClientWaitsAndNoReserveCollects(
      int clients, boolean isCovered, boolean isLoss) {
    Counts here = new Counts(0, clients);
    assertThat(queue.observe(here, 1, true, isCovered, false)).isFalse();
    assertThat(queue.dependsOnNode()).isEqualTo(isLoss);
    assertThat(queue.needsAnchor()).isFalse();
    assertThat(queue.observe(here, 0, true, isCovered, false)).isEqualTo(isLoss);
  }

  @Test
  void theLocalCopyLivesUntilTheLastClientOfBothBrokersHasLeft() {
    queue.observe(new Counts(5, 1), 2, true, false, false);
    queue.observe(new Counts(5, 0), 1, false, false, false);
    assertThat(queue.needsAnchor()).isTrue();
    assertThat(queue.observe(new Counts(5, 0), 0, false, false, false)).isFalse();
    assertThat(queue.needsAnchor()).isFalse();
  }

  @Test
  void aFinishThatEndsAnAnchoredBacklogCounts() {
    queue.observe(new Counts(5, 1), 2, true, false, false);
    assertThat(queue.observe(new Counts(5, 0), 1, false, false, true)).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"2, true", "1, false"})
  void anEarlyAnchorStaysIfTheConsumerHasMovedBackBetweenTwoLooks(int there, boolean stays) {
    queue.anchorAhead(new Counts(5, 1));
    queue.observe(new Counts(5, 0), there, true, true, false);
    assertThat(queue.needsAnchor()).isEqualTo(stays);
  }
}
