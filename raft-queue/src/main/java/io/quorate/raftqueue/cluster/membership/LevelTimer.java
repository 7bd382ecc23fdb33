package io.quorate.raftqueue.cluster.membership;

import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.admin.Upgrade;
import io.quorate.raftqueue.api.cluster.Release;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides at the leader of the catalog when the level of the cluster rises by itself. A new leader
 * starts the time anew. For one thread at a time.
 */
public final class LevelTimer {

  private final long delayNanos;

  /** Null while a node does not support a higher level. */
  private @Nullable Long possibleSince;

  /**
   * @param delay how long all nodes must have supported a higher level; zero for never
   */
  public LevelTimer(Duration delay) {
    this.delayNanos = delay.toNanos();
  }

  /**
   * To be called every second.
   *
   * @param level of the cluster
   * @param nodes all that take part
   * @param nanoTime of a monotonic clock
   * @return the level that the cluster should have now
   */
  public int next(int level, List<ClusterStatus.Node> nodes, long nanoTime) {
    Upgrade upgrade = Upgrade.of(level, nodes);
    if (level < Release.LOWEST_SERVED_LEVEL
        && upgrade.isPossible()
        && upgrade.to() >= Release.THIS.maxLevel()) {
      // No node serves clients now. The lowest level that ends this keeps the way back one release.
      return Release.LOWEST_SERVED_LEVEL;
    }
    if (delayNanos == 0 || !upgrade.isPossible()) {
      possibleSince = null;
      return level;
    }
    if (possibleSince == null) {
      possibleSince = nanoTime;
    }
    return nanoTime - possibleSince >= delayNanos ? upgrade.to() : level;
  }

  /** This node does not lead the catalog. */
  public void stop() {
    possibleSince = null;
  }
}
