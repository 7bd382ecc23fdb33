package io.quorate.raftqueue.cluster.backup.repository;

import io.quorate.raftqueue.fetch.FetchTarget;
import java.nio.ByteBuffer;

/** Fills a buffer from its position on. */
final class BufferTarget implements FetchTarget {
  private final ByteBuffer buffer;
  private final int start;

  BufferTarget(ByteBuffer buffer) {
    this.buffer = buffer;
    this.start = buffer.position();
  }

  @Override
  public void write(ByteBuffer data) {
    buffer.put(data);
  }

  @Override
  public void restart() {
    buffer.position(start);
  }

  @Override
  public void finish() {}
}
