package io.quorate.raftqueue.stream;

import com.google.protobuf.ByteString;
import io.quorate.raftqueue.api.stream.Block;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Segment files in memory, of which a power cut leaves what was forced. */
public final class MemorySegments implements Segments {

  /** A file, by its stream and its first offset. */
  public record Name(long streamId, long segment) {}

  private final Map<Name, ByteString> written = new HashMap<>();
  private final Map<Name, ByteString> forced = new HashMap<>();

  @Override
  public void append(long streamId, long segment, long position, Block block) {
    Name name = new Name(streamId, segment);
    byte[] file = written.getOrDefault(name, ByteString.EMPTY).toByteArray();
    file = Arrays.copyOf(file, Math.max(file.length, (int) position + block.length()));
    block.bytes().copyTo(file, (int) position);
    written.put(name, ByteString.copyFrom(file));
  }

  @Override
  public void delete(long streamId, long segment) {
    written.remove(new Name(streamId, segment));
    forced.remove(new Name(streamId, segment));
  }

  @Override
  public void copyRest(long streamId, Segment whole, Segment rest) {
    ByteString file =
        written.getOrDefault(new Name(streamId, whole.firstOffset()), ByteString.EMPTY);
    Name name = new Name(streamId, rest.firstOffset());
    if (file.size() >= whole.bytes() && !written.containsKey(name)) {
      ByteString kept = file.substring((int) (whole.bytes() - rest.bytes()));
      written.put(name, kept);
      forced.put(name, kept);
    }
  }

  @Override
  public void deleteStream(long streamId) {
    written.keySet().removeIf(name -> name.streamId() == streamId);
    forced.keySet().removeIf(name -> name.streamId() == streamId);
  }

  public void force() {
    forced.putAll(written);
  }

  public void cutPower() {
    written.clear();
    written.putAll(forced);
  }

  /** Takes the files of another replica, and forces them. */
  public void copyFrom(MemorySegments other) {
    written.putAll(other.written);
    forced.putAll(other.written);
  }

  public Map<Name, ByteString> files() {
    return Map.copyOf(written);
  }

  /**
   * The blocks of a stream, as far as its state lists them.
   *
   * @throws UncheckedIOException if a block is missing or damaged
   */
  public List<Block> blocks(StreamState stream) {
    return stream.segments().stream()
        .flatMap(listed -> blocks(stream.id(), listed).stream())
        .toList();
  }

  /** As {@link #blocks(StreamState)}, of one segment. */
  public List<Block> blocks(long streamId, Segment listed) {
    List<Block> blocks = new ArrayList<>();
    ByteString file =
        written.getOrDefault(new Name(streamId, listed.firstOffset()), ByteString.EMPTY);
    Segment found = Segment.empty(listed.firstOffset());
    try {
      while (found.bytes() < listed.bytes()) {
        Block block = Block.read(file.substring((int) found.bytes()));
        blocks.add(block);
        found = found.with(block.header());
      }
    } catch (Block.DamagedException e) {
      throw new UncheckedIOException("stream %d, %s".formatted(streamId, listed), e);
    }
    if (!found.equals(listed)) {
      throw new AssertionError("expected %s, got %s".formatted(listed, found));
    }
    return blocks;
  }

  public Surplus.Split split(long streamId, Surplus surplus) {
    List<Block> blocks = blocks(streamId, surplus.segment());
    Segment head = Segment.empty(surplus.segment().firstOffset());
    while (surplus.covers(head.with(blocks.get(0).header()))) {
      head = head.with(blocks.remove(0).header());
    }
    Segment rest = Segment.empty(head.nextOffset());
    for (Block block : blocks) {
      rest = rest.with(block.header());
    }
    return new Surplus.Split(head, rest);
  }
}
