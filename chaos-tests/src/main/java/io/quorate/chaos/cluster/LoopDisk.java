package io.quorate.chaos.cluster;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/** The disk of a node: a file system in a file, which can fail. Thread-safe. */
public final class LoopDisk {

  private static final long CAPACITY_BYTES = 2L << 30;

  /** Only what is forced is safe: no commit of the journal by time, no flush by rename. */
  private static final String MOUNT_OPTIONS = "loop,commit=300,noauto_da_alloc";

  /** The ioctl EXT4_IOC_SHUTDOWN with NOLOGFLUSH: the journal is not written out. */
  private static final String SHUT_DOWN =
      """
      open(my $mount, "<", $ARGV[0]) or die $!;
      my $flags = pack("L", 2);
      defined ioctl($mount, 0x8004587d, $flags) or die $!;
      """;

  /** What is left for the slower way to fill it. */
  private static final long FILLED_BY_WRITING = 96L << 20;

  private static final Duration BUSY_LIMIT = Duration.ofSeconds(10);

  private final Path image;
  private final Path mount;
  private boolean failed;
  private boolean frozen;

  private LoopDisk(Path image, Path mount) {
    this.image = image;
    this.mount = mount;
  }

  /** Makes the file system and mounts it. */
  static LoopDisk create(Path image, Path mount) {
    try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
      file.setLength(CAPACITY_BYTES);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Command.of("mkfs.ext4", "-q", "-F", "-m", "0", "-N", "8192", image.toString())
        .runSuccessfully();
    LoopDisk disk = new LoopDisk(image, mount);
    disk.mount();
    return disk;
  }

  private void mount() {
    Command.of("mount", "-o", MOUNT_OPTIONS, image.toString(), mount.toString()).runSuccessfully();
  }

  /** Every later access fails, and what was not forced is lost, until {@link #remount}. */
  public synchronized void fail() {
    Command.of("perl", "-e", SHUT_DOWN, mount.toString()).runSuccessfully();
    failed = true;
  }

  synchronized boolean hasFailed() {
    return failed;
  }

  /** Mounts it again, when no process uses it any more. */
  synchronized void remount() {
    Await.until(
        mount + " can be unmounted",
        BUSY_LIMIT,
        () -> Command.of("umount", mount.toString()).run().exitCode() == 0);
    mount();
    failed = false;
  }

  /** Writers wait until {@link #thaw}. */
  public synchronized void freeze() {
    Command.of("fsfreeze", "--freeze", mount.toString()).runSuccessfully();
    frozen = true;
  }

  public synchronized void thaw() {
    if (frozen) {
      Command.of("fsfreeze", "--unfreeze", mount.toString()).runSuccessfully();
      frozen = false;
    }
  }

  /** The bytes that the node can still write. */
  public long freeBytes() {
    return mount.toFile().getUsableSpace();
  }

  /** The bytes in use, without the space that was taken away. */
  public synchronized long usedBytes() {
    long taken = filler(1).toFile().length() + filler(2).toFile().length();
    return mount.toFile().getTotalSpace() - mount.toFile().getFreeSpace() - taken;
  }

  /** Takes space away until about so much is left. */
  public synchronized void fill(long leftBytes) {
    try {
      long free = Files.getFileStore(mount).getUsableSpace();
      if (free > leftBytes) {
        Command.of("fallocate", "--length", "" + (free - leftBytes), filler(1).toString())
            .runSuccessfully();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Takes all space away, to the last byte, while the node writes. */
  public synchronized void fillUp() {
    fill(FILLED_BY_WRITING);
    // ends with an error, when no space is left
    Command.of("dd", "if=/dev/zero", "of=" + filler(2), "bs=4k").run();
  }

  /** Gives back the space that was taken away. */
  public synchronized void release() {
    try {
      Files.deleteIfExists(filler(1));
      Files.deleteIfExists(filler(2));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Path filler(int number) {
    return mount.resolve("filler-" + number);
  }
}
