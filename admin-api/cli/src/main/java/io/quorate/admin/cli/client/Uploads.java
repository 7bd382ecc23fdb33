package io.quorate.admin.cli.client;

import com.google.protobuf.ByteString;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/** Sends data that can be larger than one request may be. */
public final class Uploads {

  private static final int PIECE_BYTES = 32 * 1024;
  private static final long STALL_MS = 30_000;

  private Uploads() {}

  /**
   * Sends the data in pieces, and then a last request. If the node ends the call, its next response
   * says why.
   */
  public static <Q> void send(
      BlockingClientCall<Q, ?> call, ByteString data, Function<ByteString, Q> piece, Q last) {
    boolean isOpen = true;
    for (int from = 0; isOpen && from < data.size(); from += PIECE_BYTES) {
      isOpen =
          write(call, piece.apply(data.substring(from, Math.min(data.size(), from + PIECE_BYTES))));
    }
    if (isOpen && write(call, last)) {
      call.halfClose();
    }
  }

  private static <Q> boolean write(BlockingClientCall<Q, ?> call, Q request) {
    try {
      return call.write(request, STALL_MS, TimeUnit.MILLISECONDS);
    } catch (StatusException e) {
      return false;
    } catch (TimeoutException e) {
      throw AdminException.failed("the node stopped reading the file");
    } catch (InterruptedException e) {
      throw AdminException.failed("the command was interrupted");
    }
  }
}
