package io.quorate.raftqueue.catalog.routing;

import io.quorate.raftqueue.api.catalog.FieldValues;
import java.util.Map;

/** The argument table of a binding, with the equality of {@link TableValues#same}. */
public final class Arguments {

  public static final Arguments NONE = new Arguments(Map.of());

  private final Map<String, Object> table;
  private final int hash;

  private Arguments(Map<String, Object> table) {
    this.table = table;
    this.hash = FieldValues.hash(table);
  }

  /**
   * Wraps an argument table.
   *
   * @param table must not be changed afterwards
   */
  public static Arguments of(Map<String, Object> table) {
    return table.isEmpty() ? NONE : new Arguments(table);
  }

  public Map<String, Object> table() {
    return table;
  }

  @Override
  public boolean equals(Object other) {
    return this == other
        || (other instanceof Arguments that
            && hash == that.hash
            && FieldValues.same(table, that.table));
  }

  @Override
  public int hashCode() {
    return hash;
  }

  @Override
  public String toString() {
    return table.toString();
  }
}
