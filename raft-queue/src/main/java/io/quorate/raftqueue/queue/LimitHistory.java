package io.quorate.raftqueue.queue;

import io.quorate.log.v1.LimitPeriod;
import io.quorate.log.v1.SetLimits;
import io.quorate.raftqueue.api.catalog.DropLimits;
import io.quorate.raftqueue.operation.LimitCodec;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The limits under which the messages of a queue came. It is empty while the queue has had only the
 * limits of its declaration. Immutable.
 *
 * <p>Invariant: it names no lower limit for a message than the one that held when it came.
 */
public record LimitHistory(List<Period> periods) {

  /** The limits of the messages from a position up to that of the next period. */
  public record Period(long from, DropLimits limits) {}

  static final LimitHistory EMPTY = new LimitHistory(List.of());

  /** Beyond this number, the two oldest periods become one with the higher limits of both. */
  static final int MAX_PERIODS = 8;

  static LimitHistory of(List<LimitPeriod> stored) {
    return stored.isEmpty()
        ? EMPTY
        : new LimitHistory(
            stored.stream()
                .map(one -> new Period(one.getFromPosition(), LimitCodec.decode(one.getLimits())))
                .toList());
  }

  List<LimitPeriod> toRecords() {
    return periods.stream()
        .map(
            one ->
                LimitPeriod.newBuilder()
                    .setFromPosition(one.from())
                    .setLimits(LimitCodec.encode(one.limits()))
                    .build())
        .toList();
  }

  /** Null while it is empty. */
  public @Nullable DropLimits present() {
    return periods.isEmpty() ? null : periods.get(periods.size() - 1).limits();
  }

  /** The present limits that were higher, or not set, when a message came. */
  public DropLimits newFor(long position) {
    DropLimits present = present();
    return present == null ? DropLimits.NONE : present.lowerThan(at(position));
  }

  /** The limits under which a message came. The history must not be empty. */
  DropLimits at(long position) {
    int index = periods.size() - 1;
    while (index > 0 && periods.get(index).from() > position) {
      index--;
    }
    return periods.get(index).limits();
  }

  /**
   * Begins a period, and forgets those whose messages are gone.
   *
   * @param first the position of the oldest message, or {@code next} without one
   * @param next the position of the next message
   */
  LimitHistory with(SetLimits set, long first, long next) {
    List<Period> all = new ArrayList<>(periods);
    if (all.isEmpty()) {
      all.add(new Period(0, LimitCodec.decode(set.getEarlier())));
    }
    all.removeIf(one -> one.from() >= next);
    all.add(new Period(next, LimitCodec.decode(set.getLimits())));
    while (all.size() > 1 && all.get(1).from() <= first) {
      all.remove(0);
    }
    if (all.size() > MAX_PERIODS) {
      Period oldest = all.remove(0);
      all.set(0, new Period(oldest.from(), oldest.limits().loosenedBy(all.get(0).limits())));
    }
    return new LimitHistory(List.copyOf(all));
  }
}
