package io.quorate.chaos.backlog.judge;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * What one publisher has sent to a queue that delivers in another order, and what the one consumer
 * that acks has got. Messages are numbered from 0 in the order of publishing, and a damaged one has
 * the number -1. Times are milliseconds of this machine's wall clock. Thread-safe until it is
 * judged.
 */
public final class OrderBook {

  /** What the queue promises. */
  public enum Order {
    NONE,
    /** No message overtakes an earlier one that is due no later. */
    BY_TIME,
    /** All messages were ready at the start. The highest priority comes first, then the oldest. */
    BY_PRIORITY
  }

  record Sent(long atMs, int waitMs, int priority) {}

  record Received(int number, long atMs, boolean isRedelivered) {}

  final String name;
  final Order order;
  final List<Sent> sent = new ArrayList<>();

  /** For each confirmed message, a time at which its confirm had come. */
  final List<Long> confirmedMs = new ArrayList<>();

  final List<Received> received = new ArrayList<>();
  final Set<Integer> delivered = new HashSet<>();

  /** What a consumer had that has died before the other one came. */
  final Set<Integer> held = new HashSet<>();

  boolean wasLeaderKilled;
  boolean isDrained;

  public OrderBook(String name, Order order) {
    this.name = name;
    this.order = order;
  }

  /**
   * @param waitMs its delay or its time to live; 0 if it has none
   */
  public synchronized void onSent(long nowMs, int waitMs, int priority) {
    sent.add(new Sent(nowMs, waitMs, priority));
  }

  public synchronized void onAllConfirmed(long nowMs) {
    IntStream.range(confirmedMs.size(), sent.size()).forEach(number -> confirmedMs.add(nowMs));
  }

  public synchronized void onHeld(int number) {
    held.add(number);
  }

  public synchronized int held() {
    return held.size();
  }

  public synchronized void onDelivered(int number, long nowMs, boolean isRedelivered) {
    if (!isDrained) { // the book may be written to its file by now
      received.add(new Received(number, nowMs, isRedelivered));
      delivered.add(number);
    }
  }

  /** How many different messages the consumer has got. */
  public synchronized int arrived() {
    return delivered.size();
  }

  public synchronized void onLeaderKilled() {
    wasLeaderKilled = true;
  }

  /** The consumer has waited as long as the messages may take. */
  public synchronized void onDrained() {
    isDrained = true;
  }
}
