package io.quorate.raftqueue.cluster.membership;

import io.quorate.link.v1.JoinReply;
import io.quorate.link.v1.JoinRequest;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.catalog.CatalogCodec;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import io.quorate.raftqueue.cluster.peer.Members;
import io.quorate.raftqueue.link.JoinClient;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.raftqueue.tls.ClusterKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a node a member of a running cluster, before it starts for the first time.
 *
 * @param cluster name of the cluster
 * @param directory random id of the node's data directory: with the same one it gets the same
 *     number again, so it may ask as often as it likes
 * @param node the number that the node wants to have; 0 for any
 * @param host where the other nodes reach it
 * @param port port of Raft and links
 */
public record ClusterJoin(String cluster, String directory, int node, String host, int port) {

  private static final Logger LOG = LoggerFactory.getLogger(ClusterJoin.class);

  private static final long RETRY_MS = 500;

  /**
   * Asks the nodes of {@code cluster.join} in turn. Blocks until one of them has made the node a
   * member. Stores in the data directory what the node needs to find the others.
   *
   * @param dataDir as in {@code ClusterConfig}
   * @param limit after which it gives up
   * @return the number of the node
   * @throws RefusedException if the node cannot join, or no member has replied in time
   * @throws IOException if a file cannot be read or written
   */
  public int run(SettingValues settings, Path dataDir, Duration limit) throws IOException {
    ClusterKey key = key(settings);
    String seeds = settings.get(ClusterSettings.JOIN);
    boolean isStandby = Boolean.parseBoolean(settings.get(ClusterSettings.STANDBY));
    JoinRequest request =
        JoinRequest.newBuilder()
            .setCluster(cluster)
            .setDirectory(directory)
            .setNode(node)
            .setHost(host)
            .setRaftPort(port)
            .setZone(settings.get(ClusterSettings.ZONE))
            .setRelease(Release.THIS.version())
            .setStandby(isStandby)
            .setMinLevel(Release.LOWEST_SERVED_LEVEL)
            .setMaxLevel(Release.THIS.maxLevel())
            .build();
    long end = System.nanoTime() + limit.toNanos();
    // The latest refusal of each node: one that does not run must not hide what another one says.
    Map<String, String> refusals = new LinkedHashMap<>();
    while (true) {
      for (String seed : seeds.split(",")) {
        try {
          JoinReply reply = ask(seed, key, request);
          Files.createDirectories(dataDir);
          Membership membership = CatalogCodec.decode(reply.getMembership());
          Members.write(dataDir, membership);
          LOG.info("cluster '{}': this is node {} now", cluster, reply.getNode());
          return reply.getNode();
        } catch (RefusedException e) {
          if (e.reason() == Reason.PRECONDITION_FAILED) {
            throw e;
          }
          String refusal = seed + ": " + e.getMessage();
          if (!refusal.equals(refusals.put(seed, refusal))) {
            LOG.info("not joined yet: {}", refusal);
          }
        }
      }
      if (System.nanoTime() > end) {
        throw new RefusedException(
            Reason.UNAVAILABLE,
            "no node of cluster.join has made this node a member within %d s: %s"
                .formatted(limit.toSeconds(), String.join("; ", refusals.values())));
      }
      pause();
    }
  }

  private static @Nullable ClusterKey key(SettingValues settings) throws IOException {
    String file = settings.get(ClusterSettings.KEY);
    return file.isEmpty() ? null : ClusterKey.read(Path.of(file));
  }

  /**
   * Asks a node for the members of its cluster, and changes nothing.
   *
   * @return version 0 if it has not founded one yet; null if it does not tell
   */
  public static @Nullable Membership askMembers(
      String cluster, String address, SettingValues settings) throws IOException {
    JoinRequest question = JoinRequest.newBuilder().setCluster(cluster).setOnlyAsks(true).build();
    try {
      return CatalogCodec.decode(ask(address, key(settings), question).getMembership());
    } catch (RefusedException e) {
      LOG.debug("{} does not name the members of its cluster: {}", address, e.getMessage());
      return null;
    }
  }

  private static JoinReply ask(String seed, @Nullable ClusterKey key, JoinRequest request) {
    int colon = seed.lastIndexOf(':');
    return JoinClient.join(
        seed.substring(0, colon), Integer.parseInt(seed.substring(colon + 1)), key, request);
  }

  private static void pause() {
    try {
      TimeUnit.MILLISECONDS.sleep(RETRY_MS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new RefusedException(Reason.UNAVAILABLE, "interrupted");
    }
  }
}
