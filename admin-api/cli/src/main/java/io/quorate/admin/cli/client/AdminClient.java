package io.quorate.admin.cli.client;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslContext;
import io.quorate.admin.AnsweringNode;
import io.quorate.admin.Credentials;
import java.net.ConnectException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Sends calls to the first node that replies, and later calls to the same node. Each endpoint has
 * an equal share of the timeout, and a slow one then gets what the others have left. For one
 * thread.
 */
public final class AdminClient implements AutoCloseable {

  private static final int MAX_RESPONSE_BYTES = 32 << 20;

  private static final Pattern TOO_LARGE =
      Pattern.compile("exceeds maximum size (\\d{1,10}): (\\d+)");

  /** The words of gRPC. */
  private static final String CLOSED = "Network closed for unknown reason";

  private final List<Endpoint> endpoints;
  private final Map<Endpoint, ManagedChannel> channels = new HashMap<>();
  private final EventLoopGroup eventLoop =
      new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final Credentials credentials;
  private final Function<Endpoint, @Nullable SslContext> tls;
  private final Function<Endpoint, @Nullable String> obstacle;
  private final Duration timeout;
  private final Gaps gaps;

  /** The node that served the last call, or the first one before any call. */
  private Endpoint preferred;

  private final Departures departures = new Departures();
  private boolean wasRepeated;

  /**
   * @param endpoints at least one, in the order of the attempts
   * @param credentials of all calls
   * @param tls gives null without encryption
   * @param obstacle says why no call may go to an endpoint now; gives null if one may
   * @param timeout for each call, for all endpoints together
   * @param gaps notes what the replies lack
   */
  AdminClient(
      List<Endpoint> endpoints,
      Credentials credentials,
      Function<Endpoint, @Nullable SslContext> tls,
      Function<Endpoint, @Nullable String> obstacle,
      Duration timeout,
      Gaps gaps) {
    this.obstacle = obstacle;
    this.gaps = gaps;
    this.tls = tls;
    this.credentials = credentials;
    this.endpoints = List.copyOf(endpoints);
    this.preferred = endpoints.get(0);
    this.timeout = timeout;
  }

  /**
   * Makes an idempotent call: it can be repeated at another node.
   *
   * @throws AdminException if a node refused the call, or no node replied
   */
  public <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
    return stream((channel, ms) -> send(channel, method, request, ms));
  }

  /**
   * As {@link #call}, for a stream that may take longer than the timeout.
   *
   * @param call receives a channel and the milliseconds until the first response
   */
  public <T> T stream(BiFunction<Channel, Long, T> call) {
    long end = System.nanoTime() + timeout.toNanos();
    Map<Endpoint, String> unreachable = new LinkedHashMap<>();
    List<Endpoint> attempts = new ArrayList<>(endpoints);
    Collections.rotate(attempts, -endpoints.indexOf(preferred));
    Endpoint slow = null;
    boolean hasTimedOut = false;
    String refusal = null;
    wasRepeated = false;
    while (!attempts.isEmpty()) {
      long shareMs =
          Math.max(1, TimeUnit.NANOSECONDS.toMillis(end - System.nanoTime()) / attempts.size());
      Endpoint endpoint = attempts.remove(0);
      long departed = departures.count();
      try {
        T result = call.apply(channel(endpoint), shareMs);
        preferred = endpoint;
        return result;
      } catch (StatusRuntimeException e) {
        // A node without room for a call refuses it before it begins.
        wasRepeated |=
            departures.count() > departed
                && e.getStatus().getCode() != Status.Code.RESOURCE_EXHAUSTED;
        if (isFromNode(e)) {
          refusal = text(e);
          if (e.getStatus().getCode() != Status.Code.UNAVAILABLE
              && e.getStatus().getCode() != Status.Code.RESOURCE_EXHAUSTED) {
            preferred = endpoint;
            throw AdminException.failed(refusal);
          }
        } else {
          failIfTooLarge(e);
          unreachable.put(endpoint, endpoint + " " + reason(e, shareMs));
          if (e.getStatus().getCode() == Status.Code.DEADLINE_EXCEEDED) {
            hasTimedOut = true;
            slow = attempts.isEmpty() ? null : endpoint; // the last one had all the time left
          }
        }
        if (attempts.isEmpty() && slow != null && end - System.nanoTime() > 0) {
          attempts.add(slow);
          slow = null;
        }
      }
    }
    if (refusal != null) {
      throw AdminException.failed(refusal);
    }
    throw AdminException.unreachable(
        "no node replied: "
            + String.join("; ", unreachable.values())
            + "; set the addresses with --endpoint or QUORATE_ADMIN"
            + (hasTimedOut ? ", or give busy nodes more time with --timeout" : ""));
  }

  /** As {@link #call}, for a command that uses only what the node itself knows of the reply. */
  public <Q, R> R callIgnoringGaps(MethodDescriptor<Q, R> method, Q request) {
    R reply = call(method, request);
    gaps.forget(Objects.requireNonNull(reply).getClass());
    return reply;
  }

  /** The address of the node that replied last. */
  public String lastAddress() {
    return preferred.toString();
  }

  /** Lets the next call begin with the endpoint after the one that replied last. */
  public void preferNextNode() {
    preferred = endpoints.get((endpoints.indexOf(preferred) + 1) % endpoints.size());
  }

  /** Whether an earlier attempt of the last call has reached a node, and may have taken effect. */
  public boolean wasRepeated() {
    return wasRepeated;
  }

  /**
   * Makes a call that is not idempotent, at the node that replied last. It is not repeated.
   *
   * @throws AdminException if the node refused the call, or did not reply; then it may have taken
   *     effect
   */
  public <Q, R> R callOnce(MethodDescriptor<Q, R> method, Q request) {
    long timeoutMs = timeout.toMillis();
    try {
      return send(channel(preferred), method, request, timeoutMs);
    } catch (StatusRuntimeException e) {
      if (isFromNode(e)) {
        throw AdminException.failed(text(e));
      }
      failIfTooLarge(e);
      throw AdminException.unreachable(
          preferred + " " + reason(e, timeoutMs) + "; the command may have taken effect");
    }
  }

  /**
   * Reads the next response of a {@link #stream}.
   *
   * @return null after the last one
   */
  public static <R> @Nullable R read(BlockingClientCall<?, R> stream, long timeoutMs) {
    try {
      return stream.read(timeoutMs, TimeUnit.MILLISECONDS);
    } catch (StatusException e) {
      throw new StatusRuntimeException(e.getStatus(), e.getTrailers());
    } catch (TimeoutException e) {
      stream.cancel("no reply", e);
      throw Status.DEADLINE_EXCEEDED.asRuntimeException();
    } catch (InterruptedException e) {
      throw Status.CANCELLED.asRuntimeException();
    }
  }

  private <Q, R> R send(Channel channel, MethodDescriptor<Q, R> method, Q request, long ms) {
    CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(ms, TimeUnit.MILLISECONDS);
    return gaps.note(request, ClientCalls.blockingUnaryCall(channel, method, options, request));
  }

  /** Loads the classes of a client. A channel connects only for a call, so nothing is sent. */
  static void loadClasses() {
    Endpoint unused = new Endpoint("127.0.0.1", 1);
    try (AdminClient client =
        new AdminClient(
            List.of(unused),
            Credentials.NONE,
            endpoint -> null,
            endpoint -> null,
            Duration.ZERO,
            new Gaps())) {
      client.channel(unused);
    }
  }

  /** Each call is checked, because another program can take the port of a node that restarts. */
  private ManagedChannel channel(Endpoint endpoint) {
    String reason = obstacle.apply(endpoint);
    if (reason != null) {
      throw Status.UNAVAILABLE.withCause(new ConnectException(reason)).asRuntimeException();
    }
    return channels.computeIfAbsent(
        endpoint,
        key ->
            newBuilder(key)
                .eventLoopGroup(eventLoop)
                .channelType(NioSocketChannel.class)
                .intercept(credentials, departures)
                .proxyDetector(address -> null)
                .disableRetry()
                .maxInboundMessageSize(MAX_RESPONSE_BYTES)
                .build());
  }

  private NettyChannelBuilder newBuilder(Endpoint endpoint) {
    NettyChannelBuilder builder = NettyChannelBuilder.forAddress(endpoint.host(), endpoint.port());
    SslContext context = tls.apply(endpoint);
    return context == null ? builder.usePlaintext() : builder.sslContext(context);
  }

  /** Whether a node has ended the call with an answer, so that its outcome is known. */
  public static boolean isFromNode(StatusRuntimeException e) {
    Metadata trailers = e.getTrailers();
    return trailers != null && trailers.containsKey(AnsweringNode.KEY);
  }

  /** gRPC refuses such a request before the node sees it, so the node has not signed the answer. */
  private static void failIfTooLarge(StatusRuntimeException e) {
    Matcher sizes = TOO_LARGE.matcher(text(e));
    if (sizes.find() && Long.parseLong(sizes.group(1)) != MAX_RESPONSE_BYTES) {
      throw AdminException.failed(
          "the request is too large: expected at most %s bytes (admin.request-bytes), got %s"
              .formatted(sizes.group(1), sizes.group(2)));
    }
  }

  private static String text(StatusRuntimeException e) {
    String description = e.getStatus().getDescription();
    return description == null ? e.getStatus().getCode().name() : description;
  }

  private static String reason(StatusRuntimeException e, long shareMs) {
    Throwable cause = e.getStatus().getCause();
    return switch (e.getStatus().getCode()) {
      case DEADLINE_EXCEEDED -> "no reply within " + shareMs + " ms";
      case UNAVAILABLE ->
          cause == null
              ? text(e).replace(CLOSED, "closed the connection (a node with TLS needs --ca)")
              : describe(cause);
      case UNIMPLEMENTED, INTERNAL, UNKNOWN -> "is not a Quorate admin port (" + text(e) + ")";
      default -> text(e);
    };
  }

  private static String describe(Throwable failure) {
    if (failure instanceof NotSslRecordException) {
      return "does not use TLS (leave out --ca)";
    }
    return failure.getCause() instanceof CertificateException
        ? "has a certificate that has expired, is for another host name, or is not from the"
            + " authority in --ca"
        : rootMessage(failure);
  }

  private static String rootMessage(Throwable error) {
    Throwable root = error;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    @Nullable String message = root.getMessage();
    return message == null || message.isBlank()
        ? root.getClass().getSimpleName()
        : message.lines().findFirst().orElse(message);
  }

  /** Waits for the event loop, since the exit of the JVM would otherwise take 300 ms longer. */
  @Override
  public void close() {
    channels.values().forEach(ManagedChannel::shutdownNow);
    eventLoop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2, TimeUnit.SECONDS);
  }
}
