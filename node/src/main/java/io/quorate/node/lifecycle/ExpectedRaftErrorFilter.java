package io.quorate.node.lifecycle;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import java.io.IOException;
import java.util.Arrays;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Marker;

/**
 * Drops log messages with stack traces that Ratis writes in normal operation:
 *
 * <ul>
 *   <li>requests to a group that is starting or stopping, or does not lead;
 *   <li>leadership transfers to an unreachable node, which the caller reports in one line;
 *   <li>replies while a leader steps down, which exceed its count of pending requests;
 *   <li>votes that cannot be written to a full disk, which the replica reports in one line;
 *   <li>connections that a gRPC server accepts just as it stops, and then closes. The server of the
 *       admin API has the same code.
 * </ul>
 */
public final class ExpectedRaftErrorFilter extends TurboFilter {

  private static final String PACKAGE = "org.apache.ratis.protocol.exceptions.";

  private static final Set<String> EXPECTED =
      Set.of(
          PACKAGE + "ServerNotReadyException",
          PACKAGE + "LeaderNotReadyException",
          PACKAGE + "NotLeaderException",
          PACKAGE + "LeaderSteppingDownException",
          PACKAGE + "AlreadyClosedException");

  private static final String LOG_IS_CLOSED = "SegmentedRaftLog is expected to be opened but it is";

  private static final String PENDING_REQUESTS = "org.apache.ratis.server.impl.PendingRequests";

  private static final String ELECTIONS = "org.apache.ratis.server.impl.LeaderElection";

  private static final String TRANSFERS = "org.apache.ratis.server.impl.TransferLeadership";

  @Override
  public FilterReply decide(
      @Nullable Marker marker,
      Logger logger,
      Level level,
      @Nullable String format,
      Object @Nullable [] params,
      @Nullable Throwable failure) {
    Throwable thrown = failure == null ? last(params) : failure;
    boolean failedTransfer = thrown != null && logger.getName().equals(TRANSFERS);
    boolean unwrittenVote = thrown instanceof IOException && logger.getName().equals(ELECTIONS);
    return failedTransfer || unwrittenVote || isExpected(thrown)
        ? FilterReply.DENY
        : FilterReply.NEUTRAL;
  }

  /** The throwable among the arguments of a message. Logback extracts it only later. */
  private static @Nullable Throwable last(Object @Nullable [] params) {
    return params != null
            && params.length > 0
            && params[params.length - 1] instanceof Throwable failure
        ? failure
        : null;
  }

  /** The message of a failed state check of Ratis, or an empty text. */
  private static String failedCheck(Throwable failure) {
    return failure instanceof IllegalStateException && failure.getMessage() != null
        ? failure.getMessage()
        : "";
  }

  private static boolean isClosedLog(Throwable failure) {
    return failedCheck(failure).contains(LOG_IS_CLOSED);
  }

  private static boolean isReplyWhileSteppingDown(Throwable failure) {
    return failedCheck(failure).startsWith("available = -")
        && Arrays.stream(failure.getStackTrace())
            .anyMatch(frame -> frame.getClassName().startsWith(PENDING_REQUESTS));
  }

  /** Compares the ends of names, because Ratis has gRPC and Netty in packages of its own. */
  private static boolean isConnectionToStoppedServer(Throwable failure) {
    return failure.getClass().getName().endsWith("io.netty.util.IllegalReferenceCountException")
        && Arrays.stream(failure.getStackTrace())
            .anyMatch(
                frame ->
                    frame.getClassName().contains("io.grpc.netty.NettyServer$")
                        && frame.getMethodName().equals("initChannel"));
  }

  private static boolean isExpected(@Nullable Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (EXPECTED.contains(cause.getClass().getName())
          || isClosedLog(cause)
          || isReplyWhileSteppingDown(cause)
          || isConnectionToStoppedServer(cause)) {
        return true;
      }
    }
    return false;
  }
}
