package io.quorate.admin.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class BulkyCallsTest {
  private final BulkyCalls calls = new BulkyCalls(128 << 20);
  private final List<CompletableFuture<String>> begun = new ArrayList<>();

  private CompletableFuture<String> call(CompletableFuture<?> ended) {
    return calls.run(
        () -> {
          begun.add(new CompletableFuture<>());
          return begun.get(begun.size() - 1);
        },
        ended,
        600_000,
        Runnable::run);
  }

  @Test
  void onlyTheEndOfItsWorkEndsTheTurnOfACall() {
    CompletableFuture<Boolean> gone = new CompletableFuture<>();
    List<CompletableFuture<String>> results =
        List.of(call(gone), call(gone), call(gone), call(new CompletableFuture<>()));
    gone.complete(true);
    assertThat(begun).hasSize(2);
    assertThat(results.get(2)).isCompletedExceptionally();

    begun.get(0).completeExceptionally(new IllegalStateException());
    begun.get(2).complete("reply");
    assertThat(results.get(3)).isCompletedWithValue("reply");
  }

  @Test
  void unreadRepliesTakeTurnsAwayOnlyByTheirSize() {
    CallMemory first = calls.newMemory();
    first.holdReply(7 << 20);
    calls.newMemory().holdReply(7 << 20);
    call(new CompletableFuture<>());
    assertThat(begun).hasSize(1);

    calls.newMemory().holdReply(7 << 20);
    begun.get(0).complete("reply");
    call(new CompletableFuture<>());
    assertThat(begun).hasSize(1);

    first.end();
    assertThat(begun).hasSize(2);
  }
}
