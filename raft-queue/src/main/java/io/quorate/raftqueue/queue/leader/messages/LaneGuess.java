package io.quorate.raftqueue.queue.leader.messages;

import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.PriorityQueue;
import java.util.function.LongSupplier;

/**
 * Supplies the positions that {@link QueueLanes} will probably deliver next, and then -1. Nobody
 * knows which job ends first, so it takes one message of each lane in each round.
 */
final class LaneGuess implements LongSupplier {

  /**
   * The lanes of one receiver.
   *
   * @param round the time in which each of them has a turn
   * @param gap the time between the turns of two neighbours
   */
  private record Rotation(Iterator<Lane> lanes, double round, double gap) {}

  private record Next(long entry, double time, Lane lane, Rotation rotation, boolean isFirst) {}

  private static final Comparator<Next> IN_TURNS =
      Comparator.<Next>comparingInt(next -> ReadyPositions.rank(next.entry()))
          .thenComparingDouble(Next::time);

  private final PriorityQueue<Next> heads;

  LaneGuess(boolean takesTurns) {
    heads = new PriorityQueue<>(takesTurns ? IN_TURNS : Comparator.comparingLong(Next::entry));
  }

  /**
   * Adds lanes in their order. It looks at each only when the one before it has had its turn.
   *
   * @param round how long one of their rounds takes, in any unit that all calls share
   */
  void add(Collection<Lane> lanes, double round) {
    addLane(new Rotation(lanes.iterator(), round, round / Math.max(1, lanes.size())), 0);
  }

  private void addLane(Rotation rotation, double time) {
    if (rotation.lanes().hasNext()) {
      Lane lane = rotation.lanes().next();
      heads.add(new Next(lane.ready.first(), time, lane, rotation, true));
    }
  }

  @Override
  public long getAsLong() {
    Next next = heads.poll();
    if (next == null) {
      return -1;
    }
    Rotation rotation = next.rotation();
    long following = next.lane().ready.firstFrom(next.entry() + 1);
    if (following >= 0) {
      heads.add(new Next(following, next.time() + rotation.round(), next.lane(), rotation, false));
    }
    if (next.isFirst()) {
      addLane(rotation, next.time() + rotation.gap());
    }
    return ReadyPositions.position(next.entry());
  }
}
