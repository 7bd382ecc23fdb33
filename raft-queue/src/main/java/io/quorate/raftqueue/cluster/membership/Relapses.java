package io.quorate.raftqueue.cluster.membership;

import org.jspecify.annotations.Nullable;

/**
 * Counts how often in a row the preferred leader of a shard has lost it soon after getting it back.
 * A node whose network comes and goes never finds itself unfit, so the others have to notice. Every
 * node counts, since any may lead next. For one thread.
 */
final class Relapses {

  /** Ticks of leadership after which the count begins anew. */
  private static final int STABLE_TICKS = 120;

  private int preferred;
  private long incarnation;
  private int leader;
  private int count;
  private boolean hasLed;

  /** Since the preferred leader got the shard back; negative if it has not. */
  private int ledTicks = -1;

  /**
   * To be called every second.
   *
   * @param nowIncarnation of the preferred leader, whose restart is no relapse; 0 if unknown
   */
  void observe(@Nullable Integer nowLeader, int nowPreferred, long nowIncarnation) {
    if (nowPreferred != preferred || nowIncarnation > incarnation) {
      preferred = nowPreferred;
      incarnation = nowIncarnation;
      hasLed = false;
      count = 0;
      ledTicks = -1;
    }
    if (nowLeader == null) {
      return;
    }
    if (nowLeader != preferred) {
      count += ledTicks >= 0 ? 1 : 0;
      ledTicks = -1;
    } else if (leader != 0 && leader != preferred) {
      ledTicks = 0;
    } else if (ledTicks >= 0 && ++ledTicks == STABLE_TICKS) {
      count = 0;
      ledTicks = -1;
    }
    leader = nowLeader;
    hasLed |= nowLeader == preferred;
  }

  /** Whether the current process of the preferred leader has had the shard. */
  boolean hasLed() {
    return hasLed;
  }

  int count() {
    return count;
  }
}
