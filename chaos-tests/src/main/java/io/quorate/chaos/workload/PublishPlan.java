package io.quorate.chaos.workload;

import java.util.List;

/**
 * What a publisher publishes.
 *
 * @param ratePerSecond messages that it intends to publish
 * @param window the most messages that may be unconfirmed
 * @param sizes of bodies in bytes, at least 12; one is chosen for each message
 * @param destinations one is chosen for each message
 * @param mandatory the part that is published as mandatory, 0 to 1
 * @param numbered whether the messages have the numbers of a producer, and are published again
 *     until they are confirmed
 * @param timer of each message
 * @param grouped whether the messages have groups and tenants
 */
public record PublishPlan(
    double ratePerSecond,
    int window,
    List<Integer> sizes,
    List<Destination> destinations,
    double mandatory,
    boolean numbered,
    Timer timer,
    boolean grouped) {

  /** What keeps a message from its queue for a random time of up to {@link #LONGEST_WAIT_MS}. */
  enum Timer {
    NONE,
    /** {@code x-delay}. */
    DELAY,
    /** {@code expiration}: then it becomes a dead letter. */
    TIME_TO_LIVE
  }

  static final int LONGEST_WAIT_MS = 3_000;
  static final String TENANT_HEADER = "customer";

  /**
   * Where a message is sent.
   *
   * @param exchange empty for the default one
   * @param queue the queue that it gets to, also as a dead letter of another; empty if bindings
   *     that change decide
   * @param copies the further queues that get it from a fanout exchange
   */
  public record Destination(String exchange, String key, String queue, List<String> copies) {
    public Destination(String exchange, String key, String queue) {
      this(exchange, key, queue, List.of());
    }

    /** A fanout exchange whose bindings do not change. */
    static Destination fanout(String exchange, List<String> queues) {
      return new Destination(
          exchange, "", queues.get(0), List.copyOf(queues.subList(1, queues.size())));
    }

    boolean isDeadLetter() {
      return exchange.isEmpty() && !key.equals(queue);
    }
  }

  private static final int USUAL_WINDOW = 200;
  private static final List<Integer> USUAL_SIZES = List.of(200);

  static PublishPlan to(List<Destination> destinations, double ratePerSecond) {
    return new PublishPlan(
        ratePerSecond, USUAL_WINDOW, USUAL_SIZES, destinations, 0, false, Timer.NONE, false);
  }

  /** Publishes by the default exchange. */
  public static PublishPlan toQueues(List<String> queues, double ratePerSecond) {
    return to(
        queues.stream().map(queue -> new Destination("", queue, queue)).toList(), ratePerSecond);
  }

  public PublishPlan with(int otherWindow, List<Integer> otherSizes) {
    return new PublishPlan(
        ratePerSecond, otherWindow, otherSizes, destinations, mandatory, numbered, timer, grouped);
  }

  PublishPlan mandatory(double part) {
    return new PublishPlan(
        ratePerSecond, window, sizes, destinations, part, numbered, timer, grouped);
  }

  PublishPlan numbered(Timer other) {
    return new PublishPlan(
        ratePerSecond, window, sizes, destinations, mandatory, true, other, grouped);
  }

  PublishPlan inGroups() {
    return new PublishPlan(
        ratePerSecond, window, sizes, destinations, mandatory, numbered, timer, true);
  }
}
