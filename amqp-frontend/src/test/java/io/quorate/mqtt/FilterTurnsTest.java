package io.quorate.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class FilterTurnsTest {
  @Test
  void a_turn_begins_when_the_earlier_ones_have_ended_or_are_given_up() {
    FilterTurns turns = new FilterTurns();
    CompletableFuture<Boolean> first = new CompletableFuture<>();
    CompletableFuture<Boolean> givenUp = new CompletableFuture<>();
    assertThat(turns.await(FilterTurns.MAX_FILTERS - 1, first)).isDone();
    turns.await(FilterTurns.MAX_FILTERS, givenUp);
    CompletableFuture<Boolean> isAfterFirst =
        turns.await(1, new CompletableFuture<>()).thenApply(begun -> first.isDone());

    givenUp.complete(true);
    first.complete(true);

    assertThat(isAfterFirst).isCompletedWithValue(true);
  }
}
