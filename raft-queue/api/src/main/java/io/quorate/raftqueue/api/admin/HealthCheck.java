package io.quorate.raftqueue.api.admin;

/** What a caller does when a check of a node fails. That decides which stalls fail the check. */
public enum HealthCheck {
  /** It alerts, or waits. Every stall that reaches clients of the node counts. */
  SERVICE,
  /** It sends the clients to other nodes. A stall that those share does not count. */
  ROUTING,
  /** It restarts the node. Only a stall that a restart cures counts. */
  LIVENESS
}
