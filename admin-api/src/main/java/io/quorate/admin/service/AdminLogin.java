package io.quorate.admin.service;

import io.quorate.admin.Credentials;
import io.quorate.admin.OperatorKey;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.CurrentCatalog;
import io.quorate.raftqueue.api.access.AuditLog;
import io.quorate.raftqueue.api.access.ClientNetwork;
import io.quorate.raftqueue.api.access.ClientOrigin;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.login.Login;
import io.quorate.raftqueue.api.login.LoginRequest;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.raftqueue.tls.ServerTls;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Finds out who makes a call, for gRPC and HTTP: a user, or the operator of a node by its {@link
 * OperatorKey}. Thread-safe.
 */
public final class AdminLogin {

  /**
   * A client.
   *
   * @param header {@code authorization}; null without one
   * @param certified the user of the client's certificate; null without one, or with a header
   * @param origin where it is
   */
  public record Client(@Nullable String header, @Nullable String certified, ClientOrigin origin) {

    /** As it says itself; empty for the operator. */
    public String name() {
      String[] login = login(header);
      return login != null ? login[0] : certified != null ? certified : "";
    }

    public String host() {
      InetSocketAddress from = origin.from();
      return from == null ? "" : from.getAddress().getHostAddress();
    }

    /** Whether it has shown who it is. */
    boolean isNamed() {
      return header != null || certified != null;
    }

    private String network() {
      InetSocketAddress from = origin.from();
      return from == null ? "" : ClientNetwork.of(from.getAddress());
    }
  }

  /** Before a token (RFC 6750). */
  private static final String BEARER = "Bearer ";

  /** A call can wait twice for this time, because {@link Admission} repeats its login. */
  private static final long CATCH_UP_MS = 1_000;

  /** It outlasts an election. */
  private static final long LEASE_MS = 5_000;

  private static final String CUT_OFF =
      "this node reaches no majority, so it cannot check the login; use another node";

  private static final String CUT_OFF_AT_COMMAND_LINE =
      CUT_OFF + ", ask for the status, or use the operator key (--key) on its machine";

  /**
   * How a call ends at a node without a majority.
   *
   * @param leftMs the time until the client gives up
   * @param refusal the reason that it gets before that
   */
  private record Patience(LongSupplier leftMs, String refusal) {}

  private static final UserDefinition OPERATOR_USER =
      new UserDefinition(
          "", null, Set.of(UserDefinition.ADMINISTRATOR), Map.of(), Map.of(), UserDefinition.NEW);

  private final SettingValues settings;
  private final Broker broker;
  private final OperatorKey key;
  private final BooleanSupplier hasUsers;

  AdminLogin(SettingValues settings, Broker broker, OperatorKey key, BooleanSupplier hasUsers) {
    this.settings = settings;
    this.broker = broker;
    this.key = key;
    this.hasUsers = hasUsers;
  }

  /** The user that the certificate of a connection names; null if none logs in by it. */
  public @Nullable String findCertified(ServerTls tls, SSLSession session) {
    return settings.get(AdminSettings.CERTIFICATE_LOGIN).equals("true")
        ? tls.user(session, name -> broker.catalog().user(name) != null)
        : null;
  }

  /**
   * The user of a client; the operator has no name. Fails with {@link LoginRefusedException}
   * without valid credentials, and with ACCESS_REFUSED without a tag for the right.
   *
   * <p>A user's call waits for the catalog as far as its operation needs that. The operator never
   * waits.
   *
   * @param call for the audit log
   */
  public CompletableFuture<UserDefinition> authorize(
      Client client, String call, Operation operation) {
    return authorize(client, call, operation, new Patience(() -> Long.MAX_VALUE, CUT_OFF));
  }

  /**
   * For a client of gRPC, such as the command line. A node without a majority refuses it before its
   * deadline, so that it learns the reason.
   *
   * @param leftMs the time until the client gives up
   */
  public CompletableFuture<UserDefinition> authorize(
      Client client, String call, Operation operation, LongSupplier leftMs) {
    return authorize(client, call, operation, new Patience(leftMs, CUT_OFF_AT_COMMAND_LINE));
  }

  private CompletableFuture<UserDefinition> authorize(
      Client client, String call, Operation operation, Patience patience) {
    Right right = operation.right();
    return authenticate(client, call, operation, patience)
        .thenApply(
            user -> {
              if (right.isOf(user)) {
                return user;
              }
              String reason =
                  "user '%s' may not call %s: expected the tag %s"
                      .formatted(user.name(), call, right.tag());
              AuditLog.write(call, operation.action(), reason, user.name(), client.host(), "");
              throw new RefusedException(RefusedException.Reason.ACCESS_REFUSED, reason);
            });
  }

  private CompletableFuture<UserDefinition> authenticate(
      Client client, String call, Operation operation, Patience patience) {
    String header = client.header();
    if (header != null && header.startsWith(Credentials.OPERATOR)) {
      // the token would work for everyone who reads it on its way
      return client.origin().isLocal()
              && key.accepts(
                  header.substring(Credentials.OPERATOR.length()), System.currentTimeMillis())
          ? CompletableFuture.completedFuture(OPERATOR_USER)
          : refuse(
              client, call, "invalid operator key: expected the key of this node, on its machine");
    }
    String[] login = login(header);
    if (login == null && client.certified() == null) {
      return refuse(
          client, call, "expected a user and a password, a certificate, or an operator key");
    }
    long version = broker.catalog().accessVersion(); // first: the user is as new, or newer
    CompletableFuture<UserDefinition> known = find(client, call, login);
    return known
        .thenCompose(user -> catchUp(operation, patience))
        .thenCompose(
            latest ->
                broker.catalog().accessVersion() == version ? known : find(client, call, login));
  }

  private CompletableFuture<Void> catchUp(Operation operation, Patience patience) {
    long leftMs = patience.leftMs().getAsLong();
    return switch (operation.catalogNeed()) {
      case CURRENT -> broker.refreshCatalog();
      case LEASED ->
          CurrentCatalog.await(broker)
              .orTimeout(Math.min(LEASE_MS, leftMs / 4 * 3), TimeUnit.MILLISECONDS)
              .exceptionallyCompose(
                  cutOff ->
                      RefusedException.future(
                          RefusedException.Reason.UNAVAILABLE, patience.refusal()))
              .thenApply(current -> null);
      case RECENT ->
          CurrentCatalog.await(broker)
              .orTimeout(CATCH_UP_MS, TimeUnit.MILLISECONDS)
              .handle((current, error) -> null);
      case NONE -> CompletableFuture.completedFuture(null);
    };
  }

  /**
   * @param login null to use the certificate
   */
  private CompletableFuture<UserDefinition> find(
      Client client, String call, String @Nullable [] login) {
    boolean isElsewhere = isElsewhere(client.name(), client);
    boolean hasAllUsers = hasUsers.getAsBoolean(); // now, since a refusal takes a second
    if (login == null) {
      UserDefinition user = isElsewhere ? null : broker.catalog().user(client.name());
      if (user != null) {
        return CompletableFuture.completedFuture(user);
      }
      String reason = "no user for the certificate of '%s'".formatted(client.name());
      return refuseUnknown(client, call, reason, hasAllUsers);
    }
    return broker
        .authenticate(
            new LoginRequest(
                login[0], isElsewhere ? "" : login[1], client.network(), client.host(), true, null))
        .thenCompose(
            answer -> {
              UserDefinition user = answer.user();
              // a directory may spell the name otherwise
              if (user != null && (answer.isToken() || !isElsewhere(user.name(), client))) {
                // Lists show the virtual hosts of a user, so a backend is asked about each.
                return answer.authority() == null || !Right.MANAGEMENT.isOf(user)
                    ? CompletableFuture.completedFuture(user)
                    : answer.enter(
                        broker.catalog().vhosts().stream().map(VhostDefinition::name).toList());
              }
              String reason =
                  login[0].isEmpty() && Login.isToken(login[1])
                      ? "invalid token: the log of the node has the cause"
                      : "invalid user or password: " + login[0];
              return refuseUnknown(client, call, reason, hasAllUsers);
            });
  }

  /**
   * Refuses a login that matches no user: for good (401) if that is certain, and otherwise for now
   * (503). Programs give up after a wrong password, and a starting node may lack the right one.
   */
  private static <T> CompletableFuture<T> refuseUnknown(
      Client client, String call, String reason, boolean isCertain) {
    if (isCertain) {
      return refuse(client, call, reason);
    }
    String doubt =
        "cannot check the login: the node is starting, and may lack the latest users; try again";
    audit(client, call, doubt);
    return RefusedException.future(RefusedException.Reason.UNAVAILABLE, doubt);
  }

  /** Whether a user may log in from this machine only, and the client is on another. */
  private boolean isElsewhere(String user, Client client) {
    return settings.get(AdminSettings.LOOPBACK_USERS).contains(user) && !client.origin().isLocal();
  }

  private static <T> CompletableFuture<T> refuse(Client client, String call, String reason) {
    audit(client, call, reason);
    return CompletableFuture.failedFuture(new LoginRefusedException(reason));
  }

  private static void audit(Client client, String call, String reason) {
    if (client.isNamed()) {
      AuditLog.write(call, "login", reason, client.name(), client.host(), "");
    }
  }

  /** Case does not matter (RFC 9110, section 11.1). */
  private static boolean hasScheme(String header, String scheme) {
    return header.regionMatches(true, 0, scheme, 0, scheme.length());
  }

  /** Name and password; null if the header has none. A token is a password without a name. */
  private static String @Nullable [] login(@Nullable String header) {
    if (header != null && hasScheme(header, BEARER)) {
      return new String[] {"", header.substring(BEARER.length()).strip()};
    }
    if (header == null || !hasScheme(header, Credentials.BASIC)) {
      return null;
    }
    try {
      byte[] decoded = Base64.getDecoder().decode(header.substring(Credentials.BASIC.length()));
      String[] login = new String(decoded, StandardCharsets.UTF_8).split(":", 2);
      return login.length == 2 ? login : null;
    } catch (IllegalArgumentException e) {
      return null;
    }
  }
}
