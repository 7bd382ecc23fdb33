package io.quorate.raftqueue.api.stream;

import com.google.protobuf.ByteString;
import io.quorate.message.v1.Message;
import java.util.List;
import java.util.TreeSet;

/** Collects the records of one {@link Block}. The same calls give the same bytes. */
public final class BlockBuilder {

  /** A block that has reached this size takes nothing more: readers get whole blocks. */
  private static final int FULL_BYTES = 1 << 20;

  private final Block.Kind kind;
  private final long firstOffset;
  private final long timeMs;
  private final BlockData data = new BlockData();
  private final TreeSet<Integer> filterHashes = new TreeSet<>();
  private boolean hasUnfiltered;
  private int entries;
  private int records;

  public BlockBuilder(Block.Kind kind, long firstOffset, long timeMs) {
    this.kind = kind;
    this.firstOffset = firstOffset;
    this.timeMs = timeMs;
  }

  public boolean hasRoom(Block.Kind wanted, int moreEntries, int moreRecords, int moreHashes) {
    return wanted == kind
        && data.size() < FULL_BYTES
        && moreEntries <= Block.MAX_ENTRIES - entries
        && moreHashes < Block.MAX_ENTRIES - filterHashes.size()
        && moreRecords <= Integer.MAX_VALUE - records;
  }

  /** For {@link Block.Kind#MESSAGES}. */
  public BlockBuilder add(Message message) {
    MessageLayout.write(message, data);
    addHash(message.getFilterHash());
    entries++;
    records++;
    return this;
  }

  /**
   * For {@link Block.Kind#ENTRIES}, or for the data of another block of the same kind.
   *
   * @param bytes whole entries, as {@link BlockEntries} describes them
   * @param hashes of their filter values; none if no entry has a filter value
   */
  public BlockBuilder add(ByteString bytes, int entryCount, int recordCount, List<Integer> hashes) {
    data.add(bytes);
    hasUnfiltered |= hashes.isEmpty();
    hashes.forEach(this::addHash);
    entries += entryCount;
    records += recordCount;
    return this;
  }

  private void addHash(int hash) {
    if (hash == StreamFilter.UNFILTERED) {
      hasUnfiltered = true;
    } else {
      filterHashes.add(hash);
    }
  }

  public Block build() {
    if (hasUnfiltered && !filterHashes.isEmpty()) {
      filterHashes.add(StreamFilter.UNFILTERED);
    }
    int[] hashes = new int[filterHashes.size()];
    int next = 0;
    for (int hash : filterHashes) {
      hashes[next++] = hash;
    }
    return Block.of(kind, entries, records, firstOffset, timeMs, hashes, data.build());
  }
}
