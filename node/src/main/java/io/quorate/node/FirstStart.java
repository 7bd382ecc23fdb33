package io.quorate.node;

import io.quorate.node.config.Configuration;
import io.quorate.node.config.NodeAddress;
import io.quorate.node.config.NodeSettings;
import io.quorate.node.lifecycle.DataDirectory;
import io.quorate.node.lifecycle.ExitCode;
import io.quorate.node.lifecycle.StartException;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import io.quorate.raftqueue.cluster.membership.ClusterJoin;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.raftqueue.thread.DaemonThreads;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives a new data directory its node. A node of {@code cluster.nodes} first asks the others: if
 * they run a cluster without it, as after a restore, it joins that cluster. Without an answer it
 * keeps its number, and {@code Founding} lets it wait for the others. Used by one thread.
 */
final class FirstStart {
  private static final Logger LOG = LoggerFactory.getLogger("Node");
  private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(60);
  private static final int CONNECT_TIMEOUT_MS = 1_500;
  private static final int RETRY_MS = 500;

  /** For a node that listens and does not answer: it may be busy, or hang for ever. */
  private static final int MAX_QUESTIONS = 3;

  /**
   * @param members of the cluster that the node runs; null while it restores a backup
   */
  private record Answer(NodeAddress node, @Nullable Membership members) {}

  private final Configuration settings;
  private final DataDirectory data;
  private final NodeAddress self;

  FirstStart(Configuration settings, DataDirectory data) {
    this.settings = settings;
    this.data = data;
    this.self = settings.thisNode();
  }

  /** Returns the number of the node, or 0 if it must stop before it has one. */
  int findNumber(CompletableFuture<ExitCode> stop) throws StartException, IOException {
    if (settings.joins()) {
      return join(settings.settings());
    }
    Answer answer = askOthers();
    if (answer == null) {
      return self.id();
    }
    if (!settings.get(ClusterSettings.RESTORE).isEmpty()) {
      throw new StartException(
          ExitCode.CONFIGURATION,
          "cluster.restore would found a second cluster, since node %s %s. To become a member there, start this node without the setting. To restore here, first stop the other nodes and empty their data directories"
              .formatted(
                  answer.node(),
                  answer.members() == null ? "restores a backup too" : "already runs one"));
    }
    if (answer.members() == null) {
      LOG.info("waiting: node {} restores a backup", answer.node());
    }
    while (!stop.isDone()) {
      Membership members = answer == null ? null : answer.members();
      if (answer != null && members != null) {
        return enter(members.nodes().get(self.id()), answer.node());
      }
      stop.copy().completeOnTimeout(ExitCode.STOPPED, RETRY_MS, TimeUnit.MILLISECONDS).join();
      answer = askOthers();
    }
    return 0;
  }

  /**
   * Returns the number of this node in the cluster that another node runs.
   *
   * @param known the node that has this number there; null if none has
   */
  private int enter(Membership.@Nullable Node known, NodeAddress member)
      throws StartException, IOException {
    if (known != null && known.state() == Membership.State.REMOVED) {
      throw new StartException(
          ExitCode.CONFIGURATION,
          "node %d was removed from the cluster, and a new node needs a new number: replace the settings node.id and cluster.nodes by cluster.join = %s"
              .formatted(self.id(), address(member)));
    }
    return known == null
            || known.state() == Membership.State.REPLACING
            || known.directory().equals(data.id())
        ? join(settings.settings().with(ClusterSettings.JOIN, address(member)))
        : self.id();
  }

  /** Returns the first answer of a node that runs or restores a cluster; null if none does. */
  private @Nullable Answer askOthers() {
    CompletableFuture<Answer> first = new CompletableFuture<>();
    CompletableFuture<?>[] questions =
        settings.clusterNodes().stream()
            .filter(node -> node.id() != self.id())
            .map(
                node ->
                    CompletableFuture.runAsync(
                        () -> ask(node, first),
                        task -> DaemonThreads.of(task, "quorate-first-start").start()))
            .toArray(CompletableFuture<?>[]::new);
    CompletableFuture.anyOf(first, CompletableFuture.allOf(questions)).join();
    return first.isDone() ? first.join() : null;
  }

  private void ask(NodeAddress node, CompletableFuture<Answer> first) {
    for (int asked = 0; asked < MAX_QUESTIONS && !first.isDone(); asked++) {
      try (Socket connection = new Socket()) {
        connection.connect(new InetSocketAddress(node.host(), node.raftPort()), CONNECT_TIMEOUT_MS);
        Membership members =
            ClusterJoin.askMembers(
                settings.get(NodeSettings.CLUSTER_NAME), address(node), settings.settings());
        if (members != null && members.version() == 0) {
          return;
        }
        if (members != null || RestoreSign.isAt(connection)) {
          first.complete(new Answer(node, members));
        }
      } catch (IOException e) {
        LOG.debug("node {} does not run: {}", node, e.toString());
        return;
      }
    }
  }

  private static String address(NodeAddress node) {
    return node.host() + ":" + node.raftPort();
  }

  private int join(SettingValues values) throws StartException, IOException {
    try {
      return new ClusterJoin(
              settings.get(NodeSettings.CLUSTER_NAME),
              data.id(),
              self.id(),
              self.host(),
              self.raftPort())
          .run(values, data.path().resolve(DataContents.CLUSTER), JOIN_TIMEOUT);
    } catch (RefusedException e) {
      throw new StartException(ExitCode.CONFIGURATION, "cannot join: " + e.getMessage());
    }
  }
}
