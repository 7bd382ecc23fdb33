package io.quorate.raftqueue.raft.ratis.storage;

import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogFormat;
import org.apache.ratis.util.PureJavaCrc32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The log segment that a crashed process was writing.
 *
 * <p>Its last complete entry may be followed by a part of an entry that was never forced, and by
 * entries of the segment that it was written over ({@link SpareSegments}). Ratis expects zeros
 * there, so a start removes both before it starts Ratis.
 *
 * <p>Each write ends with zeros. If they are missing, or if intact entries follow them, then a
 * write is torn or the disk has damaged it. A segment that ends before its {@link ForcedMark} has
 * lost a write. The start says so, keeps a copy, and raises the floor of the replica.
 */
public final class OpenSegment {
  private static final Logger LOG = LoggerFactory.getLogger(OpenSegment.class);

  private static final int CHECKSUM_BYTES = 4;
  private static final Pattern NAME = Pattern.compile("log_(inprogress_)?(\\d+).*");

  /** Tags of the first two fields of an entry, which are varints. Ratis omits an index of zero. */
  private static final int TERM_TAG = LogEntryProto.TERM_FIELD_NUMBER << 3;

  private static final int INDEX_TAG = LogEntryProto.INDEX_FIELD_NUMBER << 3;

  /** A power cut leaves each sector with its old or its new content. */
  private static final int SECTOR_BYTES = 512;

  /** Ratis forces the log after this many entries at the latest. */
  private static final int MAX_UNFORCED_ENTRIES = RaftServerConfigKeys.Log.FORCE_SYNC_NUM_DEFAULT;

  private static final long UNKNOWN = Long.MAX_VALUE;

  /** An intact entry, and its place in the file. */
  private record Entry(long term, long index, int start, int end) {}

  private final byte[] bytes;
  private final PureJavaCrc32C checksum = new PureJavaCrc32C();

  /** Position after what was read last. */
  private int next;

  private OpenSegment(byte[] bytes) {
    this.bytes = bytes;
  }

  /** Returns the first index of a log segment; the largest number for another file. */
  public static long firstIndex(Path file) {
    Matcher matcher = NAME.matcher(file.getFileName().toString());
    return matcher.matches() ? Long.parseLong(matcher.group(2)) : Long.MAX_VALUE;
  }

  /**
   * Cuts the open segment of a group after its last complete entry.
   *
   * @param logDirectory need not exist
   */
  public static void cut(Path logDirectory) throws IOException {
    for (Path file : DurableFiles.list(logDirectory)) {
      if (isOpen(file)) {
        new OpenSegment(Files.readAllBytes(file)).cutFile(logDirectory, file);
      }
    }
  }

  /**
   * Reports that the whole file is gone, if no other file reaches the {@link ForcedMark}. A crash
   * while a new leader replaces entries looks the same, and only delays a vote.
   *
   * @param snapshot the last entry of the newest snapshot
   */
  public static void reportIfMissing(Path logDirectory, TermIndex snapshot) throws IOException {
    TermIndex forced = ForcedMark.read(logDirectory);
    if (forced.getIndex() <= snapshot.getIndex() || forced.getTerm() < snapshot.getTerm()) {
      return;
    }
    for (Path file : DurableFiles.list(logDirectory)) {
      LogSegmentPath segment = LogSegmentPath.matchLogSegment(file);
      if (segment != null && (isOpen(file) || lastIndex(file) >= forced.getIndex())) {
        return;
      }
    }
    FloorFiles.recordCut(logDirectory, forced);
    Files.delete(logDirectory.resolve(ForcedMark.FILE));
    LOG.warn(
        "{}: the last file of the log is missing. The disk had reported the entries up to {} as durable",
        logDirectory,
        forced.getIndex());
  }

  private static boolean isOpen(Path file) {
    Matcher matcher = NAME.matcher(file.getFileName().toString());
    return matcher.matches() && matcher.group(1) != null;
  }

  /**
   * Returns the term of a segment, which all its entries share; -1 if its first one is not intact.
   */
  public static long term(Path file) throws IOException {
    Entry first =
        new OpenSegment(Files.readAllBytes(file)).entryAt(SegmentedRaftLogFormat.getHeaderLength());
    return first == null ? -1 : first.term();
  }

  /** Returns the last index of a segment; that before its first one if it is empty. */
  static long lastIndex(Path file) throws IOException {
    String name = file.getFileName().toString();
    return name.contains("-")
        ? Long.parseLong(name.substring(name.indexOf('-') + 1))
        : new OpenSegment(Files.readAllBytes(file)).lastInOrder(firstIndex(file)).index();
  }

  /**
   * Returns the last entry before the first gap. The header stands for the entry before the first.
   */
  private Entry lastInOrder(long firstIndex) {
    Entry last = new Entry(UNKNOWN, firstIndex - 1, 0, SegmentedRaftLogFormat.getHeaderLength());
    for (Entry entry = entryAt(last.end());
        entry != null && entry.index() == last.index() + 1;
        entry = entryAt(last.end())) {
      last = entry;
    }
    return last;
  }

  private void cutFile(Path logDirectory, Path file) throws IOException {
    Entry last = lastInOrder(firstIndex(file));
    List<Entry> later = findLaterEntries(last);
    TermIndex forced = ForcedMark.read(logDirectory);
    boolean lacksForced =
        forced.getIndex() > last.index()
            && (last.term() == UNKNOWN || last.term() == forced.getTerm());
    boolean isDamaged = !later.isEmpty() || !endsAt(last.end());
    if (isDamaged || lacksForced) {
      String damage =
          "%s: entry %d at byte %d is damaged or was written in part, and %d intact entries follow"
              .formatted(file, last.index() + 1, last.end(), later.size());
      if (lacksForced) {
        damage += ". The disk had reported the entries up to " + forced.getIndex() + " as durable";
      }
      if (!later.isEmpty()
          && (lacksForced || !canBeTorn(last, later))
          && !VoteFiles.hasSeveralMembers(logDirectory)) {
        throw new IOException(
            damage
                + ". A power cut does not explain this, and there is no other replica. Restore a backup, or truncate the file at that byte to give these entries up");
      }
      Path copy = DiscardedLog.keep(logDirectory, file);

      if (isDamaged) {
        FloorFiles.recordCut(
            logDirectory, lastInDoubt(later.isEmpty() ? last : later.get(later.size() - 1)));
      }
      if (lacksForced) {
        FloorFiles.recordCut(logDirectory, forced);
        Files.delete(logDirectory.resolve(ForcedMark.FILE));
      }
      LOG.warn("{}. The log is cut there, and {} has the whole file", damage, copy);
    }
    FileTime lastWrite = Files.getLastModifiedTime(file); // an operator may ask for it
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      ByteBuffer header = SegmentedRaftLogFormat.getHeaderBytebuffer();
      if (last.term() != UNKNOWN && !header.equals(ByteBuffer.wrap(bytes, 0, header.remaining()))) {
        // Ratis would take the file for an empty one, and delete it.
        LOG.warn("{}: the header is damaged, and is written again. Check the disk", file);
        channel.write(header, 0);
      }
      channel.truncate(last.end());
      channel.force(true); // Ratis counts all that it reads as forced
    }
    Files.setLastModifiedTime(file, lastWrite);
  }

  /** Returns the intact entries of this segment behind a gap. */
  private List<Entry> findLaterEntries(Entry last) {
    List<Entry> later = new ArrayList<>();
    int position = last.end();
    while (position < bytes.length) {
      Entry entry = bytes[position] == 0 ? null : entryAt(position);
      if (entry != null
          && entry.index() > last.index()
          && (last.term() == UNKNOWN || entry.term() == last.term())) {
        later.add(entry);
      }
      position = entry == null ? position + 1 : entry.end();
    }
    return later;
  }

  /** Returns the highest entry that the segment may have had. */
  private TermIndex lastInDoubt(Entry lastIntact) {
    if (endsAt(lastIntact.end())) {
      return TermIndex.valueOf(lastIntact.term(), lastIntact.index());
    }
    next = lastIntact.end();
    long size = readVarint();
    boolean isOneEntry =
        size > 0
            && size <= bytes.length - next - CHECKSUM_BYTES
            && endsAt(next + (int) size + CHECKSUM_BYTES);
    return TermIndex.valueOf(lastIntact.term(), isOneEntry ? lastIntact.index() + 1 : UNKNOWN);
  }

  /** Returns whether a power cut during one force can have left the gap behind an entry. */
  private boolean canBeTorn(Entry last, List<Entry> later) {

    Entry latest = later.get(later.size() - 1);
    if (latest.index() - last.index() > MAX_UNFORCED_ENTRIES) {
      return false;
    }
    if (!areZeros(latest.end(), bytes.length)) {
      return true; // the file was used before, so a sector that was not written can have any
      // content
    }
    for (int sector = last.end() / SECTOR_BYTES * SECTOR_BYTES;
        sector < later.get(0).start();
        sector += SECTOR_BYTES) {
      if (areZeros(Math.max(sector, last.end()), sector + SECTOR_BYTES)) {
        return true;
      }
    }
    return endsAt(last.end());
  }

  /** Returns whether the zeros after the last entry of a write are at a position. */
  private boolean endsAt(int position) {
    return areZeros(position, position + Long.BYTES);
  }

  private boolean areZeros(int from, int to) {
    for (int i = from; i < Math.min(to, bytes.length); i++) {
      if (bytes[i] != 0) {
        return false;
      }
    }
    return true;
  }

  /** Returns the intact entry that begins at a position, or null. */
  private @Nullable Entry entryAt(int position) {
    next = position;
    long size = readVarint();
    if (size <= 0 || size > bytes.length - next - CHECKSUM_BYTES || bytes[next] != TERM_TAG) {
      return null;
    }
    int end = next + (int) size;
    next++;
    long term = readVarint();
    long index = 0;
    if (next < end && bytes[next] == INDEX_TAG) {
      next++;
      index = readVarint();
    } else if (position != SegmentedRaftLogFormat.getHeaderLength()) {
      return null;
    }
    checksum.reset();
    checksum.update(bytes, position, end - position);
    return ByteBuffer.wrap(bytes).getInt(end) == (int) checksum.getValue()
        ? new Entry(term, index, position, end + CHECKSUM_BYTES)
        : null;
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
}
