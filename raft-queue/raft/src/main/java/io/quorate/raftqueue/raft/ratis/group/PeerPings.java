package io.quorate.raftqueue.raft.ratis.group;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** What the links know of the other nodes: who is connected, and whose ping is due. Thread-safe. */
public final class PeerPings {
  /** See {@link #dueMs}. */
  static final long NEVER = Long.MIN_VALUE / 2;

  private final Set<Integer> unreachable = ConcurrentHashMap.newKeySet();
  private final Map<Integer, Long> dueMs = new ConcurrentHashMap<>();

  public void setReachable(int node, boolean reachable) {
    if (reachable) {
      unreachable.remove(node);
    } else {
      unreachable.add(node);
      dueMs.remove(node); // its next process does not lead what this one has led
    }
  }

  boolean isUnreachable(int node) {
    return unreachable.contains(node);
  }

  public void onPing(int node, int nextInMs) {
    dueMs.put(node, ElectionTimer.nowMs() + nextInMs);
  }

  /** Returns whether the ping of a connected node is late by more than a margin. */
  boolean isAnyLate(int marginMs) {
    long latestMs = ElectionTimer.nowMs() - marginMs;
    for (long due : dueMs.values()) {
      if (due < latestMs) {
        return true;
      }
    }
    return false;
  }

  /** Returns when a node's next ping is due; {@link #NEVER} if none has arrived. */
  long dueMs(int node) {
    return dueMs.getOrDefault(node, NEVER);
  }
}
