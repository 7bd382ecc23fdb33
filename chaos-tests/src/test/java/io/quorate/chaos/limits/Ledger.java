package io.quorate.chaos.limits;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** What the clients of one virtual host have seen. Thread-safe. */
final class Ledger {
  /** A body begins with its number and its size, in eight hexadecimal digits each. */
  static final int MIN_BODY = 16;

  record Message(int number, int size, String queue) {
    Bytes body() {
      return Bytes.of(HexFormat.of().toHexDigits((long) number << 32 | size))
          .add(Bytes.letters(size - MIN_BODY));
    }
  }

  final AtomicLong confirmed = new AtomicLong();
  final AtomicLong confirmedBytes = new AtomicLong();
  final AtomicLong deliveries = new AtomicLong();

  private final AtomicInteger numbers = new AtomicInteger();
  private final Map<String, BitSet> owed = new HashMap<>();
  private volatile long answeredNanos = System.nanoTime();

  Message newMessage(int size, String queue) {
    return new Message(numbers.getAndIncrement(), size, queue);
  }

  synchronized void onConfirmed(Message message) {
    owedBy(message.queue()).set(message.number());
    confirmed.incrementAndGet();
    confirmedBytes.addAndGet(message.size());
  }

  synchronized void onRead(String queue, byte[] body) {
    long head = Long.parseLong(new String(body, 0, MIN_BODY, UTF_8), 16);
    Message message = new Message((int) (head >> 32), (int) head, queue);
    if (!Arrays.equals(body, message.body().toArray())) {
      throw new AssertionError(message + " has another body");
    }
    owedBy(queue).clear(message.number());
  }

  /** Whether all confirmed messages of a queue were read. */
  synchronized boolean isSettled(String queue) {
    return owedBy(queue).isEmpty();
  }

  synchronized int missing(String queue) {
    return owedBy(queue).cardinality();
  }

  private BitSet owedBy(String queue) {
    return owed.computeIfAbsent(queue, any -> new BitSet());
  }

  void onAnswer() {
    answeredNanos = System.nanoTime();
  }

  /** For how long no client has had an answer. */
  Duration silence() {
    return Duration.ofNanos(System.nanoTime() - answeredNanos);
  }
}
