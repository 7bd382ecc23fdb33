package io.quorate.bridge.migration;

import java.util.List;

/**
 * Decides when the definitions of RabbitMQ are listed again. A list costs RabbitMQ time for each of
 * its items, so the pauses grow with their number. They are shorter while something changes.
 * Without I/O, and for one thread.
 */
final class MirrorPace {

  /** RabbitMQ needs about a fortieth of this time to list a queue, an exchange or a binding. */
  private static final long QUIET_MICROS_PER_ITEM = 3_000;

  private static final long CHANGING_MICROS_PER_ITEM = 200;

  /** A list of so few items is cheaper than asking whether it is needed. */
  private static final int FEW_ITEMS = 1_000;

  private long items;
  private long listedMs;
  private boolean isChanging = true;
  private int definitions;
  private List<?> signs = List.of();

  /** Returns whether each round lists the definitions, so that no signs are needed. */
  boolean listsAlways() {
    return items <= FEW_ITEMS;
  }

  /**
   * @param presentSigns cheap figures of both brokers, which most changes of definitions alter
   */
  boolean isDue(List<?> presentSigns, long nowMs) {
    isChanging |= !presentSigns.equals(signs);
    signs = presentSigns;
    long microsPerItem = isChanging ? CHANGING_MICROS_PER_ITEM : QUIET_MICROS_PER_ITEM;
    return nowMs - listedMs >= items * microsPerItem / 1_000;
  }

  /**
   * A change often comes with further ones, such as the bindings of a new queue. So the pace slows
   * down only after two equal lists.
   *
   * @param hash of the definitions of both brokers
   * @param hasOpenWork whether the mirror counts rounds for something
   */
  void onListed(long listedItems, int hash, boolean hasOpenWork, long nowMs) {
    items = listedItems;
    listedMs = nowMs;
    isChanging = hash != definitions || hasOpenWork;
    definitions = hash;
  }
}
