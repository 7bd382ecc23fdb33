package io.quorate.admin.http;

import io.quorate.admin.service.LoginRefusedException;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An error reply: the body is {@code {"error": …, "reason": …}}, as RabbitMQ has it. */
final class HttpError extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private static final Logger LOG = LoggerFactory.getLogger(HttpError.class);

  record ErrorView(String error, String reason) {}

  private final int status;
  private final String error;
  private final String reason;

  HttpError(int status, String error, String reason) {
    super(reason, null, false, false);
    this.status = status;
    this.error = error;
    this.reason = reason;
  }

  static HttpError badRequest(String reason) {
    return new HttpError(400, "bad_request", reason);
  }

  static HttpError notFound(String reason) {
    return new HttpError(404, "not_found", reason);
  }

  /** RabbitMQ never says 403, so some clients know only 401. */
  static HttpError notAuthorised(String reason) {
    return new HttpError(401, "not_authorised", reason);
  }

  static HttpError unavailable(String reason) {
    return new HttpError(503, "service_unavailable", reason);
  }

  /** The reply for a failure of a call. */
  static HttpError of(Throwable raw, long timeoutMs) {
    Throwable failure = RefusedException.cause(raw);
    String text = String.valueOf(failure.getMessage());
    if (failure instanceof HttpError error) {
      return error;
    } else if (failure instanceof RefusedException refused) {
      return switch (refused.reason()) {
        case NOT_FOUND -> notFound(text);
        case ACCESS_REFUSED, NOT_ALLOWED -> notAuthorised(text);
        case UNAVAILABLE, CONNECTION_FORCED, RESOURCE_EXHAUSTED -> unavailable(text);
        case EXISTS, PROTECTED -> new HttpError(412, "precondition_failed", text);
        case RESOURCE_LOCKED -> badRequest("RESOURCE_LOCKED - " + text);
        case PRECONDITION_FAILED, COMMAND_INVALID -> badRequest(text);
      };
    } else if (failure instanceof LoginRefusedException) {
      return new HttpError(401, "not_authorized", text);
    } else if (failure instanceof IllegalArgumentException) {
      return badRequest(text);
    } else if (failure instanceof RejectedExecutionException) {
      return unavailable("the node is shutting down; use another node");
    } else if (failure instanceof TimeoutException) {
      return unavailable("no result within " + timeoutMs + " ms; try again");
    }
    LOG.error("HTTP call failed unexpectedly", failure);
    return new HttpError(
        500, "internal_server_error", "unexpected error: " + failure + "; see the log of the node");
  }

  int status() {
    return status;
  }

  ErrorView body() {
    return new ErrorView(error, reason);
  }

  String reason() {
    return reason;
  }
}
