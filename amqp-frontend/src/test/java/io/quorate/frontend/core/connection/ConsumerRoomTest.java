package io.quorate.frontend.core.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Collections;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ConsumerRoomTest {

  /** The room has space for one of these. */
  private static final Map<String, Object> LARGE =
      Map.of("x-stream-filter", Collections.nCopies(1_000, "value"));

  private final ConsumerRoom room = new ConsumerRoom(1 << 20, () -> 0);

  private CompletableFuture<String> start(Map<String, Object> arguments) {
    return room.placeFor(arguments).start(() -> CompletableFuture.completedFuture("started"));
  }

  @Test
  void largeArgumentsCountFromTheRequestUntilTheEnd() {
    ConsumerRoom.Place first = room.placeFor(LARGE);
    assertThat(first.start(CompletableFuture<String>::new)).isNotDone();

    assertThatThrownBy(start(LARGE)::join).hasMessageContaining("at most 131072 bytes");
    assertThat(start(Map.of("x-stream-offset", "first"))).isCompleted();

    first.leave();
    first.leave();
    assertThat(start(LARGE)).isCompleted();
    assertThat(start(LARGE)).isCompletedExceptionally();
  }

  @Test
  void aConsumerThatItsQueueRefusesTakesNothing() {
    room.placeFor(LARGE)
        .start(CompletableFuture<String>::new)
        .completeExceptionally(new IllegalStateException());

    assertThat(start(LARGE)).isCompleted();
  }
}
