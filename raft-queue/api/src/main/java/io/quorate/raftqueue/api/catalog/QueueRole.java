package io.quorate.raftqueue.api.catalog;

import static io.quorate.raftqueue.api.catalog.QueueRole.Rule.EXPIRES_BY_POLICY;
import static io.quorate.raftqueue.api.catalog.QueueRole.Rule.GOES_TO_TRASH;
import static io.quorate.raftqueue.api.catalog.QueueRole.Rule.HAS_DEFAULT_TIMEOUT;
import static io.quorate.raftqueue.api.catalog.QueueRole.Rule.HAS_POLICIES;
import static io.quorate.raftqueue.api.catalog.QueueRole.Rule.IS_COUNTED;
import static io.quorate.raftqueue.api.catalog.QueueRole.Rule.IS_EXPORTED;
import static io.quorate.raftqueue.api.catalog.QueueRole.Rule.IS_MIGRATED;
import static io.quorate.raftqueue.api.catalog.QueueRole.Rule.IS_OPEN_BY_NAME;
import static io.quorate.raftqueue.api.catalog.QueueRole.Rule.LEAVES_REMNANT;
import static io.quorate.raftqueue.api.catalog.QueueRole.Rule.MAY_BE_BOUND;
import static io.quorate.raftqueue.api.catalog.QueueRole.Rule.MAY_BE_CHANGED;
import static io.quorate.raftqueue.api.catalog.QueueRole.Rule.MAY_BE_FILLED;
import static io.quorate.raftqueue.api.catalog.QueueRole.Rule.MAY_BE_MOVED;

import java.util.Collections;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;

/**
 * What a queue is for. This table has all that differs between the roles, so other classes ask for
 * a {@link Rule} instead of listing roles.
 *
 * <p>The role follows from the name together with the arguments. That holds for the queues that
 * were stored at level 1 too, and a user's queue with a similar name stays an ordinary one.
 */
public enum QueueRole {
  /** A client or an operator has declared it for the messages of applications. */
  ORDINARY(Rights.OWN, allBut()),
  /** It is the queue of an MQTT session. Policies are the way to limit its messages. */
  MQTT_SESSION(Rights.OWN, allBut(HAS_DEFAULT_TIMEOUT, MAY_BE_CHANGED)),
  /** It is the queue of a shared MQTT subscription. */
  MQTT_SHARED(Rights.OWN, allBut(HAS_DEFAULT_TIMEOUT, MAY_BE_CHANGED)),
  /** It has the retained MQTT messages of its virtual host. */
  RETAINED(Rights.MQTT_TOPICS, EnumSet.of(IS_COUNTED, MAY_BE_BOUND)),
  /** It has the will of an MQTT client, which it publishes as a dead letter. */
  WILL(Rights.MQTT_TOPICS, EnumSet.of(IS_COUNTED, MAY_BE_BOUND)),
  /** It has the QoS 2 packet ids of an MQTT session. */
  PACKET_IDS(Rights.OWN, EnumSet.of(IS_COUNTED, MAY_BE_BOUND)),
  /** It is empty, and an MQTT connection holds its client id by owning it. */
  CLAIM(Rights.OWN, EnumSet.of(MAY_BE_BOUND)),
  /** It has the direct replies to one channel. */
  DIRECT_REPLIES(Rights.OWN, EnumSet.of(IS_COUNTED, MAY_BE_BOUND, IS_OPEN_BY_NAME)),
  /** It is a {@link TransitQueue}. */
  TRANSIT(
      Rights.SOURCE,
      allBut(
          IS_MIGRATED,
          HAS_POLICIES,
          EXPIRES_BY_POLICY,
          MAY_BE_BOUND,
          MAY_BE_FILLED,
          MAY_BE_MOVED,
          MAY_BE_CHANGED,
          LEAVES_REMNANT)),
  /** It ends a transit queue, and must last until the messages of that queue have returned. */
  END_MARKER(Rights.OWN, allBut(EXPIRES_BY_POLICY, MAY_BE_CHANGED)),
  /** It is the {@link Remnant} of a deleted queue. */
  REMNANT(
      Rights.SOURCE,
      allBut(IS_EXPORTED, IS_MIGRATED, MAY_BE_BOUND, MAY_BE_FILLED, MAY_BE_CHANGED, GOES_TO_TRASH));

  /** What a role may allow. The manual calls the queues that are not listed internal. */
  public enum Rule {
    /** Lists and events show the queue without being asked for internal queues. */
    IS_LISTED,
    /** Figures and metrics count the queue. */
    IS_COUNTED,
    /** The queue counts towards the limit of queues of its virtual host. */
    IS_LIMITED,
    /** Exports and imports of definitions include the queue. */
    IS_EXPORTED,
    /** A migration from RabbitMQ looks after the queue. */
    IS_MIGRATED,
    /** Policies apply to the queue. */
    HAS_POLICIES,
    /** The key {@code expires} of a policy applies too. */
    EXPIRES_BY_POLICY,
    /**
     * The node's default timeout applies to its consumers. MQTT keeps its state in unacknowledged
     * messages, and its sessions have no timeout in RabbitMQ.
     */
    HAS_DEFAULT_TIMEOUT,
    /**
     * The queue's name is not kept from clients that declare or publish. Otherwise the right to
     * publish to the default exchange would be enough to forge a will or a retained message.
     */
    IS_OPEN_BY_NAME,
    /** The queue can be bound, and gets messages through its bindings. */
    MAY_BE_BOUND,
    /** A repair or a replay can put messages into the queue. */
    MAY_BE_FILLED,
    /** A repair can take messages out of the queue. */
    MAY_BE_REPAIRED,
    /** A user can change its arguments. In other queues the broker keeps its own state there. */
    MAY_BE_CHANGED,
    /** The queue can move to another shard. */
    MAY_BE_MOVED,
    /**
     * The queue's dead letters outlast its deletion. The broker deletes its own queues to take
     * their letters back, such as a will.
     */
    LEAVES_REMNANT,
    /** The trash keeps its messages after a purge or a deletion. */
    GOES_TO_TRASH,
    /**
     * A message keeps its delivery count when its consumer's node stops or is lost. A will needs
     * the count, because only a counted requeue waits for the will's delay.
     */
    FORGIVES_LOST_NODE
  }

  /** Which rights a user needs, beside those for the name of the queue. */
  public enum Rights {
    /** The name of the queue is all that counts. */
    OWN,
    /** The messages belong to the queue {@link QueueDefinition#source}, whose rights count too. */
    SOURCE,
    /** The messages can have any MQTT topic, so the rights for all topics count too. */
    MQTT_TOPICS
  }

  private static final Set<String> WILL_ARGUMENTS =
      Set.of("x-message-ttl", "x-dead-letter-routing-key", "x-delayed-retry-type", "x-expires");
  private static final Set<String> PACKETS_ARGUMENTS = Set.of("x-queue-type", "x-expires");

  private final Rights rights;

  @SuppressWarnings("ImmutableEnumChecker") // nothing changes the set
  private final Set<Rule> rules;

  QueueRole(Rights rights, Set<Rule> rules) {
    this.rights = rights;
    this.rules = rules;
  }

  private static Set<Rule> allBut(Rule... exceptions) {
    EnumSet<Rule> excepted = EnumSet.noneOf(Rule.class);
    Collections.addAll(excepted, exceptions);
    return EnumSet.complementOf(excepted);
  }

  /**
   * The first role that fits. The broker's own queues come first, so that no further argument lifts
   * their protection. Transit queues and their markers come before the queues of MQTT clients,
   * because their names begin with the name of their source.
   */
  public static QueueRole of(String name, Map<String, ?> arguments) {
    if (name.startsWith(InternalQueues.DIRECT_REPLIES)) {
      return DIRECT_REPLIES;
    } else if (name.startsWith(InternalQueues.MQTT_CLIENT)) {
      return CLAIM; // no client can declare a name with "amq."
    } else if (Remnant.formerName(name, arguments) != null) {
      return REMNANT;
    } else if (name.startsWith(InternalQueues.MQTT_WILL)
        && arguments.keySet().containsAll(WILL_ARGUMENTS)) {
      return WILL;
    } else if (name.startsWith(InternalQueues.MQTT_PACKETS)
        && arguments.containsKey("x-expires")
        && PACKETS_ARGUMENTS.containsAll(arguments.keySet())) {
      return PACKET_IDS;
    } else if (name.equals(InternalQueues.MQTT_RETAINED)
        && Boolean.TRUE.equals(arguments.get("x-last-value"))) {
      return RETAINED;
    } else if (TransitQueue.source(arguments) != null) {
      return TRANSIT;
    } else if (TransitQueue.isEndMarker(name)) {
      return END_MARKER;
    } else if (name.startsWith(InternalQueues.MQTT_SESSION)) {
      return MQTT_SESSION;
    }
    return name.startsWith(InternalQueues.MQTT_SHARED) ? MQTT_SHARED : ORDINARY;
  }

  /** Whether the table gives this role a rule. */
  public boolean has(Rule rule) {
    return rules.contains(rule);
  }

  /** Which further rights the users of such a queue need. */
  public Rights rights() {
    return rights;
  }

  /**
   * The rights for a name without a queue. They are those of the role that the name is meant for,
   * because the broker can declare its queue at any moment.
   */
  public static Rights rightsOfUnknown(String name) {
    return name.equals(InternalQueues.MQTT_RETAINED) || name.startsWith(InternalQueues.MQTT_WILL)
        ? Rights.MQTT_TOPICS
        : Rights.OWN;
  }
}
