package io.quorate.raftqueue.queue;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.Append;
import io.quorate.log.v1.NamedNumber;
import io.quorate.log.v1.Retain;
import io.quorate.log.v1.StoreOffset;
import io.quorate.log.v1.StreamRecord;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.stream.Block;
import io.quorate.raftqueue.api.stream.BlockBuilder;
import io.quorate.raftqueue.stream.Segment;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A stream of {@link ShardModel}: a list of segments, each a list of blocks. The bounds of blocks
 * and names are out of reach here: see {@code StreamStateTest}.
 */
final class StreamModel {

  private final List<List<Block>> segments = new ArrayList<>();
  private final Map<String, Long> offsets = new LinkedHashMap<>();
  private final Map<String, Long> lastIds = new LinkedHashMap<>();
  private @Nullable BlockBuilder open;
  private Block.@Nullable Kind openKind;
  private long segmentBytes = 16 << 20;
  private boolean isLastOpen;
  private long lastBlock;
  private long time;
  long first;
  long next;

  void append(Message message, long now) {
    block(Block.Kind.MESSAGES, now).add(message);
    next++;
  }

  boolean hasIdBefore(Append append) {
    return !append.hasAfterId()
        || append.getAfterId() <= lastIds.getOrDefault(append.getReference(), -1L);
  }

  /** Returns how many records were new. */
  int append(Append append, long now) {
    ByteString kept = ByteString.EMPTY;
    int entries = 0;
    int records = 0;
    ByteString rest = append.getEntries();
    for (int i = 0; i < append.getEntryCount(); i++) {
      // BatchMaker's entries are shorter than 128 bytes
      boolean isBatch = rest.byteAt(0) < 0;
      int length = isBatch ? 11 + rest.byteAt(10) : 4 + rest.byteAt(3);
      if (append.getIdsCount() == 0
          || append.getIds(i) > lastIds.getOrDefault(append.getReference(), -1L)) {
        kept = kept.concat(rest.substring(0, length));
        entries++;
        records += isBatch ? rest.byteAt(2) : 1;
      }
      rest = rest.substring(length);
    }
    if (entries > 0) {
      block(Block.Kind.ENTRIES, now).add(kept, entries, records, append.getFilterHashesList());
      next += records;
      if (append.getIdsCount() > 0) {
        lastIds.remove(append.getReference());
        lastIds.put(append.getReference(), append.getIds(append.getIdsCount() - 1));
      }
    }
    return records;
  }

  private BlockBuilder block(Block.Kind kind, long now) {
    if (open == null || openKind != kind) {
      endBlock();
      time = Math.max(time, now);
      lastBlock = next;
      open = new BlockBuilder(kind, next, time);
      openKind = kind;
    }
    return open;
  }

  void endBlock() {
    if (open != null) {
      if (!isLastOpen) {
        segments.add(new ArrayList<>());
      }
      segments.get(segments.size() - 1).add(open.build());
      open = null;
      isLastOpen = lastHasRoom();
    }
  }

  private boolean lastHasRoom() {
    return !segments.isEmpty() && sum(segments.get(segments.size() - 1)).bytes() < segmentBytes;
  }

  void retain(Retain retain) {
    endBlock();
    segmentBytes = retain.getSegmentBytes() > 0 ? retain.getSegmentBytes() : segmentBytes;
    first = Math.min(next, Math.max(first, retain.getFirstOffset()));
    segments.removeIf(blocks -> sum(blocks).nextOffset() <= first);
    isLastOpen = isLastOpen && !retain.getClose() && lastHasRoom();
  }

  boolean allows(StoreOffset store) {
    return !store.hasExpectedOffset()
        || offsets.getOrDefault(store.getName(), -1L) == store.getExpectedOffset();
  }

  void store(StoreOffset store) {
    offsets.remove(store.getName());
    if (!store.getForget()) {
      offsets.put(store.getName(), store.getOffset());
    }
  }

  private static Segment sum(List<Block> blocks) {
    Segment segment = Segment.empty(blocks.get(0).firstOffset());
    for (Block block : blocks) {
      segment = segment.with(block.header());
    }
    return segment;
  }

  /** By their first offsets. */
  Map<Long, ByteString> files() {
    Map<Long, ByteString> files = new LinkedHashMap<>();
    for (List<Block> blocks : segments) {
      blocks.forEach(
          block -> files.merge(blocks.get(0).firstOffset(), block.bytes(), ByteString::concat));
    }
    return files;
  }

  StreamRecord toRecord() {
    StreamRecord.Builder record =
        StreamRecord.newBuilder()
            .setFirstOffset(first)
            .setNextOffset(next)
            .setLastBlockOffset(lastBlock)
            .setLastTimeMs(time)
            .setSegmentBytes(segmentBytes)
            .setIsLastOpen(isLastOpen);
    for (List<Block> blocks : segments) {
      Block last = blocks.get(blocks.size() - 1);
      record
          .addSegmentsBuilder()
          .setFirstOffset(blocks.get(0).firstOffset())
          .setNextOffset(last.nextOffset())
          .setBytes(blocks.stream().mapToLong(block -> block.bytes().size()).sum())
          .setFirstTimeMs(blocks.get(0).timeMs())
          .setLastTimeMs(last.timeMs())
          .setChecksum(sum(blocks).checksum());
    }
    offsets.forEach((name, n) -> record.addOffsets(named(name, n)));
    lastIds.forEach((name, n) -> record.addReferences(named(name, n)));
    return record.build();
  }

  private static NamedNumber named(String name, long number) {
    return NamedNumber.newBuilder().setName(name).setNumber(number).build();
  }
}
