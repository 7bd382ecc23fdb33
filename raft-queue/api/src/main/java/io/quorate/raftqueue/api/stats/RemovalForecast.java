package io.quorate.raftqueue.api.stats;

import java.util.List;

/** What other settings would remove from a queue. No message is in two of its parts. */
public record RemovalForecast(List<Part> parts) {

  /** The rule that would remove messages. */
  public enum Rule {
    MESSAGE_TTL,
    DELIVERY_LIMIT,
    LENGTH_LIMIT,
    RETENTION,
    /** The queue itself is deleted, because nobody uses it. */
    EXPIRES
  }

  /**
   * @param withinMs 0 if they go at once. Otherwise they go within this time, unless a consumer
   *     comes first
   * @param isEstimate whether the number rests on the averages of a segment
   * @param isAskedFor whether the limit held when they came, so that the trash does not take them
   */
  public record Part(
      Rule rule,
      long messages,
      long bytes,
      long withinMs,
      boolean isEstimate,
      boolean isAskedFor) {}
}
