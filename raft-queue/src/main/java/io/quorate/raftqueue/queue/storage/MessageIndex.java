package io.quorate.raftqueue.queue.storage;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The chunks of a queue by their first position. Messages are added at the end and removed
 * anywhere. So an old unacknowledged message keeps one chunk, not all messages after it. For one
 * thread.
 */
final class MessageIndex {

  /** A smaller tree is searched quickly, and most queues need no {@link #shortcuts}. */
  private static final int MIN_CHUNKS_FOR_SHORTCUTS = 16;

  private final TreeMap<Long, Chunk> chunks = new TreeMap<>();

  private final TreeMap<Long, Chunk> resident = new TreeMap<>();

  /** The chunk that was found last. */
  private @Nullable Chunk recent;

  private @Nullable Chunk tail;

  /**
   * Chunks that were found before, each at its {@link #shortcutOf}. Turns and delays meet another
   * chunk with each message, and a search of a large tree misses the processor's cache at most of
   * its levels. It has at most four places for each chunk.
   */
  private @Nullable Chunk @Nullable [] shortcuts;

  private int searches;

  int size() {
    return chunks.size();
  }

  Collection<Chunk> all() {
    return chunks.values();
  }

  boolean hasPaged() {
    return resident.size() < chunks.size();
  }

  /** Chunks in memory, in order. */
  Collection<Chunk> resident() {
    return resident.values();
  }

  /** The chunk whose span includes a position, or null. */
  @Nullable Chunk find(long position) {
    if (spans(recent, position)) {
      return recent;
    }
    Chunk chunk = byShortcut(position);
    if (chunk == null) {
      chunk = search(position);
    }
    if (chunk != null) {
      recent = chunk;
    }
    return chunk;
  }

  private static boolean spans(@Nullable Chunk chunk, long position) {
    return chunk != null && position >= chunk.first && position < chunk.limit();
  }

  private static int shortcutOf(long first, int places) {
    return (int) (first / Chunk.SIZE) & (places - 1);
  }

  /** A chunk begins less than {@link Chunk#SIZE} before each position, so two places are enough. */
  private @Nullable Chunk byShortcut(long position) {
    if (shortcuts == null) {
      return null;
    }
    Chunk chunk = shortcuts[shortcutOf(position, shortcuts.length)];
    if (spans(chunk, position)) {
      return chunk;
    }
    chunk = shortcuts[shortcutOf(position - Chunk.SIZE, shortcuts.length)];
    return spans(chunk, position) ? chunk : null;
  }

  private @Nullable Chunk search(long position) {
    searches++;
    Chunk chunk = upTo(position);
    if (chunk == null || position >= chunk.limit()) {
      return null;
    }
    if (size() >= MIN_CHUNKS_FOR_SHORTCUTS && (shortcuts == null || shortcuts.length < size())) {
      shortcuts = new Chunk[2 * Integer.highestOneBit(size())];
    }
    setShortcut(chunk.first, chunk);
    return chunk;
  }

  private void setShortcut(long first, @Nullable Chunk chunk) {
    if (shortcuts != null) {
      shortcuts[shortcutOf(first, shortcuts.length)] = chunk;
    }
  }

  /** How often {@link #find} has searched the tree. */
  int searches() {
    return searches;
  }

  /** The chunk that begins at a position, or null. */
  @Nullable Chunk at(long first) {
    return chunks.get(first);
  }

  /** The first chunk that may have a message at or after a position. */
  @Nullable Chunk fromOn(long position) {
    Chunk chunk = find(position);
    return chunk != null ? chunk : after(position);
  }

  /** The first chunk that begins after a position. */
  @Nullable Chunk after(long position) {
    Map.Entry<Long, Chunk> entry = chunks.higherEntry(position);
    return entry == null ? null : entry.getValue();
  }

  /** The last chunk that begins at or before a position. */
  @Nullable Chunk upTo(long position) {
    Map.Entry<Long, Chunk> entry = chunks.floorEntry(position);
    return entry == null ? null : entry.getValue();
  }

  @Nullable Chunk last() {
    return tail;
  }

  /** Adds a chunk behind all others. */
  void add(Chunk chunk) {
    chunks.put(chunk.first, chunk);
    tail = chunk;
    if (chunk.resident) {
      resident.put(chunk.first, chunk);
    }
  }

  void remove(Chunk chunk) {
    chunks.remove(chunk.first);
    resident.remove(chunk.first);
    setShortcut(chunk.first, null);
    if (shortcuts != null && shortcuts.length > 4 * size()) {
      shortcuts = null;
    }
    if (recent == chunk) {
      recent = null;
    }
    if (tail == chunk) {
      Map.Entry<Long, Chunk> entry = chunks.lastEntry();
      tail = entry == null ? null : entry.getValue();
    }
  }

  /** To be called when {@link Chunk#resident} has changed. */
  void residencyChanged(Chunk chunk) {
    if (chunk.resident) {
      resident.put(chunk.first, chunk);
    } else {
      resident.remove(chunk.first);
    }
  }

  /** The chunk, or a copy that replaces it if a snapshot refers to it. */
  Chunk writable(Chunk chunk) {
    if (!chunk.captured) {
      return chunk;
    }
    Chunk copy = chunk.copy();
    chunks.put(copy.first, copy);
    setShortcut(copy.first, copy);
    if (copy.resident) {
      resident.put(copy.first, copy);
    }
    if (tail == chunk) {
      tail = copy;
    }
    if (recent == chunk) {
      recent = copy;
    }
    return copy;
  }

  /** An immutable view of the chunks for a snapshot; any thread may read it. */
  List<Chunk> capture() {
    List<Chunk> captured = new ArrayList<>(chunks.size());
    for (Chunk chunk : chunks.values()) {
      chunk.captured = true;
      captured.add(chunk);
    }
    return captured;
  }
}
