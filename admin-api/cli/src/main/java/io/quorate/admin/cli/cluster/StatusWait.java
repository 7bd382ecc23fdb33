package io.quorate.admin.cli.cluster;

import io.quorate.admin.cli.client.AdminClient;
import io.quorate.admin.cli.client.AdminException;
import io.quorate.admin.v1.ClusterServiceGrpc;
import io.quorate.admin.v1.GetStatusRequest;
import io.quorate.admin.v1.GetStatusResponse;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Asks for the status of the cluster until a command has nothing left to wait for. */
final class StatusWait {

  private final AdminClient client;
  private final GetStatusRequest request;
  private final @Nullable Duration limit;
  private final Function<String, AdminException> failure;
  private GetStatusResponse last = GetStatusResponse.getDefaultInstance();

  /**
   * @param limit for each wait; null for none
   * @param failure makes the error from the reason why a wait has not come to its end
   */
  StatusWait(
      AdminClient client,
      GetStatusRequest request,
      @Nullable Duration limit,
      Function<String, AdminException> failure) {
    this.client = client;
    this.request = request;
    this.limit = limit;
    this.failure = failure;
  }

  GetStatusResponse read() {
    last = client.call(ClusterServiceGrpc.getGetStatusMethod(), request);
    return last;
  }

  /**
   * Returns the status that was read last.
   *
   * @param obstacle calls {@link #read}, and says what the command waits for; null if it is done
   */
  GetStatusResponse await(long pollMs, Supplier<@Nullable String> obstacle) {
    long begin = System.nanoTime();
    for (String reason = obstacle.get(); reason != null; reason = obstacle.get()) {
      if (limit != null && System.nanoTime() - begin >= limit.toNanos()) {
        throw failure.apply(reason);
      }
      try {
        Thread.sleep(pollMs);
      } catch (InterruptedException e) {
        throw failure.apply("interrupted");
      }
    }
    return last;
  }
}
