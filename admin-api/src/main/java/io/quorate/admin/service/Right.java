package io.quorate.admin.service;

import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.api.stats.Client;
import java.util.Locale;
import java.util.Set;

/**
 * What a user's tags allow, for the methods of gRPC and the endpoints of HTTP alike. Queues,
 * exchanges, bindings and messages need the permissions of AMQP too.
 */
public enum Right {
  /** Everyone has it, without a login. */
  OPEN(Set.of()),
  /** To see virtual hosts with permissions, and the user's own connections. */
  MANAGEMENT(Set.of("management", "policymaker", "monitoring")),
  /** To see and change the policies of these virtual hosts. */
  POLICYMAKER(Set.of("policymaker")),
  /** To see all virtual hosts, nodes and connections. */
  MONITORING(Set.of("monitoring")),
  ADMINISTRATOR(Set.of());

  private final Set<String> tags;

  Right(Set<String> tags) {
    this.tags = tags;
  }

  /** Whether a user has a tag for it. Administrators have all rights. */
  public boolean isOf(UserDefinition user) {
    return user.tags().contains(UserDefinition.ADMINISTRATOR)
        || user.tags().stream().anyMatch(tags::contains);
  }

  /** The tag that gives this right and the fewest others. */
  public String tag() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Whether a user may see a virtual host. */
  public static boolean canSee(UserDefinition user, String vhost) {
    return user.permissions().containsKey(vhost) || MONITORING.isOf(user);
  }

  /** Whether a user may know more of policies than what each queue gets from them. */
  public static boolean seesPolicies(UserDefinition user) {
    return POLICYMAKER.isOf(user);
  }

  /** Whether a user may see the open connections of a user, and what they do. */
  public static boolean seesClientsOf(UserDefinition user, String owner) {
    return owner.equals(user.name()) || MONITORING.isOf(user);
  }

  /** Whether a user may know who a client is. Its records and figures can outlast its user. */
  public static boolean seesClient(UserDefinition user, Client client) {
    return client.isOf(user) || MONITORING.isOf(user);
  }

  /** A caller as a client of a virtual host: a user has its permissions, and the operator all. */
  public static UserDefinition asClient(UserDefinition user, String vhost) {
    return user.name().isEmpty() ? user.withPermissions(vhost, Permissions.ALL) : user;
  }

  /** Throws ACCESS_REFUSED unless a user may see a virtual host. An empty name passes. */
  public static void requireVisible(UserDefinition user, String vhost) {
    if (!vhost.isEmpty() && !canSee(user, vhost)) {
      throw refuseVhost(user, vhost);
    }
  }

  static RefusedException refuseVhost(UserDefinition user, String vhost) {
    return new RefusedException(
        RefusedException.Reason.ACCESS_REFUSED,
        "access to vhost '%s' refused for user '%s'".formatted(vhost, user.name()));
  }
}
