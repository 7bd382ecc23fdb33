package io.quorate.raftqueue.raft.ratis.apply;

import io.quorate.raftqueue.raft.Checksums;
import io.quorate.raftqueue.raft.Checksums.Position;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The checksum of all entries that a replica has applied. A snapshot ends with the sum at its last
 * entry, unless that is still 0. The formula is a stored format. Thread-safe.
 */
public final class RunningChecksum {
  public static final String LINE_START = "checksum ";
  private static final int LINE_BYTES = LINE_START.length() + 17;
  private static final Pattern LINE = Pattern.compile(LINE_START + "([0-9a-f]{16})\n");

  /**
   * The latest multiple of each power of 4 below this exponent is a checkpoint. So replicas share
   * one, whether they are ten entries apart or a hundred thousand.
   */
  private static final int SCALES = 11;

  private static final int MIN_CAPACITY = 64;

  private final CRC32C crc = new CRC32C();
  private final long[] checkpointIndexes = new long[SCALES];
  private final long[] checkpointSums = new long[SCALES];

  /**
   * The sum at each index since the latest snapshot, because a state tells only afterwards which
   * entry its next snapshot ends with. Ratis keeps a larger record of each of these entries.
   */
  private long[] history = new long[MIN_CAPACITY];

  private long firstIndex;
  private long lastIndex;
  private long lastTerm;
  private long sum;

  /**
   * Begins again. Called before the first entry too.
   *
   * @param snapshot null for the empty state
   */
  public void restore(@Nullable Path snapshot, long term, long index) throws IOException {
    long stored = snapshot == null ? 0 : read(snapshot);
    synchronized (this) {
      sum = stored;
      firstIndex = index;
      lastIndex = index;
      lastTerm = term;
      history = new long[MIN_CAPACITY];
      history[0] = stored;
      Arrays.fill(checkpointIndexes, index);
      Arrays.fill(checkpointSums, stored);
    }
  }

  private static long read(Path snapshot) throws IOException {
    try (InputStream in = Files.newInputStream(snapshot)) {
      in.skipNBytes(Math.max(0, Files.size(snapshot) - LINE_BYTES));
      Matcher line = LINE.matcher(new String(in.readAllBytes(), StandardCharsets.US_ASCII));
      return line.matches() ? Long.parseUnsignedLong(line.group(1), 16) : 0;
    }
  }

  /** Counts an entry, and consumes the buffer. */
  public synchronized void add(long term, long index, ByteBuffer entry) {
    long length = entry.remaining();
    crc.reset();
    crc.update(entry);
    sum = mix(mix(sum + index) ^ ((length << Integer.SIZE) | crc.getValue()));
    advance(term, index);
  }

  /** A bijection, so that equal entries never make different sums equal again. */
  private static long mix(long value) {
    long product = value * 0x9E3779B97F4A7C15L;
    return product ^ (product >>> Integer.SIZE);
  }

  /** Passes an entry without counting it. */
  public synchronized void advance(long term, long index) {
    lastTerm = term;
    while (lastIndex < index) {
      int slot = Math.toIntExact(++lastIndex - firstIndex);
      if (slot == history.length) {
        history = Arrays.copyOf(history, 2 * slot);
      }
      history[slot] = sum;
      int scales = Math.min(SCALES, Long.numberOfTrailingZeros(lastIndex) / 2 + 1);
      Arrays.fill(checkpointIndexes, 0, scales, lastIndex);
      Arrays.fill(checkpointSums, 0, scales, sum);
    }
  }

  /** Appends the sum at its last entry to a snapshot. No later snapshot may end before it. */
  public void appendTo(Path snapshot, long index) throws IOException {
    long stored = forgetBefore(index);
    if (stored != 0) {
      Files.writeString(
          snapshot,
          LINE_START + HexFormat.of().toHexDigits(stored) + "\n",
          StandardOpenOption.APPEND);
    }
  }

  /** Returns the sum at the index. */
  private synchronized long forgetBefore(long index) throws IOException {
    if (index < firstIndex || index > lastIndex) {
      throw new IOException(
          "no checksum for the snapshot: expected an entry from %d to %d, got %d"
              .formatted(firstIndex, lastIndex, index));
    }
    history =
        Arrays.copyOfRange(
            history, (int) (index - firstIndex), (int) (lastIndex - firstIndex) + MIN_CAPACITY);
    firstIndex = index;
    return history[0];
  }

  public synchronized Checksums describe() {
    Map<Long, Long> sums = new HashMap<>();
    for (int scale = 0; scale < SCALES; scale++) {
      sums.put(checkpointIndexes[scale], checkpointSums[scale]);
    }
    return new Checksums(new Position(lastTerm, lastIndex), sums);
  }
}
