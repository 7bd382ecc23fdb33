package io.quorate.amqp10.protocol;

/** A name that the specification or an extension defines (1.6.21). */
public record Symbol(String name) implements Comparable<Symbol> {
  /** With an order, a hash table stays fast if many keys have the same hash. */
  @Override
  public int compareTo(Symbol other) {
    return name.compareTo(other.name);
  }

  @Override
  public String toString() {
    return name;
  }
}
