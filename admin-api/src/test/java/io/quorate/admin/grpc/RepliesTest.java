package io.quorate.admin.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;

class RepliesTest {

  @Test
  void aCallThatOutlivesTheThreadsOfItsNodeIsUnavailable() {
    ExecutorService stopped = Executors.newSingleThreadExecutor();
    stopped.shutdown();

    Throwable failure =
        CompletableFuture.completedFuture("")
            .thenApplyAsync(String::trim, stopped)
            .handle((value, error) -> error)
            .join();

    assertThat(Replies.status(failure, 1).getCode()).isEqualTo(Status.Code.UNAVAILABLE);
  }
}
