package io.quorate.raftqueue.api.cluster;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The random id that tells apart clusters with the same name and the same key, such as a cluster
 * and its restored backup. A cluster has an id from level 2 on. The id is empty on a node that does
 * not know it yet.
 */
public final class ClusterId {

  /** So many characters, half of the random bits, pass from a cluster to its restored backup. */
  private static final int INHERITED = 18;

  private ClusterId() {}

  /** Returns the id for a new cluster. */
  public static String random() {
    return UUID.randomUUID().toString();
  }

  /** Returns a new id for a cluster that is restored from a backup of another one. */
  public static String restoredFrom(String saved) {
    String fresh = random();
    return saved.length() < INHERITED
        ? fresh
        : saved.substring(0, INHERITED) + fresh.substring(INHERITED);
  }

  /** Whether two clusters may go back to the same founding. An empty id matches every id. */
  public static boolean mayShareOrigin(String one, String other) {
    return one.isEmpty() || other.isEmpty() || one.regionMatches(0, other, 0, INHERITED);
  }

  /**
   * Returns why two nodes belong to different clusters, or null if they may belong to the same one.
   * An empty id matches every id, because a founder learns the id from the other nodes.
   */
  public static @Nullable String findMismatch(String own, String other) {
    return own.isEmpty() || other.isEmpty() || own.equals(other)
        ? null
        : "wrong cluster with the same name: expected the id " + own + ", got " + other;
  }
}
