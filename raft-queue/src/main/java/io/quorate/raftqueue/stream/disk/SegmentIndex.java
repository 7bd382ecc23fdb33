package io.quorate.raftqueue.stream.disk;

import io.quorate.raftqueue.api.stream.Block;
import io.quorate.raftqueue.api.stream.StreamCursor;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Where some blocks of a segment file begin: the first one that a read has passed in each stretch
 * of the file. It is only in memory, and a block never moves. Thread-safe.
 */
final class SegmentIndex {
  static final int STRETCH_BYTES = 64 << 10;

  record Mark(long offset, long timeMs, long position) {}

  /** By stretch; a segment has 256 of them. */
  private final List<@Nullable Mark> marks = new ArrayList<>();

  synchronized void add(Block.Header block, long position) {
    int stretch = (int) (position / STRETCH_BYTES);
    while (marks.size() <= stretch) {
      marks.add(null);
    }
    Mark known = marks.get(stretch);
    if (known == null || known.position() > position) {
      marks.set(stretch, new Mark(block.firstOffset(), block.timeMs(), position));
    }
  }

  /** The last mark before {@code end} that has no block before it which the cursor wants. */
  synchronized @Nullable Mark find(StreamCursor cursor, long end) {
    for (int i = marks.size() - 1; i >= 0; i--) {
      Mark mark = marks.get(i);
      if (mark != null
          && mark.position() < end
          && (mark.offset() <= cursor.offset() || mark.timeMs() < cursor.timeMs())) {
        return mark;
      }
    }
    return null;
  }
}
