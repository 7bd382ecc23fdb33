package io.quorate.admin.grpc;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.admin.service.AdminSettings;
import io.quorate.admin.service.BulkyCalls;
import io.quorate.admin.service.Gathering;
import io.quorate.admin.service.LoginRefusedException;
import io.quorate.admin.service.Operation;
import io.quorate.admin.service.Right;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.rights.AnswerPendingException;
import io.quorate.raftqueue.settings.SettingValues;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends the results of futures as gRPC replies, and failures as status codes. */
final class Replies {

  private static final Logger LOG = LoggerFactory.getLogger(Replies.class);

  /** Characters of an error text. Clients of gRPC accept 8 KiB, with up to nine bytes for each. */
  private static final int MAX_TEXT = 800;

  /** Maximum virtual hosts in an error text. */
  private static final int LISTED_VHOSTS = 10;

  private final SettingValues settings;
  private final Semaphore permits;
  private final Executor executor;

  // Reads that wait for a shard must not keep an operator from the lists.
  private final BulkyCalls reads = new BulkyCalls(Runtime.getRuntime().maxMemory());
  private final BulkyCalls lists = new BulkyCalls(Runtime.getRuntime().maxMemory());

  Replies(SettingValues settings, Executor executor) {
    this.settings = settings;
    this.permits = new Semaphore(settings.get(AdminSettings.MAX_CALLS));
    this.executor = executor;
  }

  /**
   * A call.
   *
   * @param user who calls
   * @param callMs after which the call fails
   * @param gathering notes the nodes and shards whose part the reply lacks
   */
  record Call(UserDefinition user, long callMs, Gathering gathering) {

    /** After this time the reply is sent without the missing statistics. */
    long statsMs() {
      return gathering.waitMs();
    }

    /** The caller as a client: a user has its permissions, and the operator all. */
    UserDefinition asClient(String vhost) {
      return Right.asClient(user, vhost);
    }
  }

  /** Runs a call and sends the result of its future. */
  <T> void replyWith(StreamObserver<T> observer, Function<Call, CompletableFuture<T>> action) {
    replyWith(observer, watchEnd(observer), action);
  }

  /**
   * Completes when the caller cancels. A call with a stream of requests needs it from its start.
   */
  static CompletableFuture<?> watchEnd(StreamObserver<?> observer) {
    CompletableFuture<?> cancelled = new CompletableFuture<>();
    if (observer instanceof ServerCallStreamObserver<?> call) {
      // With a handler set, gRPC discards a reply to a cancelled call without an exception.
      call.setOnCancelHandler(() -> cancelled.complete(null));
    }
    return cancelled;
  }

  <T> void replyWith(
      StreamObserver<T> observer,
      CompletableFuture<?> ended,
      Function<Call, CompletableFuture<T>> action) {
    Operation operation = Authorization.operation();
    long longestMs = operation.timeoutMs(requestMs());
    BulkyCalls line =
        switch (operation.cost()) {
          case MESSAGES -> reads;
          case LIST -> lists;
          case SMALL, LONG, FILE -> null;
        };

    Call call = newCall(Authorization.user(), longestMs);
    Executor inContext = Context.current().fixedContextExecutor(executor);
    Supplier<CompletableFuture<T>> work =
        () ->
            AnswerPendingException.repeat(
                () ->
                    ended.isDone()
                        ? CompletableFuture.<T>failedFuture(new TimeoutException())
                        : action.apply(call).thenApply(call.gathering()::mark),
                inContext);
    CompletableFuture<T> future =
        limited(
            () -> line == null ? work.get() : line.run(work, ended, longestMs, inContext), ended);
    Consumer<@Nullable Throwable> audit = Authorization.audit();
    future.whenComplete((value, error) -> audit.accept(error));
    future
        .copy()
        .orTimeout(call.callMs(), TimeUnit.MILLISECONDS)
        .handleAsync((value, error) -> send(observer, call, value, error), executor)
        .whenComplete(
            (sent, error) -> {
              ended.complete(null);
              // Rejected: the server was closed.
              if (error != null
                  && !(RefusedException.cause(error) instanceof RejectedExecutionException)) {
                LOG.error("failed to send an admin reply", error);
              }
            });
  }

  /** Counts a call until it has ended. */
  private <T> CompletableFuture<T> limited(
      Supplier<CompletableFuture<T>> call, CompletableFuture<?> ended) {
    if (!permits.tryAcquire()) {
      return CompletableFuture.failedFuture(tooManyCalls(settings).asRuntimeException());
    }
    ended.thenRun(permits::release);
    try {
      return call.get();
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  static Status tooManyCalls(SettingValues settings) {
    return Status.RESOURCE_EXHAUSTED.withDescription(
        "too many concurrent admin calls: expected at most "
            + settings.get(AdminSettings.MAX_CALLS)
            + "; try again, or use another node");
  }

  private static <T> boolean send(
      StreamObserver<T> observer, Call call, @Nullable T value, @Nullable Throwable error) {
    if (value != null) {
      observer.onNext(value);
      observer.onCompleted();
    } else {
      observer.onError(status(Objects.requireNonNull(error), call.callMs()).asException());
    }
    return true;
  }

  private long requestMs() {
    return settings.millis(AdminSettings.REQUEST_TIMEOUT);
  }

  Call newCall(UserDefinition user) {
    return newCall(user, requestMs());
  }

  /** Statistics get three quarters of the deadline; the rest is for the reply. */
  private Call newCall(UserDefinition user, long longestMs) {
    Deadline deadline = Context.current().getDeadline();
    long callMs = longestMs;
    if (deadline != null) {
      callMs = Math.min(callMs, Math.max(1, deadline.timeRemaining(TimeUnit.MILLISECONDS)));
    }
    return new Call(
        user,
        callMs,
        new Gathering(
            Math.max(1, Math.min(settings.millis(AdminSettings.STATS_TIMEOUT), callMs * 3 / 4))));
  }

  /**
   * The status for a failure.
   *
   * @param callMs after which the call failed, if it did not end in time
   */
  static Status status(Throwable raw, long callMs) {
    Status status = fullStatus(RefusedException.cause(raw), callMs);
    String text = status.getDescription();
    return text == null || text.length() <= MAX_TEXT
        ? status
        : status.withDescription(text.substring(0, MAX_TEXT) + "...");
  }

  private static Status fullStatus(Throwable error, long callMs) {
    if (error instanceof StatusRuntimeException e) {
      return e.getStatus();
    }
    if (error instanceof RefusedException e) {
      return code(e.reason()).withDescription(e.getMessage());
    }
    if (error instanceof LoginRefusedException) {
      return Status.UNAUTHENTICATED.withDescription(error.getMessage());
    }
    if (error instanceof RejectedExecutionException) {
      return Status.UNAVAILABLE.withDescription("the node is shutting down; use another node");
    }
    if (error instanceof TimeoutException) {
      return Status.DEADLINE_EXCEEDED.withDescription(
          "no result within " + callMs + " ms; try again with a longer timeout");
    }
    LOG.error("admin call failed unexpectedly", error);
    return Status.INTERNAL.withDescription(
        "unexpected error: " + error + "; see the log of the node");
  }

  private static Status code(RefusedException.Reason reason) {
    return switch (reason) {
      case NOT_FOUND -> Status.NOT_FOUND;
      case PRECONDITION_FAILED, EXISTS, PROTECTED, RESOURCE_LOCKED -> Status.FAILED_PRECONDITION;
      case ACCESS_REFUSED, NOT_ALLOWED -> Status.PERMISSION_DENIED;
      case COMMAND_INVALID -> Status.INVALID_ARGUMENT;
      case UNAVAILABLE, CONNECTION_FORCED, RESOURCE_EXHAUSTED -> Status.UNAVAILABLE;
    };
  }

  /** The virtual host of a request: clients may leave out the default one. */
  static String vhost(String given) {
    return given.isEmpty() ? "/" : given;
  }

  static StatusRuntimeException invalid(String text) {
    return Status.INVALID_ARGUMENT.withDescription(text).asRuntimeException();
  }

  static StatusRuntimeException notFound(String text) {
    return Status.NOT_FOUND.withDescription(text).asRuntimeException();
  }

  /** Fails if a list is asked for a virtual host that does not exist. An empty name means all. */
  static CompletableFuture<?> requireVhost(Broker broker, UserDefinition user, String vhost) {
    return vhost.isEmpty()
        ? CompletableFuture.completedFuture(null)
        : broker.find(
            () -> broker.catalog().vhost(vhost), () -> noVhost(broker.catalog(), user, vhost));
  }

  /** Names the first virtual hosts that the user may see. */
  static StatusRuntimeException noVhost(Catalog catalog, UserDefinition user, String vhost) {
    List<String> known =
        catalog.vhosts().stream()
            .filter(other -> Right.canSee(user, other.name()))
            .map(other -> "'" + other.name() + "'")
            .toList();
    int listed = Math.min(known.size(), LISTED_VHOSTS);
    return notFound(
        "virtual host '%s' does not exist".formatted(vhost)
            + (listed > 0 ? ": expected one of " + String.join(", ", known.subList(0, listed)) : "")
            + (known.size() > listed ? " and " + (known.size() - listed) + " more" : ""));
  }

  static StatusRuntimeException noQueue(String vhost, String name) {
    return notFound("queue '%s' does not exist in virtual host '%s'".formatted(name, vhost));
  }

  /** Names another virtual host that has such a queue, if the user may see it. */
  static StatusRuntimeException noQueue(
      Catalog catalog, UserDefinition user, String vhost, String name) {
    return catalog.vhosts().stream()
        .map(VhostDefinition::name)
        .filter(other -> Right.canSee(user, other) && catalog.queue(other, name) != null)
        .findFirst()
        .map(
            other ->
                notFound(
                    "queue '%s' does not exist in virtual host '%s', but in '%s': add --vhost %s"
                        .formatted(name, vhost, other, other)))
        .orElseGet(() -> noQueue(vhost, name));
  }
}
