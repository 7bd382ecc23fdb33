package io.quorate.raftqueue.api.stream;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The data of a block that is being built. Small parts are copied, and large ones shared: a large
 * message for a thousand streams is in memory once.
 */
final class BlockData {

  private static final int SHARED_BYTES = 2048;

  private final List<ByteString> parts = new ArrayList<>();
  private byte[] open = new byte[128];
  private int openSize;
  private int size;

  int size() {
    return size;
  }

  void add(byte value) {
    reserve(1);
    open[openSize++] = value;
    size++;
  }

  @SuppressWarnings("deprecation") // the other forms of copyTo need a ByteBuffer
  void add(ByteString bytes) {
    if (bytes.size() >= SHARED_BYTES) {
      closePart();
      parts.add(bytes);
    } else {
      reserve(bytes.size());
      bytes.copyTo(open, 0, openSize, bytes.size());
      openSize += bytes.size();
    }
    size += bytes.size();
  }

  private void reserve(int bytes) {
    if (openSize + bytes > open.length) {
      open = Arrays.copyOf(open, Math.max(2 * open.length, openSize + bytes));
    }
  }

  /** A copy of the exact size, since caches count a block by its length. */
  private void closePart() {
    if (openSize > 0) {
      parts.add(UnsafeByteOperations.unsafeWrap(Arrays.copyOf(open, openSize)));
      openSize = 0;
    }
  }

  ByteString build() {
    closePart();
    return ByteString.copyFrom(parts);
  }
}
