package io.quorate.raftqueue.queue.storage;

import java.util.function.LongSupplier;

/**
 * Tells the {@link PageReader} which messages of a queue are taken next. A wrong guess costs a
 * read, and has no other effect.
 */
@FunctionalInterface
public interface ReadOrder {

  /**
   * Returns a supplier of the next positions, and of -1 after the last. It changes nothing, and is
   * used up before the queue changes.
   */
  LongSupplier upcoming(QueueMessages messages);
}
