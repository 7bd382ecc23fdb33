package io.quorate.raftqueue.api.catalog;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A virtual host.
 *
 * @param limits by the names in {@link #LIMITS}; none without an entry
 * @param description for users; can be empty
 * @param tags for users
 * @param defaultQueueType {@code classic} or {@code quorum}: the type of new durable queues that
 *     are declared without one; null: classic
 * @param revision rises with each change of any virtual host. In a change it is that of the
 *     definition to replace, or {@link #NEW}
 * @param isProtected whether its deletion is refused; from level 2 on
 * @param id tells it from a deleted one of the same name; 0 if it was created below level 3. The
 *     catalog assigns it
 * @param isTracing whether {@link #TRACE_EXCHANGE} gets copies of its messages; from level 4 on
 * @param retryCounts {@link RetryCounts#FAILURES} from level 5 on
 */
public record VhostDefinition(
    String name,
    Map<String, Long> limits,
    String description,
    List<String> tags,
    @Nullable String defaultQueueType,
    long revision,
    boolean isProtected,
    long id,
    boolean isTracing,
    RetryCounts retryCounts) {

  /** The internal topic exchange of RabbitMQ's firehose. */
  public static final String TRACE_EXCHANGE = "amq.rabbitmq.trace";

  public static final String MAX_CONNECTIONS = "max-connections";
  public static final String MAX_QUEUES = "max-queues";

  /** The quota for the messages of all its queues and streams; from level 2 on. */
  public static final String MAX_BYTES = "max-bytes";

  /** The largest body, in place of the setting of the nodes; from level 5 on. */
  public static final String MAX_MESSAGE_BYTES = "max-message-bytes";

  /** The names of all limits, sorted. */
  public static final List<String> LIMITS =
      List.of(MAX_BYTES, MAX_CONNECTIONS, MAX_MESSAGE_BYTES, MAX_QUEUES);

  /** The revision of a virtual host that must not exist. */
  public static final long NEW = 0;

  public VhostDefinition(String name, Map<String, Long> limits) {
    this(name, limits, "", List.of(), null, NEW);
  }

  /** A virtual host that can be deleted. */
  public VhostDefinition(
      String name,
      Map<String, Long> limits,
      String description,
      List<String> tags,
      @Nullable String defaultQueueType,
      long revision) {
    this(
        name,
        limits,
        description,
        tags,
        defaultQueueType,
        revision,
        false,
        0,
        false,
        RetryCounts.ALL);
  }

  public VhostDefinition withProtection(boolean other) {
    return new VhostDefinition(
        name,
        limits,
        description,
        tags,
        defaultQueueType,
        revision,
        other,
        id,
        isTracing,
        retryCounts);
  }

  public VhostDefinition withTracing(boolean other) {
    return new VhostDefinition(
        name,
        limits,
        description,
        tags,
        defaultQueueType,
        revision,
        isProtected,
        id,
        other,
        retryCounts);
  }

  public VhostDefinition withRetryCounts(RetryCounts other) {
    return new VhostDefinition(
        name,
        limits,
        description,
        tags,
        defaultQueueType,
        revision,
        isProtected,
        id,
        isTracing,
        other);
  }

  public VhostDefinition withLimits(Map<String, Long> others) {
    return new VhostDefinition(
        name,
        others,
        description,
        tags,
        defaultQueueType,
        revision,
        isProtected,
        id,
        isTracing,
        retryCounts);
  }

  public VhostDefinition withId(long other) {
    return new VhostDefinition(
        name,
        limits,
        description,
        tags,
        defaultQueueType,
        revision,
        isProtected,
        other,
        isTracing,
        retryCounts);
  }

  public VhostDefinition withRevision(long other) {
    return new VhostDefinition(
        name,
        limits,
        description,
        tags,
        defaultQueueType,
        other,
        isProtected,
        id,
        isTracing,
        retryCounts);
  }
}
