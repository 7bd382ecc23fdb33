package io.quorate.admin.cli.backup;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.BlockingClientCall;
import io.quorate.admin.cli.client.AdminClient;
import io.quorate.admin.cli.client.AdminException;
import io.quorate.admin.v1.BackupRequest;
import io.quorate.admin.v1.BackupResponse;
import io.quorate.admin.v1.ClusterServiceGrpc;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * Gives a run what a node sends. After the loss of a node it asks again, for a new moment, and the
 * whole files that have arrived are not sent a second time.
 */
final class BackupDownload {

  /** The node sends something every 5 s. */
  private static final int STALL_SECONDS = 30;

  /** The pauses between them double from a second on, which outlasts a failover. */
  private static final int ATTEMPTS = 5;

  /** An attempt has failed in a way that the next one may not. */
  private static final class Interruption extends Exception {
    private static final long serialVersionUID = 1L;

    Interruption(String reason) {
      super(reason, null, false, false);
    }
  }

  private final AdminClient client;
  private final BackupFormat.Run run;
  private final Consumer<String> notes;
  private boolean hasBegun;
  private long bytes;
  private int failedAttempts;

  BackupDownload(AdminClient client, BackupFormat.Run run, Consumer<String> notes) {
    this.client = client;
    this.run = run;
    this.notes = notes;
  }

  /** What the nodes have sent of the files, in all attempts. */
  long bytes() {
    return bytes;
  }

  int failedAttempts() {
    return failedAttempts;
  }

  /**
   * @throws IOException if the place fails
   * @throws AdminException if the cluster does
   */
  BackupFormat.Saved save() throws IOException {
    try {
      for (int attempt = 1; ; attempt++) {
        try {
          return receive(start(run.beginAttempt()));
        } catch (Interruption e) {
          if (attempt == ATTEMPTS) {
            throw AdminException.failed("the backup failed: " + e.getMessage());
          }
          failedAttempts = attempt;
          notes.accept(
              "attempt %d of %d has failed: %s".formatted(attempt, ATTEMPTS, e.getMessage()));
          client.preferNextNode(); // this one may answer, and yet be cut off from the others
          TimeUnit.SECONDS.sleep(1L << (attempt - 1));
        }
      }
    } catch (InterruptedException e) {
      throw AdminException.failed("the backup was interrupted");
    }
  }

  /** A wrong address or password fails at once, but a node that has answered may come back. */
  private BlockingClientCall<?, BackupResponse> start(ByteString holdings) throws Interruption {
    try {
      BlockingClientCall<?, BackupResponse> call =
          client.stream((channel, ms) -> offer(channel, holdings, ms));
      hasBegun = true;
      return call;
    } catch (AdminException e) {
      if (hasBegun) {
        throw new Interruption(e.text());
      }
      throw e;
    }
  }

  /** A node of 0.4.0 knows no holdings, and each node limits the size of a request. */
  private BlockingClientCall<?, BackupResponse> offer(
      Channel channel, ByteString holdings, long ms) {
    try {
      return call(channel, holdings, ms);
    } catch (StatusRuntimeException e) {
      Status.Code code = e.getStatus().getCode();
      if (holdings.isEmpty()
          || (code != Status.Code.INVALID_ARGUMENT && code != Status.Code.RESOURCE_EXHAUSTED)) {
        throw e;
      }
      BlockingClientCall<?, BackupResponse> whole = call(channel, ByteString.EMPTY, ms);
      notes.accept(
          "everything is copied, because the node refuses the list of the stored files: "
              + reason(e.getStatus()));
      return whole;
    }
  }

  /** Waits for the first response, so that another node is asked if this one does not serve it. */
  private static BlockingClientCall<?, BackupResponse> call(
      Channel channel, ByteString holdings, long ms) {
    BlockingClientCall<?, BackupResponse> call =
        ClusterServiceGrpc.newBlockingV2Stub(channel)
            .backup(BackupRequest.newBuilder().setHoldings(holdings).build());
    AdminClient.read(call, ms);
    return call;
  }

  private BackupFormat.Saved receive(BlockingClientCall<?, BackupResponse> call)
      throws IOException, Interruption, InterruptedException {
    try {
      BackupResponse part;
      while ((part = call.read(STALL_SECONDS, TimeUnit.SECONDS)) != null) {
        if (part.getLast()) {
          return run.commit(part);
        }
        run.write(part);
        bytes += part.getData().size();
      }
      throw brokenCall("it ended early: expected a manifest");
    } catch (StatusException e) {
      throw brokenCall(reason(e.getStatus()));
    } catch (TimeoutException e) {
      call.cancel("no reply", e);
      throw brokenCall("the node sent nothing for %d s".formatted(STALL_SECONDS));
    }
  }

  private Interruption brokenCall(String reason) {
    return new Interruption("the call to %s broke off: %s".formatted(client.lastAddress(), reason));
  }

  private static String reason(Status status) {
    return Objects.requireNonNullElse(status.getDescription(), status.getCode().name());
  }
}
