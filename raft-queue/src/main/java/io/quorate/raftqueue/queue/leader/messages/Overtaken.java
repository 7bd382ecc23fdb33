package io.quorate.raftqueue.queue.leader.messages;

/** Which older messages that nobody has received a delivery of a queue can leave behind. */
public enum Overtaken {
  NONE,
  /** Those of a lower priority, or of another tenant or group. */
  READY,
  /** Also those whose delay has not passed. */
  DELAYED
}
