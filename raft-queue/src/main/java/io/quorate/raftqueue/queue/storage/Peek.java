package io.quorate.raftqueue.queue.storage;

import io.quorate.message.v1.Message;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads messages of a queue and leaves them in it. It has one {@link ReadBatch} in memory at a
 * time, of about the size of a chunk.
 */
final class Peek {

  private final QueueMessages queue;
  private final Pages pages;
  private final PageReader reader;
  private final List<Long> positions;
  private final MessageStore.PeekListener listener;
  private final Runnable then;
  private final boolean keepsMessages;
  private int next;

  /** The messages of the last batch; null for one that is damaged. */
  private final Map<Long, @Nullable Message> read = new HashMap<>();

  /** See {@link MessageStore#peek} and {@link MessageStore#lookUp}. */
  Peek(
      QueueMessages queue,
      Pages pages,
      PageReader reader,
      List<Long> positions,
      MessageStore.PeekListener listener,
      Runnable then,
      boolean keepsMessages) {
    this.queue = queue;
    this.pages = pages;
    this.reader = reader;
    this.positions = positions;
    this.listener = listener;
    this.then = then;
    this.keepsMessages = keepsMessages;
  }

  void run() {
    while (next < positions.size()) {
      long position = positions.get(next);
      Chunk chunk = queue.chunkWith(position);
      if (chunk == null) {
        next++; // gone
        continue;
      }
      Message message = queue.message(chunk, position);
      if (message == null && !chunk.isShed()) {
        if (!read.containsKey(position)) {
          readBatch();
          return;
        }
        message = read.get(position);
        if (message == null) {
          reader.chunks().load(chunk); // reports the damage
        }
      }
      if (keepsMessages && message != null) {
        reader.keep(queue, position, message);
      }
      next++;
      if (!listener.onMessage(position, message)) {
        break;
      }
    }
    then.run();
  }

  /** It tries damaged chunks too, because most of their messages can still be verified. */
  private void readBatch() {
    read.clear();
    ReadBatch batch = new ReadBatch(queue);
    for (int i = next; i < positions.size() && batch.bytes() < Chunk.FULL_BYTES; i++) {
      long position = positions.get(i);
      Chunk chunk = queue.chunkWith(position);
      if (chunk != null && !chunk.isShed() && queue.message(chunk, position) == null) {
        batch.add(position, chunk.size(chunk.slot(position)));
      }
    }
    batch.read(
        pages,
        (position, outcome, message) -> {
          if (outcome != ReadBatch.Outcome.MOVED) {
            read.put(position, message);
          }
        },
        this::run);
  }
}
