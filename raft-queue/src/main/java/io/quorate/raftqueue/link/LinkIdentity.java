package io.quorate.raftqueue.link;

import io.quorate.link.v1.Hello;
import io.quorate.raftqueue.api.cluster.ClusterId;
import io.quorate.raftqueue.api.cluster.Release;
import org.jspecify.annotations.Nullable;

/**
 * The identity with which this node introduces itself on a link.
 *
 * @param cluster name of the cluster
 * @param node number of the node
 * @param incarnation rises with every start of the node
 */
public record LinkIdentity(String cluster, int node, long incarnation) {

  /**
   * @param level of the cluster; 0 if this node does not know it yet
   */
  Hello hello(int level) {
    return Hello.newBuilder()
        .setCluster(cluster)
        .setNode(node)
        .setIncarnation(incarnation)
        .setRelease(Release.THIS.version())
        .setMinLevel(Release.THIS.minLevel())
        .setMaxLevel(Release.THIS.maxLevel())
        .setLevel(level)
        .build();
  }

  /** Returns the introduction with all that this node knows about its cluster now. */
  Hello hello(LinkListener own) {
    return hello(own.level()).toBuilder().setClusterId(own.clusterId()).setReadsParts(true).build();
  }

  static Release release(Hello hello) {
    return new Release(hello.getRelease(), hello.getMinLevel(), hello.getMaxLevel());
  }

  /**
   * Why a link is not possible.
   *
   * @param isOtherCluster whether {@link #findOtherCluster} gave the reason
   */
  record Mismatch(String reason, boolean isOtherCluster) {}

  /**
   * Returns why a link to another node is not possible, or null if it is.
   *
   * @param expectedNode the node that this node wants to reach; 0 if the other one opened the link
   */
  @Nullable Mismatch findMismatch(Hello other, int expectedNode, LinkListener own) {
    if (!other.getCluster().equals(cluster)) {
      return new Mismatch(
          "wrong cluster: expected '" + cluster + "', got '" + other.getCluster() + "'", false);
    }
    String otherCluster = findOtherCluster(other, own);
    if (otherCluster != null) {
      return new Mismatch(otherCluster, true);
    }
    if (expectedNode != 0 && other.getNode() != expectedNode) {
      return new Mismatch(
          "wrong node: expected node " + expectedNode + ", got node " + other.getNode(), false);
    }
    if (other.getToNode() != 0 && other.getToNode() != node) {
      return new Mismatch(
          "wrong node: expected a link to node %d, got one to node %d"
              .formatted(node, other.getToNode()),
          false);
    }
    if (other.getNode() == node) {
      return new Mismatch(
          "wrong node: expected another node, got node " + node + ", which is this node", false);
    }
    if (other.getMaxLevel() < Release.LOWEST_SERVED_LEVEL) {
      return new Mismatch(
          "wrong release: expected support of level %d, got %s. Start release %s on all nodes, or go back to the older release and upgrade one release at a time"
              .formatted(Release.LOWEST_SERVED_LEVEL, release(other), Release.THIS.version()),
          false);
    }
    int level = own.level();
    if (level > 0 && !release(other).supports(level)) {
      return new Mismatch(
          "wrong release: expected support of level " + level + ", got " + release(other), false);
    }
    return null;
  }

  /**
   * Returns why the other node belongs to another cluster with the same name, or null. Open links
   * are checked too, because this node may learn the id of its cluster after a link has opened.
   */
  static @Nullable String findOtherCluster(Hello other, LinkListener own) {
    return ClusterId.findMismatch(own.clusterId(), other.getClusterId());
  }
}
