package io.quorate.raftqueue.link;

import io.quorate.link.v1.JoinReply;
import io.quorate.link.v1.JoinRequest;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.raftqueue.thread.DaemonThreads;
import io.quorate.raftqueue.thread.PacedTask;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandler;
import org.apache.ratis.thirdparty.io.netty.util.internal.ThreadExecutorMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts the links that other nodes open. Closes a link when the other node is silent or does not
 * read, so that a frozen node is detected. Thread-safe.
 */
public final class LinkServer implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(LinkServer.class);
  private static final int CHECK_MS = 500;
  private static final int MAX_LOGGED_REJECTIONS = 100;

  /** The first bytes of a link, in ISO 8859-1. */
  public static final String MAGIC = LinkStream.MAGIC;

  private final LinkIdentity identity;
  private final Supplier<LinkListener> listener;
  private final SettingValues settings;
  private final Set<InboundLink> links = ConcurrentHashMap.newKeySet();

  /** Links whose other side has not introduced itself. */
  private final Set<InboundLink> unidentified = ConcurrentHashMap.newKeySet();

  /** The rejections that were logged since a link last opened. */
  private final Set<String> loggedRejections = ConcurrentHashMap.newKeySet();

  private final Set<Executor> loops = ConcurrentHashMap.newKeySet();
  private final ScheduledExecutorService checker =
      Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("quorate-link-watch"));

  public LinkServer(
      LinkIdentity identity, Supplier<LinkListener> listener, SettingValues settings) {
    this.identity = identity;
    this.listener = listener;
    this.settings = settings;
    PacedTask.schedule(
        checker, CHECK_MS, 4L * CHECK_MS, "check of inbound links", this::closeFailed);
  }

  /** Returns the gRPC service to register at the Raft port. */
  public ServerServiceDefinition service() {
    return ServerServiceDefinition.builder(LinkProtocol.SERVICE)
        .addMethod(LinkProtocol.JOIN, ServerCalls.asyncUnaryCall(this::join))
        .build();
  }

  /** Creates the handler of a connection to the Raft port that begins with {@link #MAGIC}. */
  public ChannelHandler accept() {
    Executor loop = ThreadExecutorMap.currentExecutor();
    if (loop != null) {
      loops.add(loop);
    }
    InboundLink link = new InboundLink(this);
    unidentified.add(link);
    return link.createStream();
  }

  /** The event loops that have served a link. One that is stuck stays here when its links end. */
  public List<Executor> loops() {
    return List.copyOf(loops);
  }

  private void join(JoinRequest request, StreamObserver<JoinReply> out) {
    String cluster = identity.cluster();
    CompletableFuture<JoinReply> joined =
        request.getCluster().equals(cluster)
            ? listener().join(request)
            : RefusedException.future(
                RefusedException.Reason.PRECONDITION_FAILED,
                "wrong cluster.name: expected '%s', got '%s'"
                    .formatted(cluster, request.getCluster()));
    joined.whenComplete(
        (reply, failure) -> {
          if (failure == null) {
            out.onNext(reply);
            out.onCompleted();
          } else {
            boolean isFinal =
                RefusedException.is(failure, RefusedException.Reason.PRECONDITION_FAILED);
            out.onError(
                (isFinal ? Status.FAILED_PRECONDITION : Status.UNAVAILABLE)
                    .withDescription(String.valueOf(RefusedException.cause(failure).getMessage()))
                    .asRuntimeException());
          }
        });
  }

  LinkIdentity identity() {
    return identity;
  }

  LinkListener listener() {
    return listener.get();
  }

  SettingValues settings() {
    return settings;
  }

  /** Logs a rejection once, although the other node tries again every second. */
  void logRejection(int node, String reason) {
    if (loggedRejections.size() >= MAX_LOGGED_REJECTIONS) {
      loggedRejections.clear();
    }
    if (loggedRejections.add(node + " " + reason)) {
      LOG.warn("link from node {} rejected: {}", node, reason);
    }
  }

  /** The other side of a link has introduced itself. */
  void linkOpened(InboundLink link) {
    loggedRejections.clear();
    links.add(link);
    if (checker.isShutdown()) {
      // The port closes later, and this link would keep the stopped node reachable.
      link.close();
      return;
    }
    if (!unidentified.remove(link)) { // closed at the same time
      links.remove(link);
      return;
    }
    // What is still on its way on an earlier route must not follow what comes on the new one.
    for (InboundLink other : links) {
      if (other.replaces(link)) {
        links.remove(link);
        link.close();
        return;
      } else if (link.replaces(other)) {
        other.close();
      }
    }
    if (!link.isProbe()) {
      listener().inboundOpened(link);
      if (!links.contains(link)) { // replaced meanwhile
        listener().inboundClosed(link);
      }
    }
  }

  void linkClosed(InboundLink link) {
    boolean wasUnidentified = unidentified.remove(link);
    if (links.remove(link) && !wasUnidentified && !link.isProbe()) {
      listener().inboundClosed(link);
    }
  }

  private void closeFailed() {
    closeFailed(links);
    closeFailed(unidentified);
  }

  private static void closeFailed(Set<InboundLink> candidates) {
    for (InboundLink link : candidates) {
      String failure = link.findFailure();
      if (failure != null) {
        LOG.info("link from node {} closed: {}", link.node(), failure);
        link.close();
      }
    }
  }

  /** Closes a link whose queue has overflowed, on another thread: the sender may hold locks. */
  void closeOverflowed(InboundLink link) {
    try {
      checker.execute(() -> closeOverflowedNow(link));
    } catch (RejectedExecutionException e) {
      LOG.debug("the server is closed", e);
    }
  }

  private void closeOverflowedNow(InboundLink link) {
    if (links.contains(link)) {
      LOG.warn("link from node {} closed: send queue overflowed", link.node());
      link.close();
    }
  }

  @Override
  public void close() {
    checker.shutdownNow();
    links.forEach(InboundLink::close);
    unidentified.forEach(InboundLink::close);
  }
}
