package io.quorate.raftqueue.api.admin;

import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Shovels and the other bridges of the cluster, for administration. Parameters of the catalog
 * define them: {@link #check} makes one, and the changes {@code PutParameter} and {@code
 * DeleteParameter} store and remove it. The caller checks the user's tags. Thread-safe.
 */
public interface Bridges {

  /** The component of the parameters of shovels, and the kind of their bridges. */
  String SHOVEL = "shovel";

  /** The kind of federation's links. */
  String FEDERATION = "federation";

  /** The components that {@link #check} accepts. */
  Set<String> components();

  /**
   * The parameter to store; it replaces any revision, and a paused one stays paused. An address
   * that {@code bridge.allow} does not have is no error here: the status tells of it.
   *
   * @param user who sets it, and whose rights its local ends get; null for an import, whose
   *     parameters have all rights
   * @param value maps, lists, texts, numbers and booleans
   * @throws RefusedException PRECONDITION_FAILED for an invalid value, ACCESS_REFUSED for a local
   *     end that the user may not use. The text has no secret
   */
  ParameterDefinition check(
      @Nullable UserDefinition user, String vhost, String component, String name, Object value);

  /** The value without its passwords and secrets: for lists, and for all but administrators. */
  Object withoutSecrets(ParameterDefinition parameter);

  /** A queue or an exchange of this cluster that a shovel reads or fills. */
  record End(String vhost, boolean isQueue, String name) {}

  /** The ends that a shovel names in this cluster. Any other parameter has none. */
  List<End> localEnds(ParameterDefinition parameter);

  /** Pauses or resumes the bridges of a parameter. Fails with NOT_FOUND. */
  CompletableFuture<Void> setPaused(String vhost, String component, String name, boolean isPaused);

  /** Waits a moment until the shovel of a stored parameter collects messages. Never fails. */
  default CompletableFuture<Void> awaitStart(String vhost, String component, String name) {
    return CompletableFuture.completedFuture(null);
  }

  /** Stops a bridge and starts it again, on whichever node it runs. Fails with NOT_FOUND. */
  CompletableFuture<Void> restart(String kind, String vhost, String name);

  /**
   * All bridges of the cluster, by kind, virtual host and name. Waits at most 2 s for a node.
   *
   * @param onSilent is told each node that has not replied. Its bridges are listed without a node
   */
  CompletableFuture<List<Status>> status(IntConsumer onSilent);

  /** The move from a running RabbitMQ. */
  default Migrations migrations() {
    throw new RefusedException(RefusedException.Reason.UNAVAILABLE, "this node runs no bridges");
  }

  /** In lower case, these are the words of the HTTP API. */
  enum State {
    STARTING,
    RUNNING,
    /** The destination takes no messages now. */
    BLOCKED,
    /** It has failed. The reason says whether it tries again. */
    TERMINATED,
    PAUSED
  }

  /**
   * @param node 0 if no node that replies runs it
   * @param sinceMs when it entered its state, in milliseconds since 1970
   * @param reason why it is blocked or terminated; else empty
   * @param forwarded messages that the destination has taken since the bridge began on this node,
   *     also before a pause or a restart
   * @param unroutable messages since then that a shovel's exchange had no queue for
   * @param noRoute names the route of the latest of them, until it is known to lead to a queue
   * @param sourceId of the queue that it reads; 0 unless that is in this cluster
   * @param pending messages that it has from the source and the destination has not taken yet
   * @param remaining messages until it deletes itself; -1 without such a limit
   * @param idleMs since the destination last took a message, or since the start
   * @param isExactlyOnce whether its present ends prevent duplicates
   * @param details further fields by RabbitMQ's names, without secrets: {@code src_uri}, {@code
   *     dest_uri}, {@code src_protocol}, {@code src_queue} and so on. An end in this cluster also
   *     has {@code src_vhost}, {@code dest_vhost} or {@code upstream_vhost}
   */
  record Status(
      String kind,
      String vhost,
      String name,
      int node,
      State state,
      long sinceMs,
      String reason,
      long forwarded,
      long unroutable,
      @Nullable String noRoute,
      long sourceId,
      long pending,
      long remaining,
      long idleMs,
      boolean isExactlyOnce,
      Map<String, String> details) {

    /** Whether its counts mean anything: only the node that runs it knows them. */
    public boolean hasFigures() {
      return node != 0;
    }
  }
}
