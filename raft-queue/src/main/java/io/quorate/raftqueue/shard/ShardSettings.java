package io.quorate.raftqueue.shard;

import io.quorate.raftqueue.queue.leader.context.LeaderContext;
import io.quorate.raftqueue.settings.Setting;
import io.quorate.raftqueue.settings.SettingGroup;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.raftqueue.settings.ValueTypes;
import java.time.Duration;
import java.util.List;

/** Settings of a shard: batches, event loop, snapshots, failover. */
public final class ShardSettings {

  private static final SettingGroup GROUP = new SettingGroup();

  private static final long KIB = 1L << 10;
  private static final long MIB = 1L << 20;
  private static final long GIB = 1L << 30;

  public static final Setting<Long> SNAPSHOT_BYTES =
      GROUP.declare(
          "snapshot.bytes",
          ValueTypes.bytes(64 * KIB, 64 * GIB),
          "64MiB",
          "When the Raft log of a shard has grown by this many bytes, the shard saves its"
              + " state in a snapshot and deletes the older part of the log. If the last snapshot"
              + " was larger than this size, the log may grow by the size of that snapshot.");

  public static final Setting<Long> BATCH_BYTES =
      GROUP.declare(
          "shard.batch-bytes",
          ValueTypes.bytes(4 * KIB, MIB),
          "256KiB",
          "Maximum size of an entry in the Raft log. One entry holds a batch of operations,"
              + " such as the publishes and acks of many clients. A larger batch is split into"
              + " several entries.");

  public static final Setting<Integer> ENTRIES_IN_FLIGHT =
      GROUP.declare(
          "shard.entries-in-flight",
          ValueTypes.integer(1, 64, "entries"),
          "2",
          "Maximum number of Raft entries that a shard replicates at the same time. Further"
              + " operations are collected for the next entry. Full entries exceed this limit if they have between 128 KiB and 1 MiB, or have waited for a second.");

  public static final Setting<Integer> BATCH_THRESHOLD =
      GROUP.declare(
          "shard.batch-threshold",
          ValueTypes.integer(1, 1_000_000, "operations"),
          "16",
          "If a Raft entry has at least this many operations, the leader sends the next "
              + "entry only when this entry is replicated. Larger batches need less CPU time for "
              + "each operation.");

  public static final Setting<Integer> BATCH_DELAY_MAX_US =
      GROUP.declare(
          "shard.batch-delay-max-us",
          ValueTypes.integer(0, 100_000, "microseconds"),
          "20000",
          "When the processors are fully used, a busy leader waits up to this long to "
              + "collect a larger batch. At a CPU load of 70 % it waits 15 % of this time, and "
              + "below 50 % it does not wait. 0 disables the wait.");

  public static final Setting<Integer> ACK_DELAY_US =
      GROUP.declare(
          "shard.ack-delay-us",
          ValueTypes.integer(0, 100_000, "microseconds"),
          "50000",
          "How long an ack may wait so that it can be replicated together with the next "
              + "operation. The wait does not delay deliveries. 0 disables the wait.");

  public static final Setting<Integer> EVENT_LOOP_QUEUE =
      GROUP.declare(
          "shard.event-loop-queue",
          ValueTypes.integer(16, 1_000_000, "tasks"),
          "1024",
          "Maximum number of tasks that wait for a shard's thread. At this limit the shard "
              + "pauses taking replicated entries, for at most 100 ms at a time.");

  public static final Setting<Integer> EVENT_LOOP_BURST =
      GROUP.declare(
          "shard.event-loop-burst",
          ValueTypes.integer(1, 1_000_000, "tasks"),
          "512",
          "Maximum number of tasks that a shard's thread runs before it replicates the "
              + "collected operations and sends deliveries.");

  public static final Setting<Integer> WATERMARK_MIN_STEP =
      GROUP.declare(
          "shard.delivery-watermark-min-step",
          ValueTypes.integer(2, 1_000_000, "messages"),
          "1024",
          "A leader marks messages as possibly delivered before it delivers them, at least "
              + "this many at a time. After a failover, all marked messages are flagged "
              + "redelivered.");

  public static final Setting<Integer> WATERMARK_MAX_STEP =
      GROUP.declare(
          "shard.delivery-watermark-max-step",
          ValueTypes.integer(2, 1_000_000, "messages"),
          "32768",
          "Maximum number of messages that a busy queue marks as possibly delivered at a "
              + "time. It limits how many messages a failover flags redelivered although no "
              + "consumer received them.");

  public static final Setting<Duration> HANDOVER_TIMEOUT =
      GROUP.declare(
          "shard.consumer-handover-timeout",
          ValueTypes.duration(Duration.ofMillis(10), Duration.ofMinutes(1)),
          "500ms",
          "Maximum time that a new leader waits for the connected nodes to register their "
              + "consumers and unacknowledged messages. Then deliveries begin.");

  public static final Setting<Duration> RECONNECT_GRACE =
      GROUP.declare(
          "shard.reconnect-grace",
          ValueTypes.duration(Duration.ofMillis(0), Duration.ofMinutes(10)),
          "1s",
          "Time that a node has to reconnect before the unacknowledged messages of its "
              + "consumers are requeued.");

  public static final Setting<Duration> HOLD_TIMEOUT =
      GROUP.declare(
          "shard.hold-timeout",
          ValueTypes.duration(Duration.ofMillis(100), Duration.ofMinutes(1)),
          "5s",
          "How long messages stay reserved while a transaction that acks messages in"
              + " several shards commits. If the commit has not succeeded after this time, the"
              + " transaction is cancelled and its messages are requeued.");

  public static final Setting<Duration> CONSUMER_TIMEOUT =
      GROUP.declare(
          "shard.consumer-timeout",
          ValueTypes.duration(Duration.ZERO, Duration.ofDays(3650)),
          "0s",
          "How long a consumer may leave a message unacknowledged, unless it, its queue or a policy has a timeout. 0s is no limit.");

  static LeaderContext.Options leaderOptions(SettingValues settings) {
    return new LeaderContext.Options(
        settings.get(WATERMARK_MIN_STEP),
        settings.get(WATERMARK_MAX_STEP),
        settings.millis(HANDOVER_TIMEOUT),
        settings.millis(RECONNECT_GRACE),
        settings.millis(HOLD_TIMEOUT),
        settings.get(CONSUMER_TIMEOUT).toMillis());
  }

  private ShardSettings() {}

  public static List<Setting<?>> all() {
    return GROUP.all();
  }
}
