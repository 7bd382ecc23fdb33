package io.quorate.raftqueue.api.cluster;

/**
 * The running release does not support the level of the cluster: the node stops, and needs another
 * release.
 */
public final class ReleaseException extends IllegalStateException {

  private static final long serialVersionUID = 1L;

  /**
   * @param level of the cluster
   * @param needed the release to start instead, such as {@code release 0.4.0}
   */
  public ReleaseException(Release running, int level, String needed) {
    super(
        "this release cannot run in the cluster: expected support of level %d, got %s. Start %s"
            .formatted(level, running, needed));
  }
}
