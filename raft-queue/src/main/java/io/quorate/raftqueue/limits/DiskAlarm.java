package io.quorate.raftqueue.limits;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The disk alarm of a node: on if there is less free space than the limit, off if there is an
 * eighth more. The room for messages that are only in memory counts as taken, because no alarm
 * keeps them from being written. One thread calls {@link #check}, any thread the rest.
 */
public final class DiskAlarm {

  private static final Logger LOG = LoggerFactory.getLogger(DiskAlarm.class);

  private final LongSupplier usableBytes;
  private final LongSupplier limitBytes;
  private final Hysteresis alarm;
  private volatile long freeBytes = -1;
  private volatile long reservedBytes;

  /** Whether the last check has failed. */
  private boolean failing;

  /**
   * @param usableBytes supplies the free space, or throws {@link UncheckedIOException}
   * @param limitBytes 0 disables the alarm
   */
  public DiskAlarm(LongSupplier usableBytes, LongSupplier limitBytes) {
    this.usableBytes = usableBytes;
    this.limitBytes = limitBytes;
    this.alarm =
        new Hysteresis(
            free -> free < limitBytes.getAsLong(),
            free -> free >= limitBytes.getAsLong() + limitBytes.getAsLong() / 8);
  }

  /** Supplies the space that this process can use on the file system of an existing directory. */
  public static LongSupplier usableSpaceOf(Path directory) {
    return new UsableSpace(directory);
  }

  private static final class UsableSpace implements LongSupplier {

    private final Path directory;

    /** Kept, since finding it reads all mounts of the machine. */
    private volatile @Nullable FileStore files;

    UsableSpace(Path directory) {
      this.directory = directory;
    }

    @Override
    public long getAsLong() {
      try {
        if (files == null) {
          files = Files.getFileStore(directory);
        }
        return files.getUsableSpace();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /**
   * Updates the alarm and returns whether it is on. If the space cannot be read it stays as it is.
   *
   * @param unwrittenBytes of the messages that are in no page file yet
   */
  public boolean check(long unwrittenBytes) {
    reservedBytes = unwrittenBytes;
    try {
      update(usableBytes.getAsLong());
      failing = false;
    } catch (UncheckedIOException e) {
      if (!failing) {
        LOG.warn("cannot read the free disk space: {}", e.getMessage());
      }
      failing = true;
    }
    return alarm.isOn();
  }

  private void update(long free) {
    freeBytes = free;
    switch (alarm.update(unreserved(free))) {
      case ON ->
          LOG.warn(
              "disk alarm on: {} MiB free, messages in memory need {} MiB, disk.free-limit is {}"
                  + " MiB; this node sits out if the others can go on without it, else publishers"
                  + " to its shards are blocked",
              free >> 20,
              reservedBytes >> 20,
              limitBytes.getAsLong() >> 20);
      case OFF -> LOG.info("disk alarm off: {} MiB free", free >> 20);
      case NONE -> {}
    }
  }

  private long unreserved(long free) {
    return Math.max(0, free - reservedBytes);
  }

  /** As of the last check. */
  public boolean isOn() {
    return alarm.isOn();
  }

  /** What can be stored until the alarm turns on, as of the last check. */
  public long bytesUntilAlarm() {
    return Math.max(0, untilAlarm(freeBytes));
  }

  /** As {@link #bytesUntilAlarm}, as of now, and negative beyond the limit. Asks the disk. */
  public long measureBytesUntilAlarm() {
    return untilAlarm(usableBytes.getAsLong());
  }

  private long untilAlarm(long free) {
    return unreserved(free) - limitBytes.getAsLong();
  }

  /**
   * What a copy from another replica may still write, as of the last check. It may pass the alarm,
   * since it frees the old log when it ends, but it leaves room for the logs of other groups.
   */
  public long roomForCopies() {
    return forCopies(freeBytes);
  }

  /** As {@link #roomForCopies}, as of now. Asks the disk. */
  public long measureRoomForCopies() {
    return forCopies(usableBytes.getAsLong());
  }

  private long forCopies(long free) {
    return unreserved(free) - limitBytes.getAsLong() / 4;
  }

  /** Free space at the last check; -1 before the first. */
  public long freeBytes() {
    return freeBytes;
  }
}
