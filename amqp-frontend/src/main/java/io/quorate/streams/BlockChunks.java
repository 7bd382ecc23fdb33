package io.quorate.streams;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.quorate.frontend.core.connection.CostlyWork;
import io.quorate.frontend.core.consuming.QueueTransformation;
import io.quorate.frontend.message.StreamEntries;
import io.quorate.frontend.message.StreamRecords;
import io.quorate.frontend.wire.ByteArrayWriter;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.stream.Block;
import io.quorate.streams.protocol.Chunk;
import io.quorate.streams.protocol.FieldReader;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The chunks of one block. Usually that is the block itself, with the checksum that it was stored
 * with. It is cut if it does not fit into a frame or begins before the reader's offset, and
 * converted if it has messages of other protocols or the stream has a transformation.
 */
final class BlockChunks {

  private final Block block;
  private final QueueTransformation transformation;
  private final CostlyWork work;

  /** Null if the entries are sent as they are. */
  private final @Nullable StreamRecords converted;

  /** Did not fit into the last chunk. */
  private @Nullable Message carried;

  /** Of the next chunk. */
  private long offset;

  /** Where its entries begin in the data of the block. */
  private int position;

  BlockChunks(
      Block block, long from, String stream, QueueTransformation transformation, CostlyWork work) {
    this.work = work;
    this.block = block;
    this.transformation = transformation;
    this.offset = block.firstOffset();
    if (needsConversion(block, transformation)) {
      converted = new StreamRecords(block, stream);
      offset = Math.max(offset, from);
      converted.skipTo(offset);
    } else {
      converted = null;
      if (from > offset) {
        skipTo(from);
      }
    }
  }

  /** A sub-batch stays whole: clients drop the messages before their offset. */
  private void skipTo(long from) {
    FieldReader in = new FieldReader(block.data().asReadOnlyByteBuffer());
    while (hasNext() && offset + in.entryRecords() <= from) {
      offset += in.entryRecords();
      position += in.entrySize();
      in.skip(in.entrySize());
    }
  }

  static boolean needsConversion(Block block, QueueTransformation transformation) {
    return block.hasMessages() || transformation.isActive();
  }

  boolean isConverted() {
    return converted != null;
  }

  boolean hasNext() {
    return offset < block.firstOffset() + block.records();
  }

  /**
   * Null after the last one.
   *
   * @param maxBytes a larger entry is a chunk of its own: its client may take it, or has to say
   *     that it does not, but must not miss it
   */
  @Nullable Chunk next(int maxBytes) {
    if (!hasNext()) {
      return null;
    }
    Chunk chunk = converted == null ? cut(maxBytes) : convert(converted, maxBytes);
    offset = chunk == null ? Long.MAX_VALUE : chunk.endOffset();
    return chunk;
  }

  private Chunk cut(int maxBytes) {
    ByteString data = block.data();
    if (position == 0 && data.size() <= maxBytes && block.entries() <= Chunk.MAX_ENTRIES) {
      return new Chunk(offset, block.timeMs(), block.entries(), block.records(), data, block.crc());
    }
    FieldReader in = new FieldReader(data.substring(position).asReadOnlyByteBuffer());
    int bytes = 0;
    int entries = 0;
    int records = 0;
    do {
      int size = in.entrySize();
      records += in.entryRecords();
      entries++;
      bytes += size;
      in.skip(size);
    } while (in.remaining() > 0
        && entries < Chunk.MAX_ENTRIES
        && bytes + in.entrySize() <= maxBytes);
    position += bytes;
    return Chunk.of(
        offset, block.timeMs(), entries, records, data.substring(position - bytes, position));
  }

  private @Nullable Chunk convert(StreamRecords records, int maxBytes) {
    ByteArrayWriter out = new ByteArrayWriter();
    int bytes = 0;
    int entries = 0;
    while (entries < Chunk.MAX_ENTRIES
        && (entries == 0 || !transformation.isActive() || work.hasTime())
        && (carried != null || records.next())) {
      Message message = work.call(() -> writeEntry(out, records));
      if (entries == 0) {
        offset = records.offset();
      } else if (out.position() > maxBytes || records.offset() != offset + entries) {
        // a sub-batch that cannot be unpacked leaves a gap, and a chunk has none
        carried = message;
        break;
      }
      carried = null;
      bytes = out.position();
      entries++;
    }
    ByteString data = UnsafeByteOperations.unsafeWrap(out.toByteBuffer()).substring(0, bytes);
    return entries == 0 ? null : Chunk.of(offset, block.timeMs(), entries, entries, data);
  }

  private Message writeEntry(ByteArrayWriter out, StreamRecords records) {
    Message message =
        Objects.requireNonNullElseGet(carried, () -> transformation.show(records.message()));
    StreamEntries.write(out, message);
    return message;
  }
}
