package io.quorate.raftqueue.api.catalog;

import io.quorate.raftqueue.api.rights.PasswordHash;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.api.rights.Permissions.TopicPermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A user.
 *
 * @param password null for a user that cannot log in with a password
 * @param tags such as {@link #ADMINISTRATOR}
 * @param permissions by virtual host; the user can connect only to these
 * @param limits {@link #MAX_CONNECTIONS} and {@link #MAX_CHANNELS} in the cluster; none without an
 *     entry
 * @param revision rises with each change of any user. In a change it is that of the definition to
 *     replace, {@link #NEW} or {@link #FIRST}
 * @param dormantTopics topic permissions by virtual host and exchange, for virtual hosts in which
 *     the user has no permissions. They take effect when it gets some. From level 2 on
 * @param id tells it from a deleted one of the same name; 0 if it was created below level 3. The
 *     catalog assigns it
 */
public record UserDefinition(
    String name,
    @Nullable PasswordHash password,
    Set<String> tags,
    Map<String, Permissions> permissions,
    Map<String, Long> limits,
    long revision,
    Map<String, Map<String, TopicPermissions>> dormantTopics,
    long id) {

  public static final String MAX_CONNECTIONS = "max-connections";
  public static final String MAX_CHANNELS = "max-channels";

  /** The names of all limits, sorted. */
  public static final List<String> LIMITS = List.of(MAX_CHANNELS, MAX_CONNECTIONS);

  /** The revision of a user that must not exist. */
  public static final long NEW = 0;

  /** The revision of a user that is created only while the cluster has never had one. */
  public static final long FIRST = -1;

  /**
   * The revision in a change that a migration has translated from a log without revisions. The user
   * gets {@link #MIGRATED_REVISION}, since a snapshot of that log does not tell how many changes
   * there were.
   */
  public static final long MIGRATED = -2;

  /** The revision of each user, and the access version, after a migration. */
  public static final long MIGRATED_REVISION = 1;

  /** May do everything in the admin API. */
  public static final String ADMINISTRATOR = "administrator";

  /** May publish messages with the user id of another user. */
  public static final String IMPERSONATOR = "impersonator";

  /** The tags that give a right. A user can have others, for the tools of its owner. */
  public static final List<String> TAGS =
      List.of(ADMINISTRATOR, "monitoring", "policymaker", "management", IMPERSONATOR);

  /** A user without dormant topic permissions. */
  public UserDefinition(
      String name,
      @Nullable PasswordHash password,
      Set<String> tags,
      Map<String, Permissions> permissions,
      Map<String, Long> limits,
      long revision) {
    this(name, password, tags, permissions, limits, revision, Map.of(), 0);
  }

  /**
   * A user with all tags and permissions of some users of the catalog, and the widest of their
   * limits. It has the latest of their revisions. Null if none of them exists.
   */
  public static @Nullable UserDefinition ofRoles(String name, List<String> roles, Catalog catalog) {
    List<UserDefinition> found =
        roles.stream().map(catalog::user).filter(Objects::nonNull).toList();
    if (found.isEmpty()) {
      return null;
    }
    Set<String> tags = new HashSet<>();
    Map<String, List<Permissions>> parts = new HashMap<>();
    Map<String, Long> limits = new HashMap<>(found.get(0).limits);
    for (UserDefinition role : found) {
      tags.addAll(role.tags);
      role.permissions.forEach(
          (vhost, part) -> parts.computeIfAbsent(vhost, key -> new ArrayList<>()).add(part));
      limits.keySet().retainAll(role.limits.keySet());
      limits.replaceAll((limit, value) -> Math.max(value, role.limits.getOrDefault(limit, value)));
    }
    Map<String, Permissions> sums = new HashMap<>();
    parts.forEach((vhost, all) -> sums.put(vhost, Permissions.sum(all)));
    long revision = found.stream().mapToLong(UserDefinition::revision).max().orElseThrow();
    return new UserDefinition(
        name, null, Set.copyOf(tags), Map.copyOf(sums), Map.copyOf(limits), revision);
  }

  /**
   * Whether a user who has logged in owes its tags to the catalog, as a user of it or by roles. The
   * operator and the user of a token do not.
   */
  public boolean dependsOnCatalog() {
    return revision != NEW;
  }

  public UserDefinition withPassword(@Nullable PasswordHash other) {
    return new UserDefinition(name, other, tags, permissions, limits, revision, dormantTopics, id);
  }

  public UserDefinition withTags(Set<String> others) {
    return new UserDefinition(
        name, password, others, permissions, limits, revision, dormantTopics, id);
  }

  public UserDefinition withLimits(Map<String, Long> others) {
    return new UserDefinition(
        name, password, tags, permissions, others, revision, dormantTopics, id);
  }

  public UserDefinition withId(long other) {
    return new UserDefinition(
        name, password, tags, permissions, limits, revision, dormantTopics, other);
  }

  public UserDefinition withRevision(long other) {
    return new UserDefinition(name, password, tags, permissions, limits, other, dormantTopics, id);
  }

  /** The virtual hosts in which it has permissions or topic permissions, sorted. */
  public Set<String> vhosts() {
    Set<String> vhosts = new TreeSet<>(permissions.keySet());
    vhosts.addAll(dormantTopics.keySet());
    return vhosts;
  }

  /** Its topic permissions in a virtual host by exchange, whether it may connect to it or not. */
  public Map<String, TopicPermissions> topics(String vhost) {
    Permissions granted = permissions.get(vhost);
    return granted == null ? dormantTopics.getOrDefault(vhost, Map.of()) : granted.topics();
  }

  /**
   * Sets what the user may do in a virtual host. Its topic permissions stay, since it could use
   * every routing key without them; those in {@code granted} are added.
   *
   * @param granted null if it may not connect to it
   */
  public UserDefinition withPermissions(String vhost, @Nullable Permissions granted) {
    Map<String, TopicPermissions> topics = new HashMap<>(topics(vhost));
    if (granted != null) {
      topics.putAll(granted.topics());
    }
    return with(vhost, granted, topics);
  }

  /** Replaces its topic permissions in a virtual host. The other permissions stay. */
  public UserDefinition withTopics(String vhost, Map<String, TopicPermissions> topics) {
    return with(vhost, permissions.get(vhost), topics);
  }

  /** Removes its permissions and its topic permissions in a virtual host. */
  public UserDefinition withoutVhost(String vhost) {
    return with(vhost, null, Map.of());
  }

  private UserDefinition with(
      String vhost, @Nullable Permissions granted, Map<String, TopicPermissions> topics) {
    Map<String, Permissions> active = new HashMap<>(permissions);
    Map<String, Map<String, TopicPermissions>> dormant = new HashMap<>(dormantTopics);
    active.remove(vhost);
    dormant.remove(vhost);
    if (granted != null) {
      active.put(
          vhost,
          new Permissions(
              granted.configure(), granted.write(), granted.read(), Map.copyOf(topics)));
    } else if (!topics.isEmpty()) {
      dormant.put(vhost, Map.copyOf(topics));
    }
    return new UserDefinition(
        name, password, tags, Map.copyOf(active), limits, revision, Map.copyOf(dormant), id);
  }
}
