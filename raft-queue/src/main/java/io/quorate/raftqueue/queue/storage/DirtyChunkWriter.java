package io.quorate.raftqueue.queue.storage;

import java.util.ArrayDeque;

/**
 * Writes chunks without a page to pages before a snapshot. The snapshot then names their records
 * instead of containing the messages. So a message is written once, however many snapshots follow,
 * and can be paged out without another write. The snapshot contains the chunks that still grow. For
 * one thread.
 */
final class DirtyChunkWriter {

  private final PageWriter writer;
  private final ArrayDeque<ChunkKey> chunks = new ArrayDeque<>();
  private final long maxBytes;
  private final Runnable then;
  private long writingBytes;

  /** Whether {@link #writeNext} runs: it may be called by a write that ends at once. */
  private boolean running;

  /**
   * @param maxBytes maximum bytes in flight to the disk
   * @param then runs once, when all chunks are written or a write has failed
   */
  DirtyChunkWriter(PageWriter writer, long maxBytes, Runnable then) {
    this.writer = writer;
    this.maxBytes = maxBytes;
    this.then = then;
  }

  void write(Iterable<QueueMessages> queues) {
    for (QueueMessages queue : queues) {
      for (Chunk chunk : queue.index().resident()) {
        if (isDirty(chunk)) {
          chunks.add(new ChunkKey(queue, chunk.first));
        }
      }
    }
    writeNext();
  }

  private static boolean isDirty(Chunk chunk) {
    return chunk.resident && chunk.pages == null && !chunk.writing && !chunk.grows();
  }

  private void writeNext() {
    running = true;
    while (!chunks.isEmpty() && writingBytes < maxBytes) {
      ChunkKey key = chunks.remove();
      Chunk chunk = key.queue().index().at(key.first());
      if (chunk != null && isDirty(chunk)) {
        save(key.queue(), chunk);
      }
    }
    running = false;
    if (chunks.isEmpty() && writingBytes == 0) {
      then.run();
    }
  }

  private void save(QueueMessages queue, Chunk chunk) {
    long bytes = chunk.bytes;
    writingBytes += bytes;
    writer.save(
        queue,
        chunk,
        written -> {
          writingBytes -= bytes;
          if (!written) {
            chunks.clear();
          }
          if (!running) {
            writeNext();
          }
        });
  }
}
