package io.quorate.raftqueue.raft.ratis;

import io.quorate.raftqueue.api.system.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogFormat;
import org.apache.ratis.util.PureJavaCrc32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The log segment that a crashed process was writing.
 *
 * <p>Its last complete entry may be followed by a part of an entry that was never forced, and by
 * entries of the segment that it was written over ({@link SpareSegments}). Ratis expects zeros
 * there, so a start removes both before it starts Ratis.
 */
final class OpenSegment {
  private static final Logger LOG = LoggerFactory.getLogger(OpenSegment.class);

  private static final int CHECKSUM_BYTES = 4;
  private static final Pattern NAME = Pattern.compile("log_(inprogress_)?(\\d+).*");

  /** Tags of the first two fields of an entry, which are varints. Ratis omits an index of zero. */
  private static final int TERM_TAG = LogEntryProto.TERM_FIELD_NUMBER << 3;

  private static final int INDEX_TAG = LogEntryProto.INDEX_FIELD_NUMBER << 3;

  private final byte[] bytes;
  private final PureJavaCrc32C checksum = new PureJavaCrc32C();

  /** Index of the entry that was read last. */
  private long index;

  /** Position after what was read last. */
  private int next;

  private OpenSegment(byte[] bytes) {
    this.bytes = bytes;
  }

  /** Returns the first index of a log segment; the largest number for another file. */
  static long firstIndex(Path file) {
    Matcher matcher = NAME.matcher(file.getFileName().toString());
    return matcher.matches() ? Long.parseLong(matcher.group(2)) : Long.MAX_VALUE;
  }

  /**
   * Cuts the open segment of a group after its last complete entry.
   *
   * @param logDirectory need not exist
   */
  static void cut(Path logDirectory) throws IOException {
    for (Path file : DurableFiles.list(logDirectory)) {
      Matcher matcher = NAME.matcher(file.getFileName().toString());
      if (matcher.matches() && matcher.group(1) != null) {
        cut(file, firstIndex(file));
      }
    }
  }

  private static void cut(Path file, long firstIndex) throws IOException {
    OpenSegment segment = new OpenSegment(Files.readAllBytes(file));
    int end = SegmentedRaftLogFormat.getHeaderLength();
    long index = firstIndex;
    while (segment.hasEntry(end) && segment.index == index) {
      end = segment.next;
      index++;
    }
    if (end >= segment.bytes.length) {
      return;
    }
    if (!segment.endsAt(end) && segment.hasLaterEntry(end, index)) {
      LOG.error("{}: entry {} at byte {} is damaged, later ones are not", file, index, end);
      return; // Ratis refuses to start the group.
    }
    FileTime lastWrite = Files.getLastModifiedTime(file); // an operator may ask for it
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.truncate(end);
      channel.force(true);
    }
    Files.setLastModifiedTime(file, lastWrite);
  }

  /** Returns whether the zeros after the last entry of a write are at a position. */
  private boolean endsAt(int position) {
    for (int i = position; i < Math.min(position + Long.BYTES, bytes.length); i++) {
      if (bytes[i] != 0) {
        return false;
      }
    }
    return true;
  }

  /**
   * Returns whether a complete entry begins at a position. Sets {@link #index} and {@link #next}.
   */
  private boolean hasEntry(int position) {
    next = position;
    long size = readVarint();
    long end = next + size;
    if (size <= 0 || end > bytes.length - CHECKSUM_BYTES || bytes[next] != TERM_TAG) {
      return false;
    }
    next++;
    readVarint();
    index = 0;
    if (next < end && bytes[next] == INDEX_TAG) {
      next++;
      index = readVarint();
    }
    next = (int) end + CHECKSUM_BYTES;
    checksum.reset();
    checksum.update(bytes, position, (int) end - position);
    return ByteBuffer.wrap(bytes).getInt((int) end) == (int) checksum.getValue();
  }

  /** Returns the number at {@link #next}, and moves on; -1 if there is none. */
  private long readVarint() {
    long value = 0;
    for (int shift = 0; shift < Long.SIZE && next < bytes.length; shift += 7) {
      byte part = bytes[next++];
      value |= (part & 0x7FL) << shift;
      if (part >= 0) {
        return value;
      }
    }
    return -1;
  }

  /** Returns whether a complete entry with a higher index follows somewhere: bits have flipped. */
  private boolean hasLaterEntry(int from, long missing) {
    for (int position = from + 1; position < bytes.length - CHECKSUM_BYTES; position++) {
      if (hasEntry(position) && index > missing) {
        return true;
      }
    }
    return false;
  }
}
