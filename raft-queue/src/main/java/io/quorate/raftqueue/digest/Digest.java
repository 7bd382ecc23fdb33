package io.quorate.raftqueue.digest;

/**
 * A checksum of a shard's state that replicas compare: the sum of a hash for each session, queue
 * and message. A change costs a few nanoseconds.
 *
 * <p>The hash of a message covers its position, size and delivery count. Its body has a checksum of
 * its own in log and page files.
 */
public final class Digest {

  private static final long QUEUE = 0x51;
  private static final long SESSION = 0x53;
  private static final long NEXT = 0x4e;
  private static final long REFUSED = 0x52;
  private static final long PRODUCER = 0x50;
  private static final long TRANSACTION = 0x54;
  private static final long RESULT = 0x55;
  private static final long STREAM = 0x56;

  private static final long MOVE = 0x4d;

  private long sum;

  /** Adds a hash; its negative removes it. */
  public void add(long hash) {
    sum += hash;
  }

  public long value() {
    return sum;
  }

  public static long message(long queue, long position, int size, int deliveryCount) {
    return mix(mix(mix(queue) + position) + ((long) deliveryCount << 32) + size);
  }

  /** The hash of a number in a {@code Column}. */
  public static long value(long queue, long position, int column, long value) {
    return mix(mix(mix(queue) + position) + (((long) column + 1) << 56) + value);
  }

  /** The hash of each position that a queue has assigned. */
  public static long position(long queue) {
    return mix(mix(NEXT) + queue);
  }

  /** The hash of a queue without its messages. */
  public static long queue(long id, long watermark, boolean hadConsumer, boolean closed) {
    return mix(mix(mix(QUEUE) + id) + (watermark << 2) + (hadConsumer ? 2 : 0) + (closed ? 1 : 0));
  }

  public static long session(int node, long incarnation, long lastSequence) {
    return mix(mix(mix(SESSION + ((long) node << 8)) + incarnation) + lastSequence);
  }

  public static long refused(int node, long sequence, boolean unrouted) {
    return mix(mix(REFUSED + ((long) node << 8)) + (sequence << 1) + (unrouted ? 1 : 0));
  }

  public static long result(int node, long request, long messages) {
    return mix(mix(mix(RESULT + ((long) node << 8)) + request) + messages);
  }

  /** The hash of a pair of numbers of a producer. */
  public static long producer(long queue, int name, long first, long second) {
    return mix(mix(mix(mix(PRODUCER) + queue) + name) + first) * 31 + mix(second);
  }

  /** The hash of what a shard knows of a transaction. */
  public static long transaction(int node, long incarnation, long number, long value) {
    return mix(mix(mix(TRANSACTION + ((long) node << 8)) + incarnation) + number) * 31 + mix(value);
  }

  /** The hash of a pair of numbers in a part of a stream's state. */
  public static long stream(long id, int part, long first, long second) {
    return mix(mix(mix(mix(STREAM + ((long) part << 8)) + id) + first) + second);
  }

  /** The hash of a pair of numbers in what a shard knows of the moves of a queue. */
  public static long move(long queue, int part, long first, long second) {
    return mix(mix(mix(mix(MOVE + ((long) part << 8)) + queue) + first) + second);
  }

  /** The finalizer of SplitMix64: each bit of the result depends on each bit of the value. */
  private static long mix(long value) {
    long mixed = value + 0x9e3779b97f4a7c15L;
    mixed = (mixed ^ (mixed >>> 30)) * 0xbf58476d1ce4e5b9L;
    mixed = (mixed ^ (mixed >>> 27)) * 0x94d049bb133111ebL;
    return mixed ^ (mixed >>> 31);
  }
}
