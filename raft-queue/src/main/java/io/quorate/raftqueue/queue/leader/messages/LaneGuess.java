package io.quorate.raftqueue.queue.leader.messages;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Iterator;
import java.util.PriorityQueue;
import java.util.function.LongSupplier;

/**
 * Supplies the positions that {@link QueueLanes} will probably deliver next, and then -1. Nobody
 * knows which job ends first, so it takes one message of each lane in each round.
 *
 * <p>Each message is guessed about four times, for its read and for its mark. So {@code heads} has
 * only the first of the lanes that are in order anyway: of those that have had no turn yet, and of
 * those that have had one. It grows only with lanes whose next message has to wait for others.
 */
final class LaneGuess implements LongSupplier {

  /**
   * The lanes of one receiver.
   *
   * @param round the time in which each of them has a turn
   * @param gap the time between the turns of two neighbours
   * @param served those whose next message is not known, in the order of their last turns
   */
  private record Rotation(
      Iterator<Lane> lanes, double round, double gap, ArrayDeque<Cursor> served) {}

  private enum Stage {
    FIRST,
    /** The entry is the least that the next message can have. */
    SERVED,
    FOUND
  }

  /** The next turn of a lane. It changes only while it is not in {@code heads}. */
  private static final class Cursor {
    final Lane lane;
    final Rotation rotation;
    Stage stage = Stage.FIRST;
    long entry;
    double time;

    Cursor(Lane lane, Rotation rotation, double time) {
      this.lane = lane;
      this.rotation = rotation;
      this.entry = lane.ready.first();
      this.time = time;
    }
  }

  private final PriorityQueue<Cursor> heads;

  LaneGuess(boolean takesTurns) {
    heads = new PriorityQueue<>(takesTurns ? LaneGuess::byTurn : LaneGuess::byAge);
  }

  private static int byTurn(Cursor one, Cursor other) {
    int byRank = Integer.compare(ReadyPositions.rank(one.entry), ReadyPositions.rank(other.entry));
    return byRank != 0 ? byRank : Double.compare(one.time, other.time);
  }

  private static int byAge(Cursor one, Cursor other) {
    return Long.compare(one.entry, other.entry);
  }

  /**
   * Adds lanes in their order. It looks at each only when the one before it has had its turn.
   *
   * @param round how long one of their rounds takes, in any unit that all calls share
   */
  void add(Collection<Lane> lanes, double round) {
    double gap = round / Math.max(1, lanes.size());
    addLane(new Rotation(lanes.iterator(), round, gap, new ArrayDeque<>(1)), 0);
  }

  private void addLane(Rotation rotation, double time) {
    if (rotation.lanes().hasNext()) {
      heads.add(new Cursor(rotation.lanes().next(), rotation, time));
    }
  }

  @Override
  public long getAsLong() {
    for (Cursor next = heads.poll(); next != null; next = heads.poll()) {
      if (next.stage != Stage.SERVED) {
        return serve(next);
      }
      findNext(next);
    }
    return -1;
  }

  private long serve(Cursor cursor) {
    Rotation rotation = cursor.rotation;
    if (cursor.stage == Stage.FIRST) {
      addLane(rotation, cursor.time + rotation.gap());
    }
    long position = ReadyPositions.position(cursor.entry);
    cursor.stage = Stage.SERVED;
    cursor.entry++;
    cursor.time += rotation.round();
    if (rotation.served().isEmpty()) {
      heads.add(cursor);
    }
    rotation.served().add(cursor);
    return position;
  }

  private void findNext(Cursor cursor) {
    ArrayDeque<Cursor> served = cursor.rotation.served();
    served.remove();
    if (!served.isEmpty()) {
      heads.add(served.element());
    }
    cursor.stage = Stage.FOUND;
    cursor.entry = cursor.lane.ready.firstFrom(cursor.entry);
    if (cursor.entry >= 0) {
      heads.add(cursor);
    }
  }
}
