package io.quorate.raftqueue.system;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import org.jspecify.annotations.Nullable;

/**
 * The handles that a process has for files and sockets, and how a node divides them.
 *
 * @param limit as {@code ulimit -n} shows it
 * @param inUse before the node starts: the jars, and the files of a program that embeds it
 */
public record FileHandles(int limit, int inUse) {
  /** For logs, snapshots, segments, links, listeners, logins, and sockets that are being closed. */
  private static final int OF_A_NODE = 160;

  /** For the selectors of event loops. */
  private static final int OF_A_PROCESSOR = 4;

  /** For its log, its page files and its connections to other replicas. */
  private static final int OF_A_SHARD = 10;

  /** Without a limit on systems that tell none. */
  public static FileHandles ofProcess() {
    UnixOperatingSystemMXBean system = system();
    return new FileHandles(
        limitOfProcess(), system == null ? 0 : (int) system.getOpenFileDescriptorCount());
  }

  private static @Nullable UnixOperatingSystemMXBean system() {
    return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
        ? unix
        : null;
  }

  public static int limitOfProcess() {
    UnixOperatingSystemMXBean system = system();
    long limit = system == null ? 0 : system.getMaxFileDescriptorCount();
    return limit <= 0 ? Integer.MAX_VALUE : (int) Math.min(Integer.MAX_VALUE, limit);
  }

  /** For the connections of all webhooks. */
  public static int forWebhooks(int limit) {
    return Math.max(2, limit / 16);
  }

  /** For the page files of one shard. */
  public static int forPageFiles(int limit) {
    return Math.max(2, limit / 512);
  }

  /**
   * What is left for the connections that settings limit; it can be negative.
   *
   * @param shards 0 if their number follows that of the nodes
   */
  public long forConnections(int processors, int shards) {
    long ofShards = Math.max(limit / 8, (long) shards * (OF_A_SHARD + forPageFiles(limit)));
    return (long) limit
        - inUse
        - OF_A_NODE
        - (long) OF_A_PROCESSOR * processors
        - Math.min(ofShards, limit / 2)
        - forWebhooks(limit);
  }
}
