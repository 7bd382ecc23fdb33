package io.quorate.admin.grpc;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Deadline;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.quorate.admin.Credentials;
import io.quorate.admin.OperatorKey;
import io.quorate.admin.service.AdminLogin;
import io.quorate.admin.service.AdminSettings;
import io.quorate.admin.service.Admission;
import io.quorate.admin.service.Operation;
import io.quorate.admin.service.Services;
import io.quorate.raftqueue.api.access.ClientOrigin;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.tls.ServerTls;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Decides who may call which method: a user by its tags, or the operator of a node by its {@link
 * OperatorKey}. The node reads the request of a call only then, so strangers take no memory.
 */
final class Authorization implements ServerInterceptor {

  private static final Map<String, Operation> OPERATIONS =
      Arrays.stream(Operation.values())
          .collect(Collectors.toMap(one -> one.name().replace("_", ""), one -> one));

  private static final String PACKAGE = "quorate.admin.v1.";

  /**
   * A call.
   *
   * @param method without the package
   * @param operation null for a method without one, which is refused
   * @param deadline null if the client has none
   */
  private record Caller(
      String method,
      @Nullable Operation operation,
      AdminLogin.Client client,
      @Nullable Deadline deadline) {

    long leftMs() {
      return deadline == null ? Long.MAX_VALUE : deadline.timeRemaining(TimeUnit.MILLISECONDS);
    }
  }

  private static final Context.Key<Caller> CALLER = Context.key("caller");
  private static final Context.Key<AtomicReference<@Nullable UserDefinition>> USER =
      Context.key("user");

  /** The request of a call, once it has arrived. */
  private static final Context.Key<AtomicReference<@Nullable Message>> REQUEST =
      Context.key("request");

  private final Services services;
  private final @Nullable ServerTls tls;

  /**
   * @param tls null without encryption
   */
  Authorization(Services services, @Nullable ServerTls tls) {
    this.services = services;
    this.tls = tls;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    String header = headers.get(Credentials.HEADER);
    MethodDescriptor<Q, R> method = call.getMethodDescriptor();
    Caller caller =
        new Caller(
            method.getFullMethodName().replace(PACKAGE, ""),
            operationOf(method),
            new AdminLogin.Client(
                header, header == null ? certified(call) : null, origin(call, headers)),
            Context.current().getDeadline());
    AtomicReference<@Nullable Message> request = new AtomicReference<>();
    AtomicReference<@Nullable UserDefinition> user = new AtomicReference<>();
    Context context = Context.current().withValues(CALLER, caller, REQUEST, request, USER, user);
    CompletableFuture<Admission> admitted = Admission.of(services.broker(), () -> require(caller));
    LateListener<Q> listener = new LateListener<>(request);
    admitted
        .thenAcceptAsync(
            admission -> listener.start(Contexts.interceptCall(context, call, headers, next)),
            services.executor())
        .thenCompose(started -> listener.received)
        .thenCompose(received -> admitted.join().confirm())
        .thenAcceptAsync(
            known -> {
              user.set(known);
              listener.pass(ServerCall.Listener::onHalfClose);
            },
            services.executor())
        .exceptionallyAsync(
            error -> {
              listener.refuse(
                  call,
                  Replies.status(error, services.settings().millis(AdminSettings.REQUEST_TIMEOUT)));
              return null;
            },
            services.executor());
    return listener;
  }

  /**
   * Keeps the events of a call until it starts, and remembers its request. It leaves the end of the
   * request, which runs the call, to be passed when the rights are confirmed.
   */
  private static final class LateListener<Q> extends ServerCall.Listener<Q> {

    final CompletableFuture<Boolean> received = new CompletableFuture<>();
    private final List<Consumer<ServerCall.Listener<Q>>> early = new ArrayList<>();
    private final AtomicReference<@Nullable Message> request;
    private ServerCall.@Nullable Listener<Q> started;
    private boolean isEnded;

    LateListener(AtomicReference<@Nullable Message> request) {
      this.request = request;
    }

    synchronized void start(ServerCall.Listener<Q> listener) {
      early.forEach(event -> event.accept(listener));
      early.clear();
      started = listener;
    }

    synchronized void pass(Consumer<ServerCall.Listener<Q>> event) {
      if (isEnded) {
        return;
      }
      if (started == null) {
        early.add(event);
      } else {
        event.accept(started);
      }
    }

    /** The handler sees a cancellation, so that an import gives up its file. */
    synchronized void refuse(ServerCall<Q, ?> call, Status status) {
      call.close(status, new Metadata());
      onCancel();
    }

    private synchronized void end(Consumer<ServerCall.Listener<Q>> event) {
      pass(event);
      isEnded = true;
    }

    @Override
    public void onMessage(Q message) {
      request.set((Message) message);
      pass(listener -> listener.onMessage(message));
    }

    @Override
    public void onHalfClose() {
      received.complete(true);
    }

    @Override
    public void onCancel() {
      end(ServerCall.Listener::onCancel);
    }

    @Override
    public void onComplete() {
      end(ServerCall.Listener::onComplete);
    }

    @Override
    public void onReady() {
      pass(ServerCall.Listener::onReady);
    }
  }

  /** The method {@code ListQueues} is the operation {@code LIST_QUEUES}. Null without one. */
  static @Nullable Operation operationOf(MethodDescriptor<?, ?> method) {
    return OPERATIONS.get(String.valueOf(method.getBareMethodName()).toUpperCase(Locale.ROOT));
  }

  /** The operation of the current call. */
  static Operation operation() {
    return Objects.requireNonNull(CALLER.get().operation());
  }

  /** Who makes the current call; the operator has no name. */
  static UserDefinition user() {
    return Objects.requireNonNull(USER.get().get(), "the request is not complete");
  }

  private static ClientOrigin origin(ServerCall<?, ?> call, Metadata headers) {
    return new ClientOrigin(
        address(call, Grpc.TRANSPORT_ATTR_REMOTE_ADDR),
        address(call, Grpc.TRANSPORT_ATTR_LOCAL_ADDR),
        headers.keys().stream().anyMatch(ClientOrigin::isProxyHeader));
  }

  private @Nullable String certified(ServerCall<?, ?> call) {
    SSLSession session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
    return tls == null || session == null ? null : services.login().findCertified(tls, session);
  }

  private static @Nullable InetSocketAddress address(
      ServerCall<?, ?> call, Attributes.Key<SocketAddress> end) {
    return call.getAttributes().get(end) instanceof InetSocketAddress address ? address : null;
  }

  /**
   * Who calls. Fails with UNAUTHENTICATED without valid credentials, with PERMISSION_DENIED without
   * a tag for the method.
   */
  private CompletableFuture<UserDefinition> require(Caller caller) {
    Operation operation = caller.operation();
    return operation == null
        ? RefusedException.future(
            RefusedException.Reason.ACCESS_REFUSED, "unknown method " + caller.method())
        : services.login().authorize(caller.client(), caller.method(), operation, caller::leftMs);
  }

  /** Gives the outcome of the current call to the audit log. */
  static Consumer<@Nullable Throwable> audit() {
    Caller caller = CALLER.get();
    Operation operation = operation();
    String user = user().name(); // a token names another one than the caller
    Message request = REQUEST.get().get();
    return error -> {
      if (request != null) {
        operation.audit(
            caller.method().substring(caller.method().indexOf('/') + 1),
            error == null ? null : String.valueOf(RefusedException.cause(error).getMessage()),
            user,
            caller.client().host(),
            () -> withoutSecrets(request, operation));
      }
    };
  }

  private static String withoutSecrets(Message request, Operation operation) {
    Message.Builder shown = request.toBuilder();
    request.getAllFields().keySet().stream()
        .filter(field -> operation.isSecret(field.getName()))
        .forEach(shown::clearField);
    return TextFormat.printer().emittingSingleLine(true).printToString(shown);
  }
}
