package io.quorate.raftqueue.cluster;

import io.quorate.link.v1.Ping;
import io.quorate.raftqueue.api.failure.IdentityException;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import io.quorate.raftqueue.cluster.membership.KeyChange;
import io.quorate.raftqueue.cluster.membership.ProcessGuard;
import io.quorate.raftqueue.cluster.peer.Members;
import io.quorate.raftqueue.cluster.peer.NodeLinks;
import io.quorate.raftqueue.thread.DaemonThreads;
import io.quorate.raftqueue.thread.PacedTask;
import io.quorate.raftqueue.tls.ClusterKey;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the periodic work of the {@link ProcessGuard} and the {@link KeyChange}, and ends a process
 * that is refused. It has a thread of its own, because it waits for disks. Thread-safe.
 */
final class NodeIdentity implements ProcessGuard.Listener, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeIdentity.class);
  private static final long TICK_MS = 2_000;
  private static final long IDLE_TICK_MS = 10_000;
  private static final long CHECK_MS = 500;
  private static final long IDLE_CHECK_MS = 2_000;

  private final NodeBasics self;
  private final BooleanSupplier isAwaitingFounders;
  private final ProcessGuard guard;
  private final @Nullable KeyChange keyChange;
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("quorate-identity"));

  /** The latest incarnation of this node that another node has named. */
  private volatile long namedIncarnation;

  NodeIdentity(
      NodeBasics self, Members members, NodeLinks links, BooleanSupplier isAwaitingFounders)
      throws IOException {
    this.self = self;
    this.isAwaitingFounders = isAwaitingFounders;
    ClusterConfig config = self.config();
    ClusterKey key = self.key();
    this.guard =
        new ProcessGuard(
            config, self.incarnation(), members::current, links, self.losses()::isRefused, this);
    self.problems().add(guard);
    String file = config.settings().get(ClusterSettings.KEY);
    if (key == null || file.isEmpty()) {
      this.keyChange = null;
    } else {
      this.keyChange =
          new KeyChange(config.nodeId(), Path.of(file), key, members::current, System::nanoTime);
      self.problems().add(keyChange);
      key.onRevocation(
          () -> links.peers().forEach(link -> link.reconnect("the cluster key is replaced")));
    }
  }

  ProcessGuard guard() {
    return guard;
  }

  void start() {
    PacedTask.schedule(thread, CHECK_MS, IDLE_CHECK_MS, "check of the identity", this::check);
    self.lifecycle()
        .announced()
        .thenRunAsync(
            () -> {
              tick();
              PacedTask.schedule(thread, TICK_MS, IDLE_TICK_MS, "history of runs", this::tick);
            },
            thread);
  }

  void report(Ping.Builder ping) {
    ping.setRun(guard.run());
    if (keyChange != null) {
      ping.addAllKeys(keyChange.report());
    }
  }

  void read(int node, Ping ping) {
    if (keyChange != null) {
      keyChange.read(node, ping.getKeysList());
    }
  }

  private void tick() {
    try {
      guard.tick();
    } catch (IOException e) {
      LOG.debug("the tick is not stored, and so not told: {}", e.toString());
    }
  }

  private void check() {
    long inCatalog = self.catalog().incarnation(self.id());
    if ((namedIncarnation > 0 || inCatalog > self.incarnation())
        && !self.lifecycle().failed().isDone()) {
      endOutdated(Math.max(namedIncarnation, inCatalog));
    }
    if (keyChange != null) {
      keyChange.check();
    }
  }

  /** The catalog and the shards ignore every request of an earlier incarnation. */
  private void endOutdated(long later) {
    try {
      Incarnation.skipPast(self.config().dataDir(), later);
      self.lifecycle()
          .fail(
              new IdentityException(
                  "the cluster knows a later start of node %d than this one: the clock was set back, or another process has used this node.id"
                      .formatted(self.id()),
                  true));
    } catch (IOException e) {
      self.lifecycle().fail(e);
    }
  }

  @Override
  public void onOutdated(long incarnation) {
    namedIncarnation = incarnation;
  }

  @Override
  public void onRefused(String reason) {
    self.lifecycle().fail(new IdentityException(reason, false));
  }

  /** An empty node asks the others at each start, and then joins their cluster. */
  @Override
  public void onUnknown(String reason) {
    if (isAwaitingFounders.getAsBoolean()) {
      self.lifecycle()
          .fail(new IdentityException("another node runs a cluster without this one", true));
    } else {
      onRefused(reason);
    }
  }

  /** Waits for a tick, which must not overwrite one of the next process. */
  @Override
  public void close() {
    thread.shutdownNow();
    DaemonThreads.isRunningAfter(thread, 1_000);
  }
}
