package io.quorate.raftqueue.queue.storage;

import io.quorate.raftqueue.settings.Setting;
import io.quorate.raftqueue.settings.SettingGroup;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.raftqueue.settings.ValueTypes;
import java.util.List;

/** Settings of paging: when messages leave memory, and how they come back. */
public final class PagingSettings {

  private static final SettingGroup GROUP = new SettingGroup();

  private static final long KIB = 1L << 10;
  private static final long GIB = 1L << 30;

  public static final Setting<Long> PAGE_OUT_BYTES =
      GROUP.declare(
          "memory.page-out-bytes",
          ValueTypes.bytes(0, 1024 * GIB),
          "0",
          "When the messages in a node's memory exceed this size, the node moves messages "
              + "to page files on disk. A backlog moves there earlier, after a few seconds. The "
              + "size must be less than memory.alarm-bytes. 0 means a quarter of the heap.");

  public static final Setting<Long> STREAM_BYTES =
      GROUP.declare(
          "memory.stream-bytes",
          ValueTypes.bytes(0, 64 * GIB),
          "0",
          "Memory for records of streams: a quarter for those not yet written to their files, an "
              + "eighth for recent ones, the rest for reads. 0 means a sixth of the heap, at most "
              + "128MiB.");

  public static final Setting<Long> READ_AHEAD_BYTES =
      GROUP.declare(
          "paging.read-ahead-bytes",
          ValueTypes.bytes(64 * KIB, GIB),
          "1MiB",
          "Maximum bytes of each queue's next messages that are read back from disk before "
              + "consumers need them. A queue with slow consumers reads less ahead.");

  public static final Setting<Long> READING_BYTES =
      GROUP.declare(
          "paging.reading-bytes",
          ValueTypes.bytes(64 * KIB, GIB),
          "8MiB",
          "Maximum bytes that each replica reads from page files for consumers at the same "
              + "time. Further queues wait in turn for their next messages.");

  public static final Setting<Long> WRITING_BYTES =
      GROUP.declare(
          "paging.writing-bytes",
          ValueTypes.bytes(64 * KIB, GIB),
          "8MiB",
          "Maximum bytes being written to page files for each replica. Further messages stay in "
              + "memory meanwhile.");

  public static final Setting<Long> SCRUB_RATE =
      GROUP.declare(
          "paging.scrub-rate",
          ValueTypes.bytes(0, GIB),
          "1MiB",
          "Maximum bytes per second that a node reads from its page files, and from its "
              + "streams, to verify their checksums. Damage is repaired from another replica. 0 "
              + "disables the check.");

  /** {@link #PAGE_OUT_BYTES}, or its default for this heap. */
  public static long pageOutBytes(SettingValues settings) {
    long bytes = settings.get(PAGE_OUT_BYTES);
    return bytes == 0 ? Runtime.getRuntime().maxMemory() / 4 : bytes;
  }

  /** {@link #STREAM_BYTES}, or its default for this heap. */
  public static long streamBytes(SettingValues settings) {
    long bytes = settings.get(STREAM_BYTES);
    return bytes == 0
        ? Math.min(Runtime.getRuntime().maxMemory() / 6, GIB / 8)
        : Math.max(bytes, KIB); // so that each part is above 0
  }

  private PagingSettings() {}

  public static List<Setting<?>> all() {
    return GROUP.all();
  }
}
