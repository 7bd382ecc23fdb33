package io.quorate.bridge.local;

import io.quorate.bridge.net.BridgeUri;
import io.quorate.frontend.core.routing.Intake;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.CurrentCatalog;
import io.quorate.raftqueue.api.access.Access;
import io.quorate.raftqueue.api.access.QueueDeclarations.NewQueue;
import io.quorate.raftqueue.api.access.VhostOperations;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.rights.Permissions;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The virtual host of a local end, and the present rights of its user. For the loop. */
public final class LocalEnd {

  private static final Set<String> IMPERSONATOR = Set.of(UserDefinition.IMPERSONATOR);

  final BridgeUri uri;
  final String vhost;
  final String user;
  private final Broker broker;
  private @Nullable Access access;
  private long accessVersion;

  /**
   * @param owner whose rights it has, unless the URI names a user; empty for all rights
   */
  LocalEnd(Broker broker, BridgeUri uri, String owner) {
    this.broker = broker;
    this.uri = uri;
    this.vhost = uri.vhost();
    this.user = Objects.requireNonNullElse(uri.user(), owner);
  }

  /**
   * Checks a local URI of a parameter that a user sets.
   *
   * @throws RefusedException if it would give the user more rights, or cannot work
   */
  public static void check(Broker broker, BridgeUri uri, @Nullable UserDefinition setter) {
    if (setter == null) {
      return; // an import can bring the virtual host and the user
    }
    boolean isAdministrator = setter.tags().contains(UserDefinition.ADMINISTRATOR);
    String named = uri.user();
    if (named != null && !named.equals(setter.name()) && !isAdministrator) {
      throw refused("only an administrator may name another user in a URI without a host");
    }
    boolean hasAllRights = isAdministrator && broker.catalog().user(setter.name()) == null;
    if (!isAdministrator && !setter.equals(broker.catalog().user(setter.name()))) {
      throw refused(
          "a token or a directory cannot lend rights to a bridge: log in as a user of the cluster");
    }
    new LocalEnd(broker, uri, hasAllRights ? "" : setter.name()).access();
  }

  private static RefusedException refused(String text) {
    return new RefusedException(Reason.ACCESS_REFUSED, text);
  }

  /** Throws {@link RefusedException} if the user may not enter the virtual host any more. */
  Access access() {
    long version = broker.catalog().accessVersion();
    if (access == null || version != accessVersion) {
      access = newAccess();
      accessVersion = version;
    }
    return access;
  }

  Intake.Sender sender(CurrentCatalog current) {
    return new Intake.Sender(current, access(), user);
  }

  private Access newAccess() {
    UserDefinition definition =
        user.isEmpty()
            ? new UserDefinition(
                "", null, IMPERSONATOR, Map.of(vhost, Permissions.ALL), Map.of(), 0)
            : broker.catalog().user(user);
    // As in RabbitMQ, an end without a user of its own passes on the user_id of each message.
    if (definition != null && uri.user() == null) {
      definition = definition.withTags(IMPERSONATOR);
    }
    Access found = Access.of(broker.catalog(), definition, vhost);
    if (broker.catalog().vhost(vhost) == null) {
      throw new RefusedException(Reason.NOT_FOUND, "no vhost '" + vhost + "'");
    } else if (found == null) {
      throw refused("user '%s' may not connect to vhost '%s'".formatted(user, vhost));
    }
    return found;
  }

  /** What an end with this URI and this owner may do now. Throws {@link RefusedException}. */
  public static VhostOperations operations(Broker broker, BridgeUri uri, String owner) {
    return new LocalEnd(broker, uri, owner).operations();
  }

  /** For one call, on any thread. */
  VhostOperations operations() {
    return new VhostOperations(broker, newAccess(), vhost, null);
  }

  /** The same virtual host with all rights, for the queues that a bridge needs for itself. */
  LocalEnd withAllRights() {
    return new LocalEnd(broker, BridgeUri.local(vhost), "");
  }

  /**
   * Finds or declares a queue. A missing right fails the future.
   *
   * @param arguments null if it must exist
   */
  CompletableFuture<QueueDefinition> queue(String name, @Nullable Map<String, Object> arguments) {
    return find(name)
        .exceptionallyCompose(
            error ->
                arguments != null && RefusedException.is(error, Reason.NOT_FOUND)
                    ? operations()
                        .putQueue(new NewQueue(name, true, false, false, arguments))
                        .thenCompose(isNew -> find(name))
                    : CompletableFuture.failedFuture(error));
  }

  private CompletableFuture<QueueDefinition> find(String name) {
    return broker.find(
        () -> broker.catalog().queue(vhost, name), () -> RefusedException.noQueue(name, vhost));
  }
}
