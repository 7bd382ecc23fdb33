package io.quorate.raftqueue.api.catalog;

import org.jspecify.annotations.Nullable;

/** The values of arguments and headers. */
public final class FieldValues {
  private FieldValues() {}

  /** Clients choose the width of an integer as they like. */
  public static boolean isInteger(@Nullable Object value) {
    return value instanceof Integer
        || value instanceof Long
        || value instanceof Short
        || value instanceof Byte;
  }
}
