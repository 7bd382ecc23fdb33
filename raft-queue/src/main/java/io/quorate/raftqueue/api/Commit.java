package io.quorate.raftqueue.api;

import io.quorate.message.v1.Feedback;
import io.quorate.message.v1.Message;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** What a client commits: all of it takes effect, or nothing. */
public record Commit(List<Publish> messages, List<Release> releases, List<Offset> offsets) {
  public Commit(List<Publish> messages, List<Release> releases) {
    this(messages, releases, List.of());
  }

  /**
   * As {@link Streams#storeOffset}, on a condition. A commit has one for each stream and name.
   *
   * @param expected what is stored now; empty if nothing is
   */
  public record Offset(QueueRef stream, String name, long offset, OptionalLong expected) {}

  /** A message for queues, as {@link Broker#publish} takes it. */
  public record Publish(Message message, PublishOptions options, List<QueueRef> queues) {}

  /**
   * Ends deliveries of one queue to one consumer.
   *
   * @param consumer as in {@link Broker#ack}
   * @param feedback as in {@link Broker#giveBack}; null without any
   */
  public record Release(
      QueueRef queue,
      long consumer,
      List<Long> positions,
      Messages.Release kind,
      @Nullable Feedback feedback) {

    public Release(QueueRef queue, long consumer, List<Long> positions, Messages.Release kind) {
      this(queue, consumer, positions, kind, null);
    }
  }
}
