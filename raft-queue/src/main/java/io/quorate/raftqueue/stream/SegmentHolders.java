package io.quorate.raftqueue.stream;

import io.quorate.raftqueue.api.stream.Block;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Knows who needs the segment files of a shard. Those of one stream are held by the stream itself,
 * and by each part of it in the trash. For the thread that owns the shard's state.
 *
 * <p>Invariant: a file exists as long as a {@link StreamState} lists it, and only a closed segment
 * is listed twice. The segments of several holders can have gaps between them. They can also
 * overlap, because the trash keeps a whole segment while its stream goes on with the rest.
 */
public final class SegmentHolders {

  private final Segments files;
  private final NavigableMap<Long, List<StreamState>> holders = new TreeMap<>();

  public SegmentHolders(Segments files) {
    this.files = files;
  }

  /** The streams from this id on that have a holder, in ascending order; a view. */
  public Set<Long> streamIdsFrom(long streamId) {
    return holders.tailMap(streamId).keySet();
  }

  /** The segments of each stream, each once and in the order of their first offsets; a copy. */
  public Map<Long, List<Segment>> list() {
    Map<Long, List<Segment>> all = new TreeMap<>();
    holders.forEach(
        (id, ofOne) ->
            all.put(
                id,
                distinct(ofOne).sorted(Comparator.comparingLong(Segment::firstOffset)).toList()));
    return all;
  }

  /** What the files of the {@link #list} take. */
  public long bytes() {
    return holders.values().stream()
        .mapToLong(
            ofOne ->
                ofOne.size() == 1
                    ? ofOne.get(0).bytes()
                    : distinct(ofOne).mapToLong(Segment::bytes).sum())
        .sum();
  }

  private static Stream<Segment> distinct(List<StreamState> ofOne) {
    return ofOne.stream().flatMap(holder -> holder.segments().stream()).distinct();
  }

  /** How many segments the holders list, which decides their memory. */
  public long listedSegments() {
    return holders.values().stream()
        .flatMap(List::stream)
        .mapToLong(holder -> holder.segments().size())
        .sum();
  }

  /** The segment with this first offset; null if nobody holds it. */
  public @Nullable Segment segment(long streamId, long firstOffset) {
    Segment found = segmentStartingFrom(streamId, firstOffset);
    return found != null && found.firstOffset() == firstOffset ? found : null;
  }

  /** The first segment that begins at this offset or later; null if there is none. */
  public @Nullable Segment segmentStartingFrom(long streamId, long offset) {
    return earliest(streamId, holder -> holder.find(one -> one.firstOffset() >= offset));
  }

  /** The first segment that has this offset or a later one; null if there is none. */
  public @Nullable Segment segmentFrom(long streamId, long offset) {
    return earliest(streamId, holder -> holder.segmentFrom(offset));
  }

  private @Nullable Segment earliest(
      long streamId, Function<StreamState, @Nullable Segment> search) {
    Segment earliest = null;
    for (StreamState holder : holders.getOrDefault(streamId, List.of())) {
      Segment found = search.apply(holder);
      if (found != null && (earliest == null || found.firstOffset() < earliest.firstOffset())) {
        earliest = found;
      }
    }
    return earliest;
  }

  /**
   * Adds to the segments of a later state the present ones of which they are the rest. Until this
   * replica shortens them too, only their files have those records.
   */
  public List<Segment> withSourcesOf(long streamId, List<Segment> later) {
    Set<Segment> kept = new LinkedHashSet<>(later);
    for (StreamState holder : holders.getOrDefault(streamId, List.of())) {
      for (Segment rest : later) {
        Segment source = holder.segmentFrom(rest.firstOffset());
        if (source != null && source.firstOffset() < rest.firstOffset()) {
          kept.add(source);
        }
      }
    }
    return List.copyOf(kept);
  }

  // ---- for the holders

  void add(StreamState holder) {
    holders.computeIfAbsent(holder.id(), id -> new ArrayList<>(1)).add(holder);
  }

  /** The holder has ended. The files of a stream end with its last holder. */
  void remove(StreamState holder) {
    List<StreamState> ofOne = Objects.requireNonNull(holders.get(holder.id()));
    ofOne.remove(holder);
    if (ofOne.isEmpty()) {
      holders.remove(holder.id());
      files.deleteStream(holder.id());
    } else {
      release(holder.id(), holder.segments());
    }
  }

  /** A holder no longer lists these segments. */
  void release(long streamId, List<Segment> segments) {
    for (Segment one : segments) {
      if (segment(streamId, one.firstOffset()) == null) {
        files.delete(streamId, one.firstOffset());
      }
    }
  }

  void append(long streamId, long segment, long position, Block block) {
    files.append(streamId, segment, position, block);
  }

  /** A holder lists the rest of a segment in place of the whole. */
  void shorten(long streamId, Segment whole, Segment rest) {
    files.copyRest(streamId, whole, rest);
    release(streamId, List.of(whole));
  }
}
