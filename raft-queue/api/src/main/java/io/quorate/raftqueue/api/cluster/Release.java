package io.quorate.raftqueue.api.cluster;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Properties;

/**
 * A release of Quorate, and the feature levels that it supports.
 *
 * <p>Each cluster has one level ({@link Membership#level}). What a release of a lower level cannot
 * read is written and sent only from its own level on. So two releases can run side by side, and a
 * node can return to the earlier one until the level rises.
 * docs/contributing/add-a-queue-feature.md tells how to add something at a new level.
 *
 * @param version such as {@code 0.4.0}
 * @param minLevel the lowest level of a cluster in which it can start, {@code >= 1}
 * @param maxLevel the highest one
 */
public record Release(String version, int minLevel, int maxLevel) {

  /** The running release, as {@code release.properties} describes it. */
  public static final Release THIS = read();

  /** Logs and snapshots can have this level and the next one, but no leader writes them. */
  public static final int LEVEL_2 = 2;

  public static final int LEVEL_3 = 3;

  /** The highest level of release 0.4.0. */
  public static final int LEVEL_4 = 4;

  /** The level of all stored forms and link messages that release 0.4.0 cannot read. */
  public static final int LEVEL_5 = 5;

  /**
   * Replicas apply the entries of all levels, but a node serves clients and leads shards only from
   * this one on, and has no link to a release that lacks it. It must not be above the highest level
   * of the previous release.
   */
  public static final int LOWEST_SERVED_LEVEL = LEVEL_4;

  /** The release of RabbitMQ that clients and tools choose their behaviour by. */
  public static final String RABBITMQ_VERSION = "4.2.0";

  private static Release read() {
    Properties properties = new Properties();
    try (InputStream in = Release.class.getResourceAsStream("release.properties")) {
      if (in == null) {
        throw new IllegalStateException(
            "release.properties is missing from the raft-queue-api jar");
      }
      properties.load(in);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return new Release(
        properties.getProperty("version"),
        Integer.parseInt(properties.getProperty("level.min")),
        Integer.parseInt(properties.getProperty("level.max")));
  }

  /** Whether it can run in a cluster of this level. */
  public boolean supports(int level) {
    return minLevel <= level && level <= maxLevel;
  }

  /**
   * Checks that this release can read what was written at a level. It reads all lower ones, since
   * logs keep entries from before the level rose.
   *
   * @throws ReleaseException if it cannot: this replica would diverge from the others
   */
  public void requireReadable(int level) {
    if (level > maxLevel) {
      throw new ReleaseException(this, level, "a later release");
    }
  }

  /** Whether an entry of a shard or of the catalog was written at a level or at a later one. */
  public static boolean hasLevel(ByteBuffer entry, int level) {
    // Both begin with the level, as the protobuf field 1.
    int start = entry.position();
    return entry.remaining() >= 2
        && entry.get(start) == 1 << 3
        && Byte.toUnsignedInt(entry.get(start + 1)) >= level;
  }

  /** Such as {@code release 0.4.0 (levels 1 to 4)}. */
  @Override
  public String toString() {
    return "release %s (levels %d to %d)".formatted(version, minLevel, maxLevel);
  }
}
