package io.quorate.admin.service;

import static io.quorate.admin.service.Operation.Cost.FILE;
import static io.quorate.admin.service.Operation.Cost.LIST;
import static io.quorate.admin.service.Operation.Cost.LONG;
import static io.quorate.admin.service.Operation.Cost.MESSAGES;
import static io.quorate.admin.service.Operation.Cost.SMALL;
import static io.quorate.admin.service.Operation.Kind.CHANGE;
import static io.quorate.admin.service.Operation.Kind.DIAGNOSIS;
import static io.quorate.admin.service.Operation.Kind.EXPORT;
import static io.quorate.admin.service.Operation.Kind.PROBE;
import static io.quorate.admin.service.Operation.Kind.READ;
import static io.quorate.admin.service.Operation.Kind.SESSION;
import static io.quorate.admin.service.Operation.Kind.STATUS;
import static io.quorate.admin.service.Right.ADMINISTRATOR;
import static io.quorate.admin.service.Right.MANAGEMENT;
import static io.quorate.admin.service.Right.MONITORING;
import static io.quorate.admin.service.Right.OPEN;
import static io.quorate.admin.service.Right.POLICYMAKER;

import io.quorate.admin.LongCalls;
import io.quorate.raftqueue.api.access.AuditLog;
import java.util.Arrays;
import java.util.Locale;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What an administrative call is: who may make it, whether it needs a current catalog, what it
 * costs, and which fields of its request are secret. Each route of HTTP names its operation, and
 * each method of gRPC has the name of its operation. A call with the node's operator key needs no
 * catalog.
 */
public enum Operation {
  // The cluster and its nodes.
  DESCRIBE_SERVICE(OPEN, PROBE),
  CHECK_READINESS(OPEN, PROBE),
  CHECK_HEALTH(MANAGEMENT, PROBE),
  READ_METRICS(MONITORING, PROBE),
  GET_OVERVIEW(MANAGEMENT, STATUS),
  GET_STATUS(MONITORING, STATUS),
  LIST_SHARDS(MONITORING, STATUS),
  LIST_JOBS(MONITORING, DIAGNOSIS),
  SET_NODE_STATE(ADMINISTRATOR, CHANGE),
  TRANSFER_LEADER(ADMINISTRATOR, CHANGE),
  FOUND(ADMINISTRATOR, CHANGE),
  RECOVER(ADMINISTRATOR, CHANGE),
  UPGRADE(ADMINISTRATOR, CHANGE),
  RESET_STATISTICS(ADMINISTRATOR, CHANGE),
  BACKUP(ADMINISTRATOR, EXPORT),
  RECORD_BACKUP(ADMINISTRATOR, CHANGE),
  LIST_AUDIT(ADMINISTRATOR, READ, LIST),
  GET_REPORT(ADMINISTRATOR, EXPORT, LIST),
  LIST_FINDINGS(ADMINISTRATOR, READ, LIST),
  LIST_SETTINGS(ADMINISTRATOR, READ),
  SET_SETTING(ADMINISTRATOR, CHANGE),
  RELOAD_SETTINGS(ADMINISTRATOR, CHANGE),

  // Queues and streams.
  LIST_QUEUES(MANAGEMENT, DIAGNOSIS),
  LIST_QUEUE_PROBLEMS(MANAGEMENT, DIAGNOSIS),
  GET_QUEUE(MANAGEMENT, DIAGNOSIS),
  LIST_TENANTS(MANAGEMENT, READ),
  DECLARE_QUEUE(MANAGEMENT, CHANGE),
  CHANGE_QUEUE(MANAGEMENT, CHANGE),
  PURGE_QUEUE(MANAGEMENT, CHANGE),
  PAUSE_QUEUE(MANAGEMENT, CHANGE),
  DELETE_QUEUE(MANAGEMENT, CHANGE),
  MOVE_QUEUE(ADMINISTRATOR, CHANGE),
  QUARANTINE_QUEUE(ADMINISTRATOR, CHANGE),
  LIST_OFFSETS(MANAGEMENT, DIAGNOSIS),
  SET_OFFSET(MANAGEMENT, CHANGE),
  TRIM_STREAM(MANAGEMENT, CHANGE),
  REPLAY_STREAM(MANAGEMENT, CHANGE),

  // Messages.
  PEEK_MESSAGES(MANAGEMENT, READ, MESSAGES),
  GET_MESSAGES(MANAGEMENT, CHANGE, MESSAGES),
  GET_TRANSFORMED_MESSAGE(MANAGEMENT, READ),
  FIND_MESSAGES(MANAGEMENT, READ),
  PUBLISH_MESSAGE(MANAGEMENT, CHANGE, SMALL, "body", "payload"),
  CANCEL_DELAYED_MESSAGES(MANAGEMENT, CHANGE),
  REPAIR_MESSAGES(MANAGEMENT, CHANGE),

  // The trash, and queues from backups.
  LIST_TRASH(MANAGEMENT, DIAGNOSIS, LIST),
  GET_TRASH_ENTRY(MANAGEMENT, DIAGNOSIS),
  RESTORE_TRASH_ENTRY(MANAGEMENT, CHANGE),
  DROP_TRASH_ENTRIES(MANAGEMENT, CHANGE, LIST),
  RESTORE_QUEUE(ADMINISTRATOR, CHANGE, SMALL, "data", "source"),
  RESTORE_MESSAGES(ADMINISTRATOR, CHANGE, SMALL, "data", "source"),
  RESTORE_VHOST(ADMINISTRATOR, CHANGE, LONG, "data"),
  RELEASE_RESTORE(ADMINISTRATOR, CHANGE, LONG),

  // Exchanges and bindings.
  LIST_EXCHANGES(MANAGEMENT, DIAGNOSIS),
  DECLARE_EXCHANGE(MANAGEMENT, CHANGE),
  DELETE_EXCHANGE(MANAGEMENT, CHANGE),
  LIST_BINDINGS(MANAGEMENT, DIAGNOSIS, LIST),
  GET_BINDING(MANAGEMENT, DIAGNOSIS),
  ADD_BINDING(MANAGEMENT, CHANGE),
  REMOVE_BINDING(MANAGEMENT, CHANGE),
  PREVIEW_ROUTE(MANAGEMENT, DIAGNOSIS),

  // Clients.
  LIST_CONNECTIONS(MANAGEMENT, DIAGNOSIS, LIST),
  LIST_CHANNELS(MANAGEMENT, DIAGNOSIS, LIST),
  LIST_CONSUMERS(MANAGEMENT, DIAGNOSIS, LIST),
  LIST_PUBLISHERS(MANAGEMENT, DIAGNOSIS, LIST),
  LIST_FLOWS(MANAGEMENT, DIAGNOSIS),
  GET_MAP(MANAGEMENT, DIAGNOSIS),
  CLOSE_CONNECTIONS(MANAGEMENT, CHANGE, LIST),

  // Policies, parameters and bridges.
  LIST_POLICIES(POLICYMAKER, DIAGNOSIS),
  PREVIEW_POLICY(MANAGEMENT, DIAGNOSIS),
  SET_POLICY(POLICYMAKER, CHANGE),
  DELETE_POLICY(POLICYMAKER, CHANGE),
  SET_OPERATOR_POLICY(ADMINISTRATOR, CHANGE),
  DELETE_OPERATOR_POLICY(ADMINISTRATOR, CHANGE),
  LIST_PARAMETERS(POLICYMAKER, DIAGNOSIS),
  GET_PARAMETER(POLICYMAKER, READ),
  SET_PARAMETER(POLICYMAKER, CHANGE, SMALL, "value"),
  DELETE_PARAMETER(POLICYMAKER, CHANGE),
  CHANGE_GLOBAL_PARAMETER(ADMINISTRATOR, CHANGE, SMALL, "value"),
  LIST_BRIDGES(MANAGEMENT, DIAGNOSIS),
  CONTROL_BRIDGE(POLICYMAKER, CHANGE),
  MOVE_MESSAGES(POLICYMAKER, CHANGE),

  // Definitions and the migration.
  EXPORT_DEFINITIONS(ADMINISTRATOR, EXPORT, FILE),
  IMPORT_DEFINITIONS(ADMINISTRATOR, CHANGE, FILE, "data"),
  DIFF_DEFINITIONS(ADMINISTRATOR, EXPORT, FILE, "data"),
  APPLY_DEFINITIONS(ADMINISTRATOR, CHANGE, FILE, "data"),
  START_MIGRATION(ADMINISTRATOR, CHANGE, LONG, "url", "urls", "amqp_url", "amqp_urls", "password"),
  GET_MIGRATION(MONITORING, DIAGNOSIS),
  END_MIGRATION(ADMINISTRATOR, CHANGE),

  // Users and virtual hosts.
  GET_CURRENT_USER(MANAGEMENT, STATUS),
  LIST_USERS(ADMINISTRATOR, READ),
  HASH_PASSWORD(ADMINISTRATOR, READ),
  PUT_USER(
      ADMINISTRATOR,
      CHANGE,
      SMALL,
      "password",
      "chosen_password",
      "random_password",
      "password_hash"),
  DELETE_USER(ADMINISTRATOR, CHANGE),
  SET_PERMISSIONS(ADMINISTRATOR, CHANGE),
  DELETE_PERMISSIONS(ADMINISTRATOR, CHANGE),
  LIST_VHOSTS(MANAGEMENT, DIAGNOSIS),
  PUT_VHOST(ADMINISTRATOR, CHANGE),
  PLAN_VHOST_DELETION(ADMINISTRATOR, READ),
  DELETE_VHOST(ADMINISTRATOR, CHANGE),
  CHANGE_SESSION(MANAGEMENT, SESSION),
  SIGN_ON(OPEN, Kind.SIGN_ON, SMALL, "state", "code", "error");

  /**
   * What an operation does. Of those that need a user, only the status works without a majority.
   */
  public enum Kind {
    /** It changes something. */
    CHANGE(CatalogNeed.CURRENT),
    /** It hands out all definitions or all data. */
    EXPORT(CatalogNeed.CURRENT),
    /** It can show messages, users or secrets. */
    READ(CatalogNeed.CURRENT),
    /** It shows names and their figures. Programs ask for them every few seconds. */
    DIAGNOSIS(CatalogNeed.LEASED),
    /** It shows the nodes, shards and sums, which users need most when there is no majority. */
    STATUS(CatalogNeed.RECENT),
    /** It begins or ends a session of the console, which keeps credentials and gives no right. */
    SESSION(CatalogNeed.RECENT),
    /** It is a step of a login, which no user makes yet. */
    SIGN_ON(CatalogNeed.NONE),
    /** It is a health check, whose timeout would have the last running node restarted. */
    PROBE(CatalogNeed.NONE);

    private final CatalogNeed need;

    Kind(CatalogNeed need) {
      this.need = need;
    }
  }

  /** A node that was frozen or cut off may have missed the deletion of a user. */
  enum CatalogNeed {
    /** The login waits for a leader of the catalog. */
    CURRENT,
    /** The login asks no leader while this node's lease on the catalog holds, and fails without. */
    LEASED,
    /** The login waits briefly, and then uses the users that this node knows. */
    RECENT,
    /** The login does not wait. */
    NONE
  }

  /** What an operation takes of a node. */
  public enum Cost {
    SMALL,
    /** It collects the clients of all nodes or all bindings, even if it needs only one. */
    LIST,
    /** It reads the bodies of messages. */
    MESSAGES,
    /** Its work grows with a whole cluster, so that the timeout of requests is too short. */
    LONG,
    /** It takes or returns a file, which can be large and take minutes. */
    FILE
  }

  /** Characters of a request in the audit log. */
  private static final int MAX_DETAILS = 1_000;

  private final Right right;
  private final Kind kind;
  private final Cost cost;

  @SuppressWarnings("ImmutableEnumChecker") // Set.of is immutable
  private final Set<String> secrets;

  Operation(Right right, Kind kind) {
    this(right, kind, SMALL);
  }

  Operation(Right right, Kind kind, Cost cost, String... secrets) {
    this.right = right;
    this.kind = kind;
    this.cost = cost;
    this.secrets = Set.of(secrets);
  }

  /** The right that a user needs. */
  public Right right() {
    return right;
  }

  /** What the operation does. */
  public Kind kind() {
    return kind;
  }

  /** What the operation takes of a node. */
  public Cost cost() {
    return cost;
  }

  /**
   * Its name in the audit log, whichever API has called it. That is the name of its method in gRPC,
   * which has no own ones for operator policies.
   */
  public String action() {
    return Arrays.stream(name().replace("_OPERATOR", "").split("_"))
        .map(word -> word.charAt(0) + word.substring(1).toLowerCase(Locale.ROOT))
        .collect(Collectors.joining());
  }

  CatalogNeed catalogNeed() {
    return kind.need;
  }

  /** After how long a call fails, given the timeout of ordinary requests. */
  public long timeoutMs(long requestMs) {
    return cost == LONG || cost == FILE ? LongCalls.LIMIT_MS : requestMs;
  }

  /** Whether the audit log must leave out a field of the request, in either API. */
  public boolean isSecret(String field) {
    return secrets.contains(field);
  }

  private AuditLog.Topic auditTopic() {
    return switch (this) {
      case PUBLISH_MESSAGE, GET_MESSAGES, CANCEL_DELAYED_MESSAGES -> AuditLog.Topic.MESSAGES;
      default -> AuditLog.Topic.CHANGES;
    };
  }

  /**
   * Writes the audit line of a call that has ended, if calls of this kind have one.
   *
   * @param call its name in its API
   * @param failure why it failed; null if it is done
   * @param request without the {@linkplain #isSecret secret} fields
   */
  public void audit(
      String call, @Nullable String failure, String user, String host, Supplier<String> request) {
    boolean isAudited =
        switch (kind) {
          // A restore can have thousands of parts, and the line of RESTORE_QUEUE stands for them.
          case CHANGE -> this != RESTORE_MESSAGES || failure != null;
          case EXPORT, SESSION -> true;
          case SIGN_ON -> failure != null;
          case READ, DIAGNOSIS, STATUS, PROBE -> false;
        };
    if (isAudited) {
      String details = request.get();
      AuditLog.write(
          auditTopic(),
          call,
          action(),
          failure == null ? "done" : failure,
          user,
          host,
          details.substring(0, Math.min(details.length(), MAX_DETAILS)));
    }
  }
}
