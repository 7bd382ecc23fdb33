package io.quorate.raftqueue.simulation;

import io.quorate.raftqueue.api.cluster.Release;

/** A deliberate defect of the product, with the finding of the check that has to detect it. */
enum Mutation {
  NONE(""),

  // ---- the log: LogMutator

  /** One publish in twenty is applied as nothing. */
  ENQUEUE_LOST("is confirmed and not in queue"),
  /** Two publishes that are proposed together change places. */
  ENQUEUES_SWAPPED("queued after", 2),
  /** One ack in twenty removes nothing. */
  ACK_LOST("ack is confirmed, but it is still in the queue"),
  /** An ack removes messages that are with another consumer by now. */
  ACK_UNCHECKED("acked while", 162),
  /** One requeue in five removes its messages. */
  REQUEUE_LOST("acked without a request"),
  /** A purge leaves the last three messages that it has to remove. */
  PURGE_SHORT("not purged"),
  /** A purge is applied again ten entries later. */
  PURGE_REPEATED("purged by a purge that was requested before"),
  /** A new leader does not know which purges an earlier one has carried out. */
  PURGE_RESULT_LOST("without a reply that says so", 166),
  /** A purge removes unacknowledged messages. */
  PURGE_TAKES_UNACKED("purged while"),
  /** An operation that is sent again is applied again. */
  DEDUP_OFF("is queued twice", 202),

  /** Queues take a numbered message each time that it is published. */
  NUMBERS_IGNORED("is queued twice"),
  /** A dropped message is gone, although its queue has a dead-letter exchange. */
  DEAD_LETTER_LOST("dropped and not dead-lettered"),
  /** Each drop also takes the message after. */
  DROP_TOO_LONG("dropped"),

  /** The ledger counts messages without acks and forwarded dead letters as acked. */
  REASON_LOST("no balance"),

  // ---- one replica: LogMutator

  /** Followers do not apply acks: the next leader delivers the messages again. */
  ACKS_NOT_REPLICATED("delivered after its ack was confirmed"),
  /** Followers do not know up to where messages may have been delivered. */
  WATERMARK_NOT_REPLICATED("delivered again without the flag"),
  /** Node 2 does not apply one publish in twenty. */
  REPLICA_DIVERGES("has another digest than the log", 7),
  /** Snapshots lack the delivery watermarks. */
  SNAPSHOT_INCOMPLETE("differs from the log", 5),
  /** Leaders use their own clocks, and that of node 2 is an hour ahead. */
  OWN_CLOCK("before its delay", 61),
  /** Leaders deliver the messages of a group to any consumer. */
  GROUPS_IGNORED("has messages of its group"),
  /** Leaders deliver as fast as they can. */
  RATE_IGNORED("sooner than its rate", 7),
  /** Leaders deliver a tenth faster than the rate. */
  RATE_TOO_HIGH("sooner than its rate", 43),
  /** Leaders look for no duplicates. */
  KEYS_IGNORED("has its key"),
  /** Leaders know no quota. */
  QUOTA_IGNORED("beyond the quota", 13),
  /** A cancellation also removes messages that were due. */
  CANCELS_DUE_MESSAGES("cancelled and delivered"),
  /** A leader delivers although it may have been deposed. */
  LEASE_IGNORED("delivered by", 486),

  // ---- between frontends and leaders: LinkMutator

  /** A publish is confirmed when the leader has received it. */
  CONFIRMED_EARLY("is confirmed and not in queue"),
  /** A message whose queues were deleted is confirmed. */
  UNROUTED_CONFIRMED("is confirmed, but no queue has taken it"),
  /** A new leader does not tell which operations an earlier one refused. */
  REFUSAL_FORGOTTEN("is confirmed, but no queue has taken it", 30),
  /** A transaction acks its messages without forwarding the results. */
  TRANSACTION_TORN("and its result is missing", 565),
  /** Other shards do not learn that a transaction has committed: its acks have no effect. */
  COMMIT_NOT_FORWARDED("although it was not acked", 914),
  /** A transaction commits after its acks were requeued. */
  CANCEL_FORGOTTEN("although it was not acked", 1459),
  /** Other shards do not check the epochs of numbered messages in a transaction. */
  EPOCH_UNCHECKED("had ended"),
  /** No delivery is flagged redelivered. */
  FLAG_DROPPED("delivered again without the flag"),
  /** The delivery count is always 0. */
  COUNT_DROPPED("wrong delivery count"),
  /** One delivery in twenty has another body. */
  BODY_CHANGED("was never queued"),
  /** Deliveries that are sent together are reversed. */
  DELIVERIES_REVERSED("first received after", 10),
  /** One delivery in twenty is not sent. */
  DELIVERY_LOST("leader reports", 6),
  /** One message in ten is delivered to a second consumer while the first one has it. */
  DELIVERED_TO_TWO("and delivered to"),
  /** A message for a consumer with auto-ack is sent twice. */
  AUTO_ACK_TWICE("delivered again after a delivery with auto-ack", 2),
  /** Consumers receive one message more than they granted. */
  CREDIT_EXCEEDED("received more than it granted"),
  /** Consumers are accepted beside an exclusive one. */
  EXCLUSIVE_IGNORED("is not the only consumer", 24),
  /** Consumers are not notified that their queue is deleted. */
  DELETION_NOT_NOTIFIED("was not notified", 5),

  // ---- shared prefetches: SimChannel and SimConsumer
  /** Consumers need no slots, and their node keeps what exceeds the prefetch, as in 0.4.0. */
  PREFETCH_KEPT_AT_NODE("is free"),
  /** Slots that a leader returns, or has had when it was lost, are never lent again. */
  SLOTS_NOT_RETURNED("is free"),

  // ---- bounds and recoveries: the services of a node

  /** Deliveries without acks do not wait for room, and count towards the overflow of a link. */
  NO_ACK_OVERFLOWS_LINK("never arrived", 1940),
  /** Deliveries without acks do not wait for room. */
  NO_ACK_UNBOUNDED("more bytes than its bound", 2158),
  /** A shard that has lost its majority numbers its dead letters as before. */
  RECOVERY_KEEPS_NUMBERS("as a repetition", 116),
  /** After a restore, shards remember numbers that their source is going to give again. */
  RESTORE_KEEPS_NUMBERS("as a repetition", 438),
  /** A leader proposes operations that fit into no entry. */
  OVERSIZED_PROPOSED("bytes in flight", 395),
  /** A leader requeues all messages of a lost node at once. */
  LEADER_WITHOUT_SLICES("requeues in one entry", Features.FIRST_WITH_SLICES + 43),
  /** A node sends all that a client requeues at once. */
  CLIENT_WITHOUT_SLICES("requeues in one operation", Features.FIRST_WITH_SLICES),
  /** Dead letters without a destination keep their numbers, and later ones cannot pass. */
  ORPHANS_NOT_PARKED("waits behind dead letters", 9),

  // ---- policies that change: SimProcess and LogMutator

  /** A leader takes its catalog for current while it lags. */
  OLD_CATALOG_TRUSTED("by a rule that was not in force", 6),

  /** A message keeps the end that a policy gave it. */
  TIMERS_OUTLIVE_POLICY("by a rule that was not in force: EXPIRED", 6),

  /** The replicas do not learn that a policy has lowered a limit. */
  NEW_LIMIT_TAKEN_AS_OLD("destroyed unasked", 5),

  /** A key keeps the end that a policy gave it. */
  KEYS_OUTLIVE_POLICY("duplicate by a rule that was not in force", 61),

  /** A leader allows one more delivery than the limit of a policy. */
  ONE_DELIVERY_TOO_MANY("beyond the delivery limit", 6),

  // ---- tenants: Simulation, SimProcess, LogMutator and LinkMutator

  /** A new leader has no cap on unacknowledged messages until it knows all consumers. */
  CAPS_FORGOTTEN_AT_FAILOVER("sent beyond a cap", Features.FIRST_WITH_TENANTS),
  /** Leaders deliver the messages of a tenant as fast as they can. */
  TENANT_RATE_IGNORED("sooner than its tenant's rate", Features.FIRST_WITH_TENANTS),
  /** Leaders take any number of messages for a tenant. */
  TENANT_LENGTH_IGNORED("waiting messages", Features.FIRST_WITH_TENANTS),
  /** Followers do not know which single messages may have been delivered. */
  MARKS_NOT_REPLICATED("delivered again without the flag", Features.FIRST_WITH_TENANTS),
  /** The messages that a consumer is sent together are reversed. */
  TENANT_REVERSED("of the same tenant", Features.FIRST_WITH_TENANTS),

  // ---- just outside the excuses of FeatureChecker: KeyMutator
  /** A key ends with a change of the policy, although the queue has the same settings again. */
  ANY_POLICY_ENDS_KEYS("has its key", 61),
  /** A key ends up to 40 ms before its message expires. */
  KEY_ENDS_BEFORE_EXPIRY("has its key", 43),
  /** A key ends with the time to live of a message that a consumer has. */
  KEY_EXPIRES_AT_CONSUMER("has its key", 517),
  /** A key does not count again after the transaction that held its message's ack has failed. */
  KEY_ENDS_WITH_FAILED_HOLD("has its key", 55),
  /** A key ends because a message with another key was stored while its message's ack was held. */
  KEY_PASSES_TO_ANY_MESSAGE("has its key", 55),
  /** A window forgets a key up to 40 ms too early. */
  WINDOW_TOO_SHORT("has its key", 43),
  /** A window has room for one key too few. */
  WINDOW_TOO_SMALL("has its key"),
  /** A cancellation leaves the messages that are due within 320 ms. */
  CANCELLATION_SPARES_TOO_MANY("still delayed after its cancellation", 115),
  /** A cancellation also removes the messages of another key. */
  DELAY_KEYS_COLLIDE("cancelled without a request"),

  // ---- streams: SimStreams and LogMutator

  /** A snapshot counts before the segments that it lists are on disk. */
  SEGMENTS_NOT_FORCED("lacks records", 10),
  /** A follower installs a snapshot, and copies its segments afterwards. */
  SNAPSHOT_BEFORE_SEGMENTS("lacks records", 4),
  /** A transaction stores its offset whichever is stored. */
  EXPECTED_OFFSET_IGNORED("processed twice", 4),
  /** Each replica gives blocks the time of its own clock. */
  CLOCK_IN_APPLY("other records or times", 4);

  private final String finding;
  private final long firstSeed;

  Mutation(String finding) {
    this(finding, 1);
  }

  Mutation(String finding, long firstSeed) {
    this.finding = finding;
    this.firstSeed = firstSeed;
  }

  /** Where the search for the defect begins. A seed that is known to show it saves the search. */
  long firstSeed() {
    return firstSeed;
  }

  /** A part of the text of the violation. */
  String finding() {
    return finding;
  }

  boolean isOfPolicies() {
    return this == OLD_CATALOG_TRUSTED
        || this == TIMERS_OUTLIVE_POLICY
        || this == NEW_LIMIT_TAKEN_AS_OLD
        || this == KEYS_OUTLIVE_POLICY
        || this == ONE_DELIVERY_TOO_MANY
        || this == ANY_POLICY_ENDS_KEYS;
  }

  boolean isOfSharedPrefetches() {
    return this == PREFETCH_KEPT_AT_NODE || this == SLOTS_NOT_RETURNED;
  }

  boolean isOfKeys() {
    return compareTo(ANY_POLICY_ENDS_KEYS) >= 0 && !isOfStreams();
  }

  boolean isOfStreams() {
    return compareTo(SEGMENTS_NOT_FORCED) >= 0;
  }

  /**
   * Whether a run is worth its time: it uses what this defect breaks, and nothing else that is
   * costly.
   */
  boolean mayShowIn(Features run) {
    boolean isSmall = run.largestBytes() < 100_000 && run.fanOut() < 20;
    return switch (this) {
      case NO_ACK_OVERFLOWS_LINK, NO_ACK_UNBOUNDED ->
          run.fanOut() > 20 && run.fanOut() * run.fanOutBytes() > 8 * run.linkBytes();
      case OVERSIZED_PROPOSED -> isSmall && run.maxBodyBytes() > 2 * run.bounds().operationBytes();
      case RECOVERY_KEEPS_NUMBERS, RESTORE_KEEPS_NUMBERS ->
          isSmall && run.faults() && run.recoveries() && run.deadLetters();
      case ONE_DELIVERY_TOO_MANY -> isSmall && run.policies() && !run.keys() && !run.deadLetters();
      case KEY_ENDS_BEFORE_EXPIRY, KEY_EXPIRES_AT_CONSUMER, CANCELLATION_SPARES_TOO_MANY ->
          isSmall && run.keys() && run.firstRule() >= 0;
      case KEY_ENDS_WITH_FAILED_HOLD, KEY_PASSES_TO_ANY_MESSAGE ->
          isSmall && run.keys() && run.transactions();
      case RATE_TOO_HIGH -> isSmall && run.keys() && !run.deadLetters();
      case WINDOW_TOO_SHORT,
          WINDOW_TOO_SMALL,
          DELAY_KEYS_COLLIDE,
          RATE_IGNORED,
          KEYS_IGNORED,
          CANCELS_DUE_MESSAGES ->
          isSmall && run.keys();
      case OLD_CATALOG_TRUSTED, TIMERS_OUTLIVE_POLICY -> isSmall && run.policies() && !run.keys();
      case NEW_LIMIT_TAKEN_AS_OLD ->
          isSmall && run.policies() && !run.keys() && run.level() >= Release.LEVEL_5;
      case KEYS_OUTLIVE_POLICY, ANY_POLICY_ENDS_KEYS -> isSmall && run.policies() && run.keys();
      case QUOTA_IGNORED -> isSmall && run.hasQuota();
      case ORPHANS_NOT_PARKED -> isSmall && run.orphans();
      case NUMBERS_IGNORED, DEAD_LETTER_LOST -> isSmall && run.deadLetters();
      case TRANSACTION_TORN, COMMIT_NOT_FORWARDED, CANCEL_FORGOTTEN, EPOCH_UNCHECKED ->
          isSmall && run.transactions();
      case DROP_TOO_LONG, OWN_CLOCK, GROUPS_IGNORED -> isSmall && run.firstRule() >= 0;
      case PURGE_SHORT,
          PURGE_REPEATED,
          PURGE_TAKES_UNACKED,
          UNROUTED_CONFIRMED,
          DELETION_NOT_NOTIFIED ->
          isSmall && run.requests();
      case PURGE_RESULT_LOST, REFUSAL_FORGOTTEN -> isSmall && run.requests() && run.faults();
      case LEADER_WITHOUT_SLICES, ACK_UNCHECKED, LEASE_IGNORED ->
          isSmall && run.faults() && run.noAckOneIn() > 1;
      case SEGMENTS_NOT_FORCED, SNAPSHOT_BEFORE_SEGMENTS, EXPECTED_OFFSET_IGNORED, CLOCK_IN_APPLY ->
          isSmall && run.streams() && run.faults();
      default -> isSmall;
    };
  }
}
