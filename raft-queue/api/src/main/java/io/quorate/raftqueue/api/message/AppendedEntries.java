package io.quorate.raftqueue.api.message;

import com.google.protobuf.ByteString;
import io.quorate.message.v1.SavedPlace;
import io.quorate.raftqueue.api.stream.Block;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Entries of the stream protocol from one publisher. The frontend has checked that the counts and
 * the lengths agree with the data; the cluster does not parse them.
 *
 * @param data as in a chunk: messages behind their lengths, and sub-batches. At most {@link
 *     #MAX_BYTES}
 * @param entries 1 to {@link Block#MAX_ENTRIES}; a sub-batch is one
 * @param records each takes one offset
 * @param filterHashes the different {@code StreamFilter.hash}es of the entries; among them {@code
 *     StreamFilter.UNFILTERED} if an entry has no value. Empty if none has one
 * @param reference of the publisher: an entry whose id is not above {@link Streams#lastId} is
 *     dropped. Empty without deduplication
 * @param ids with a reference one for each entry, rising as unsigned numbers; else ignored
 * @param afterId the entries are refused unless the stream has taken this id of the reference, or a
 *     higher one
 * @param isByNewLimit see {@link PublishOptions.Number.Origin#NEW_LIMIT}
 * @param saved null unless they come from a backup. Then there may be no entries
 */
@SuppressWarnings("ArrayRecordComponent") // one for each message: a list would box them
public record AppendedEntries(
    ByteString data,
    int entries,
    int records,
    List<Integer> filterHashes,
    String reference,
    long[] ids,
    OptionalLong afterId,
    boolean isByNewLimit,
    @Nullable SavedPlace saved) {
  public static final int MAX_ENTRIES = Block.MAX_ENTRIES;

  /** Leaves room for ids and hashes in {@link MessageSize#MAX_OPERATION_BYTES}. */
  public static final int MAX_BYTES = 16 << 20;

  /** Entries that get the next offsets and the present time. */
  public AppendedEntries(
      ByteString data,
      int entries,
      int records,
      List<Integer> filterHashes,
      String reference,
      long[] ids,
      OptionalLong afterId,
      boolean isByNewLimit) {
    this(data, entries, records, filterHashes, reference, ids, afterId, isByNewLimit, null);
  }

  /** What it counts against the budget of its shard. */
  public long cost() {
    return 2 * MessageSize.QUEUE_COST
        + data.size()
        + (saved == null ? 0 : saved.getSerializedSize())
        + (reference.isEmpty() ? 0 : (long) Long.BYTES * entries);
  }
}
