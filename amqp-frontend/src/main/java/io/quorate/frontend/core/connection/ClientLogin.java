package io.quorate.frontend.core.connection;

import io.quorate.frontend.core.AmqpSettings;
import io.quorate.frontend.core.LoginSettings;
import io.quorate.frontend.core.socket.Peer;
import io.quorate.raftqueue.api.access.AuditLog;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.login.Login;
import io.quorate.raftqueue.api.login.LoginRequest;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The login of a client, for every protocol: by SASL, then to a virtual host. Later input waits for
 * the results.
 */
public final class ClientLogin {

  public enum Result {
    ACCEPTED,
    REFUSED,
    /** The mechanism was not offered, or its response is malformed. */
    MALFORMED,
    /** The broker could not check the login. */
    UNAVAILABLE
  }

  private static final Logger log = LoggerFactory.getLogger(ClientLogin.class);

  /** The mechanism of clients with a certificate (RFC 4422, appendix A). */
  private static final String EXTERNAL = "EXTERNAL";

  private final ClientEndpoint endpoint;
  private final FrontendContext context;
  private final Peer peer;
  private String mechanism = "";

  /** Null in MQTT, which has no SASL. */
  private @Nullable List<String> offered;

  private LoginRequest.@Nullable Mqtt mqtt;

  ClientLogin(ClientEndpoint endpoint, FrontendContext context, Peer peer) {
    this.endpoint = endpoint;
    this.context = context;
    this.peer = peer;
  }

  /** The mechanisms that the client may choose from. Others are refused from now on. */
  public List<String> mechanisms() {
    offered =
        context.settings().get(LoginSettings.AMQP).stream()
            .filter(name -> peer.encrypted() || !name.equals(EXTERNAL))
            .toList();
    return offered;
  }

  /** What the client has chosen. */
  public String mechanism() {
    return mechanism;
  }

  // ---- user

  /** Tells backends what an MQTT client has sent with its password; call it before the login. */
  public void setMqttClient(String clientId, String vhost) {
    mqtt = new LoginRequest.Mqtt(clientId, vhost);
  }

  /** Checks a login, and passes the result. */
  public void start(String chosen, byte[] octets, Consumer<Result> then) {
    mechanism = chosen;
    List<String> allowed = offered == null ? context.settings().get(LoginSettings.MQTT) : offered;
    boolean isOffered = allowed.contains(chosen);
    if (isOffered && peer.encrypted() && chosen.equals(EXTERNAL)) {
      String name = peer.certifiedUser().get();
      String user = name == null ? "" : name;
      await(user, CompletableFuture.completedFuture(certified(user)), then);
      return;
    }
    SaslResponse response = isOffered ? SaslResponse.parse(chosen, octets) : null;
    if (response == null) {
      log.warn(
          "connection {} closed: expected a login by one of {}, got {}",
          peer.address(),
          String.join(" ", allowed),
          chosen);
      then.accept(Result.MALFORMED);
      return;
    }
    await(response.user(), check(response), then);
  }

  /**
   * An open connection logs in again, by the same mechanism. A new token of the same user takes the
   * place of the old one.
   *
   * @param then receives the user whom the login names; null if it is refused
   */
  public void repeat(byte[] octets, Consumer<@Nullable String> then) {
    ConnectionUser owner = endpoint.owner();
    SaslResponse response = SaslResponse.parse(mechanism, octets);
    if (response == null) {
      then.accept(mechanism.equals(EXTERNAL) ? owner.name() : null);
      return;
    }
    endpoint.await(
        check(response),
        login -> {
          UserDefinition user = login.user();
          if (user == null) {
            onChecked(response.user(), login, null);
          } else if (user.name().equals(owner.name())) {
            owner.onRenewed(login);
          }
          then.accept(user == null ? null : user.name());
        });
  }

  private CompletableFuture<Login> check(SaslResponse response) {
    String user = response.user();
    boolean isElsewhere = isLocalUserElsewhere(user);
    // a token names another user than the client
    boolean isHopeless = isElsewhere && !Login.isToken(response.password());
    return context
        .broker()
        .authenticate(
            new LoginRequest(
                user,
                isHopeless ? "" : response.password(),
                peer.network(),
                peer.ip(),
                false,
                mqtt))
        .thenApply(
            login -> {
              // a directory may spell the name otherwise
              UserDefinition known = login.user();
              String name = known == null ? user : known.name();
              return login.isToken() || !isLocalUserElsewhere(name) ? login : refuseLocalUser(name);
            });
  }

  /** TLS has checked the certificate. */
  private Login certified(String user) {
    return isLocalUserElsewhere(user)
        ? refuseLocalUser(user)
        : new Login(context.broker().catalog().user(user), Login.NEVER);
  }

  private boolean isLocalUserElsewhere(String user) {
    return context.settings().get(AmqpSettings.LOOPBACK_USERS).contains(user)
        && !peer.loopback().getAsBoolean();
  }

  private Login refuseLocalUser(String user) {
    log.warn("connection {}: user '{}' may log in from this machine only", peer.address(), user);
    return Login.REFUSED;
  }

  private void await(String user, CompletableFuture<Login> checked, Consumer<Result> then) {
    endpoint.awaitOutcome(checked, (login, error) -> then.accept(onChecked(user, login, error)));
  }

  /**
   * @param user as the client says
   */
  private Result onChecked(String user, @Nullable Login login, @Nullable Throwable error) {
    if (login == null) {
      Throwable cause = RefusedException.cause(Objects.requireNonNull(error));
      log.warn("connection {} closed: {}", peer.address(), cause.getMessage());
      return Result.UNAVAILABLE;
    }
    UserDefinition known = login.user();
    endpoint.onLoginChecked(known == null ? user : known.name(), known != null);
    if (known == null) {
      context.metrics().loginRefused();
      log.warn("connection {}: login of user '{}' refused", peer.address(), user);
      AuditLog.write("login", "refused", user, peer.address(), mechanism);
      return Result.REFUSED;
    }
    context.metrics().loginAccepted();
    endpoint.owner().onLogin(known.name(), login);
    return Result.ACCEPTED;
  }

  // ---- virtual host

  /**
   * The client chooses its virtual host. Looks again after a refresh of the catalog if it may not
   * use it.
   *
   * @param then receives why it is refused; null if it is not
   */
  public void enter(String vhost, Consumer<@Nullable RefusedException> then) {
    CompletableFuture<UserDefinition> asked = endpoint.owner().askBackend(vhost);
    if (asked == null) {
      enterByPermissions(vhost, then);
      return;
    }
    endpoint.await(
        asked,
        user -> {
          endpoint.owner().onOpenedByBackend(user);
          enterByPermissions(vhost, then);
        });
  }

  private void enterByPermissions(String vhost, Consumer<@Nullable RefusedException> then) {
    ConnectionUser owner = endpoint.owner();
    if (owner.enter(vhost) == null) {
      then.accept(null);
      return;
    }
    endpoint.await(
        context.broker().refreshCatalog().thenApply(done -> true),
        done -> {
          RefusedException refusal = owner.enter(vhost);
          if (refusal != null) {
            AuditLog.write("open", "refused", owner.name(), peer.address(), vhost);
          }
          then.accept(refusal);
        });
  }

  /**
   * The connection is about to be open: counts it against the limits of its user and virtual host.
   *
   * @param then receives which limit is reached; null if none is
   */
  public void countConnection(Consumer<@Nullable RefusedException> then) {
    endpoint.awaitUnlessDone(
        endpoint.owner().countConnection(), over -> then.accept(over.orElse(null)));
  }
}
