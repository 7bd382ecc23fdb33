package io.quorate.raftqueue.simulation.liveness;

/** A mechanism that is turned off, with the check and a seed that detect it. */
enum Mutation {
  NONE(Checks.Kind.WAIT, 0),
  NO_RELAY(Checks.Kind.WAIT, 46),
  NOBODY_SITS_OUT(Checks.Kind.WAIT, 277),
  ALARM_OF_ABSENT_NODE_BLOCKS(Checks.Kind.WAIT, 209),
  BALANCER_IGNORES_FITNESS(Checks.Kind.TERMS, 253),
  SHORT_TIMEOUT(Checks.Kind.TERMS, 114),
  VOTERS_ARE_ASKED_ONCE(Checks.Kind.WAIT, 58),
  PROMISE_IGNORES_ROUND_TRIP(Checks.Kind.WAIT, 313),
  OLD_LEADER_INTERRUPTS(Checks.Kind.TERMS, 202),
  NO_BUDGET(Checks.Kind.WAIT, 61),
  COST_IGNORES_QUEUES(Checks.Kind.WAIT, 64),
  OVERDUE_ENTRIES_WAIT(Checks.Kind.WAIT, 206),
  /** A follower states the promise that was asked for, and keeps the shortest one. */
  SHORTENED_PROMISE(Checks.Kind.PROMISE, 3720),
  ENDLESS_LEASE(Checks.Kind.LEASES, 301);

  final Checks.Kind check;
  final long seed;

  Mutation(Checks.Kind check, long seed) {
    this.check = check;
    this.seed = seed;
  }
}
