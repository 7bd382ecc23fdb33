package io.quorate.raftqueue.cluster.balance;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Keeps queues from moving again soon, and from moving back. Its time is counted in intervals of
 * measurement. The limit on the moves of a plan bounds its size.
 */
final class MoveHistory {

  /** For so long a queue stays where it has moved. */
  static final int REST = 20;

  /** For so long it returns to no shard and no node that it has left. */
  static final int NO_RETURN = 720;

  private record Past(long time, Move move) {}

  private final Map<Long, List<Past>> moves = new HashMap<>();
  private long now;

  void advance() {
    now++;
    moves.values().forEach(all -> all.removeIf(past -> now - past.time > NO_RETURN));
    moves.values().removeIf(List::isEmpty);
  }

  void add(Move move) {
    moves.computeIfAbsent(move.queueId(), id -> new ArrayList<>(1)).add(new Past(now, move));
  }

  boolean permits(long queueId, int toShard, int toNode) {
    for (Past past : moves.getOrDefault(queueId, List.of())) {
      Move move = past.move;
      boolean returnsToNode = move.fromNode() == toNode && move.toNode() != toNode;
      if (now - past.time < REST || move.fromShard() == toShard || returnsToNode) {
        return false;
      }
    }
    return true;
  }
}
