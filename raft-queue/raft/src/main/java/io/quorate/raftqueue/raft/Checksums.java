package io.quorate.raftqueue.raft;

import java.util.Map;

/**
 * The running checksum of the entries that a replica has applied. Replicas that have applied the
 * same entries have the same sum at each index.
 *
 * @param applied the last entry that the replica has applied
 * @param sums by index: at the applied entry, and at some earlier ones that all replicas choose
 */
public record Checksums(Position applied, Map<Long, Long> sums) {

  /** An entry of the log, in the order by which Raft compares logs. */
  public record Position(long term, long index) implements Comparable<Position> {
    @Override
    public int compareTo(Position other) {
      return term == other.term ? Long.compare(index, other.index) : Long.compare(term, other.term);
    }
  }
}
