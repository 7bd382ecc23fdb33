package io.quorate.raftqueue.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.link.v1.FromNode;
import io.quorate.link.v1.JoinReply;
import io.quorate.link.v1.JoinRequest;
import io.quorate.link.v1.Ping;
import io.quorate.link.v1.ToNode;
import io.quorate.raftqueue.api.cluster.ReleaseException;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Records the events of links in their order. */
public final class RecordingListener implements LinkListener {
  private final BlockingQueue<String> events = new LinkedBlockingQueue<>();
  final List<String> seen = new CopyOnWriteArrayList<>();
  final List<ToNode> requests = new CopyOnWriteArrayList<>();
  volatile Supplier<Ping> ping = Ping::getDefaultInstance;
  volatile int level = 1;
  volatile String clusterId = "";
  volatile LinkGuard guard = LinkGuard.NONE;
  private final CompletableFuture<InboundLink> inbound = new CompletableFuture<>();

  public void await(String event) throws InterruptedException {
    String next;
    do {
      next = events.poll(30, TimeUnit.SECONDS);
      assertThat(next).as("waiting for: " + event).isNotNull();
    } while (!next.equals(event));
  }

  void clear() {
    events.clear();
  }

  boolean hasInbound() {
    return inbound.isDone();
  }

  InboundLink awaitInbound() throws Exception {
    return inbound.get(30, TimeUnit.SECONDS);
  }

  @Override
  public void inboundOpened(InboundLink link) {
    inbound.complete(link);
  }

  @Override
  public void received(InboundLink link, ToNode message) {
    requests.add(message);
  }

  @Override
  public void inboundHasRoom(InboundLink link) {
    events.add("inbound has room");
  }

  @Override
  public void inboundClosed(InboundLink link) {
    events.add("inbound closed");
  }

  @Override
  public CompletableFuture<JoinReply> join(JoinRequest request) {
    return CompletableFuture.completedFuture(
        JoinReply.newBuilder().setNode(request.getNode()).build());
  }

  @Override
  public void outboundOpened(PeerLink link) {
    events.add("outbound opened");
  }

  @Override
  public void received(PeerLink link, FromNode message) {}

  @Override
  public void outboundClosed(PeerLink link) {
    events.add("outbound closed");
  }

  @Override
  public io.quorate.link.v1.Ping ping() {
    return ping.get();
  }

  @Override
  public int level() {
    return level;
  }

  @Override
  public LinkGuard guard() {
    return guard;
  }

  @Override
  public String clusterId() {
    return clusterId;
  }

  @Override
  public void releaseRefused(ReleaseException reason) {
    events.add(reason.getMessage());
  }

  @Override
  public void clockRead(int node, long clockMs, long ageNanos) {}

  @Override
  public void pinged(int node, io.quorate.link.v1.Ping ping) {
    seen.add("alarms of node " + node);
    events.add("alarms of node " + node);
  }
}
