package io.quorate.admin.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Status;
import io.quorate.raftqueue.settings.SettingValues;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RepliesTest {

  @Test
  void statisticsLeaveAQuarterOfTheCallersDeadlineForTheReply() throws Exception {
    Deadline.Ticker stoppedClock =
        new Deadline.Ticker() {
          @Override
          public long nanoTime() {
            return 0;
          }
        };
    Deadline deadline = Deadline.after(1, TimeUnit.SECONDS, stoppedClock);
    ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    try (Context.CancellableContext caller = Context.ROOT.withDeadline(deadline, timer)) {
      Replies.Call call =
          caller.call(() -> new Replies(SettingValues.DEFAULTS, Runnable::run).newCall(null));

      assertThat(call.callMs()).isEqualTo(1_000);
      assertThat(call.statsMs()).isEqualTo(750);
    } finally {
      timer.shutdownNow();
    }
  }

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
