package io.quorate.raftqueue.catalog.routing;

import io.quorate.raftqueue.api.catalog.FieldValues;
import org.jspecify.annotations.Nullable;

/** 64-bit hashes that never change: every node and every release computes the same. */
final class Hashing {

  private Hashing() {}

  /** A hash of a string: FNV-1a over its UTF-16 units, then {@link #mix}. */
  static long of(String text) {
    long hash = 0xcbf29ce484222325L;
    for (int i = 0; i < text.length(); i++) {
      hash = (hash ^ text.charAt(i)) * 0x100000001b3L;
    }
    return mix(hash);
  }

  /** A hash of an AMQP table value, consistent with {@link TableValues#same}; 0 for null. */
  static long of(@Nullable Object value) {
    if (value == null) {
      return 0;
    }
    return value instanceof String text ? of(text) : mix(FieldValues.hash(value));
  }

  /** The finalizer of MurmurHash3. */
  static long mix(long value) {
    long mixed = (value ^ (value >>> 33)) * 0xff51afd7ed558ccdL;
    mixed = (mixed ^ (mixed >>> 33)) * 0xc4ceb9fe1a85ec53L;
    return mixed ^ (mixed >>> 33);
  }

  /** A hash of a destination's name: the same after it is deleted and declared again. */
  static long of(Destination destination) {
    // A queue and an exchange can have the same name.
    return destination instanceof QueueDestination
        ? of("q" + destination.name())
        : of("e" + destination.name());
  }
}
