package io.quorate.admin.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;

class HttpErrorTest {

  @Test
  void aCallThatOutlivesTheThreadsOfItsNodeIsUnavailable() {
    ExecutorService stopped = Executors.newSingleThreadExecutor();
    stopped.shutdown();

    Throwable failure =
        CompletableFuture.completedFuture("")
            .thenApplyAsync(String::trim, stopped)
            .handle((value, error) -> error)
            .join();

    assertThat(HttpError.of(failure, 1).status()).isEqualTo(503);
  }
}
