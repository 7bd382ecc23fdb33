package io.quorate.raftqueue.api.failure;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** A request was refused; the message tells why. Carries no stack trace. */
public final class RefusedException extends RuntimeException {

  /** Maps to the error codes of each protocol. */
  public enum Reason {
    NOT_FOUND,
    /** A definition exists with other properties, or a condition (if-unused) does not hold. */
    PRECONDITION_FAILED,
    /** What was to be created, and not replaced, has a name that is taken. */
    EXISTS,
    /** An administrator has protected the virtual host from deletion. */
    PROTECTED,
    /** Exclusive to another connection. */
    RESOURCE_LOCKED,
    /** A reserved name, an exclusive consumer or a missing permission. */
    ACCESS_REFUSED,
    /** The protocol does not have what the request names, such as an exchange type. */
    COMMAND_INVALID,
    /** No reply in time: no leader, or no majority. */
    UNAVAILABLE,
    /** The user may not enter the virtual host, or has reached a limit of connections. */
    NOT_ALLOWED,
    /** The broker ends a connection: for an operator, a deleted user, or its own shutdown. */
    CONNECTION_FORCED,
    /** A connection holds more memory than it may. */
    RESOURCE_EXHAUSTED
  }

  private static final long serialVersionUID = 1L;
  private final Reason reason;
  private final transient List<String> shorterTexts;

  public RefusedException(Reason reason, String text) {
    this(reason, text, List.of());
  }

  public RefusedException(Reason reason, String text, List<String> shorterTexts) {
    super(text, null, false, false);
    this.reason = reason;
    this.shorterTexts = shorterTexts;
  }

  public static RefusedException noQueue(String name, String vhost) {
    return new RefusedException(
        Reason.NOT_FOUND, "no queue '" + name + "' in vhost '" + vhost + "'");
  }

  public static RefusedException noStream() {
    return new RefusedException(Reason.PRECONDITION_FAILED, "expected a stream, got a queue");
  }

  public static RefusedException noExchange(String name, String vhost) {
    return new RefusedException(
        Reason.NOT_FOUND, "no exchange '" + name + "' in vhost '" + vhost + "'");
  }

  public static RefusedException defaultExchange() {
    return new RefusedException(
        Reason.ACCESS_REFUSED, "operation not permitted on the default exchange");
  }

  /** A future that has failed with this exception. */
  public static <T> CompletableFuture<T> future(Reason reason, String text) {
    return CompletableFuture.failedFuture(new RefusedException(reason, text));
  }

  /** Whether a request failed with this exception, for this reason. */
  public static boolean is(@Nullable Throwable failure, Reason reason) {
    return failure != null
        && cause(failure) instanceof RefusedException refused
        && refused.reason == reason;
  }

  /** The failure of a request, without the exceptions that futures wrap around it. */
  public static Throwable cause(Throwable failure) {
    Throwable cause = failure;
    while (cause instanceof CompletionException && cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause;
  }

  /** For a request that a node takes only at a feature level at which it serves clients. */
  public static RefusedException levelTooLow() {
    return new RefusedException(
        Reason.UNAVAILABLE,
        "the node waits for a higher feature level: see 'quorate cluster status'");
  }

  public Reason reason() {
    return reason;
  }

  /** The texts for a reply that has no room for the whole message, the best first. */
  public List<String> shorterTexts() {
    return shorterTexts;
  }
}
