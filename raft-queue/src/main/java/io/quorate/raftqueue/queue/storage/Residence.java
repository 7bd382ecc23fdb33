package io.quorate.raftqueue.queue.storage;

/**
 * The messages of a queue that are not paged out.
 *
 * @param bytes what they take in memory, together with the paged messages that were read ahead
 * @param bodyBytes with the properties of the messages whose body has an unknown size
 */
public record Residence(long messages, long bytes, long bodyBytes) {

  /** Looks at each chunk in memory: not for each message. */
  public static Residence of(QueueMessages queue) {
    long messages = 0;
    long bytes = queue.bufferedBytes();
    long bodyBytes = 0;
    for (Chunk chunk : queue.index().resident()) {
      messages += chunk.count();
      bytes += chunk.bytes;
      bodyBytes += chunk.bodyBytes() + Math.max(0, chunk.unmeasuredBytes());
    }
    return new Residence(messages, bytes, bodyBytes);
  }
}
