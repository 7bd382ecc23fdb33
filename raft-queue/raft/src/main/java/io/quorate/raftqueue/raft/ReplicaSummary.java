package io.quorate.raftqueue.raft;

import java.util.List;
import java.util.Set;

/**
 * What a recovery needs to know of a replica.
 *
 * @param term of its last entry
 * @param index of its last entry
 * @param voters those that it knows. During a change, the former ones follow as a second set
 * @param listeners the nodes without a vote that it knows
 * @param writtenMs when its log was last written, in milliseconds since 1970
 * @param isPartial whether it is still getting its copy. Its voters can then be long outdated
 * @param isCut whether a start has cut entries off its log that it may have acknowledged
 */
public record ReplicaSummary(
    long term,
    long index,
    List<Set<Integer>> voters,
    Set<Integer> listeners,
    long writtenMs,
    boolean isPartial,
    boolean isCut) {}
