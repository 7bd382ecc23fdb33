package io.quorate.logins;

import io.quorate.raftqueue.settings.Setting;
import io.quorate.raftqueue.settings.SettingGroup;
import io.quorate.raftqueue.settings.ValueType;
import io.quorate.raftqueue.settings.ValueTypes;
import java.net.URL;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Settings of logins with the passwords of a directory (LDAP). */
public final class LdapSettings {

  /**
   * A server of the directory.
   *
   * @param isLdaps whether TLS begins at once
   */
  public record Server(boolean isLdaps, String host, int port) {

    private static final Pattern URL =
        Pattern.compile("ldap(s?)://(?:([\\w.-]+)|\\[([0-9a-f:.]+)])(?::([0-9]{1,5}))?/?");

    static Server parse(String text) {
      Matcher url = URL.matcher(text.toLowerCase(Locale.ROOT));
      if (url.matches()) {
        boolean isLdaps = !url.group(1).isEmpty();
        int port = url.group(4) != null ? Integer.parseInt(url.group(4)) : isLdaps ? 636 : 389;
        if (port > 0 && port <= 65_535) {
          return new Server(isLdaps, url.group(2) == null ? url.group(3) : url.group(2), port);
        }
      }
      throw new IllegalArgumentException("expected ldaps://HOST[:PORT] or ldap://HOST[:PORT]");
    }

    @Override
    public String toString() {
      String name = host.contains(":") ? "[" + host + "]" : host;
      return (isLdaps ? "ldaps://" : "ldap://") + name + ":" + port;
    }
  }

  /**
   * The rights of a group.
   *
   * @param group a distinguished name, or {@link #EVERYONE}
   * @param user of the catalog, whose rights the members get
   */
  public record Role(String group, String user) {

    static final String EVERYONE = "*";

    private static Role parse(String text) {
      String[] parts = text.split("->", 2);
      if (parts.length != 2 || parts[0].isBlank() || parts[1].isBlank()) {
        throw new IllegalArgumentException(
            "expected GROUP -> USER, got '%s'".formatted(text.strip()));
      }
      return new Role(parts[0].strip(), parts[1].strip());
    }
  }

  private static final SettingGroup GROUP = new SettingGroup();
  private static final ValueType<String> TEXT = ValueTypes.text("a text, or nothing", ".*");
  private static final ValueType<String> FILE = ValueTypes.optionalPath();
  private static final ValueType<String> NAME =
      ValueTypes.text(
          "a text with ${username} or ${ad_user}, or nothing", "|.*\\$\\{(username|ad_user)}.*");
  private static final ValueType<String> QUERY = ValueTypes.text("an Erlang term", "(?s).*");
  private static final ValueType<String> FLAG = ValueTypes.oneOf("true", "false");

  public static final Setting<List<Server>> SERVERS =
      GROUP.declare(
          "ldap.servers",
          ValueTypes.list("ldaps:// or ldap:// URLs with commas between them", Server::parse),
          "",
          "Servers of the directory that checks the passwords of users whom the cluster does not"
              + " have. If one does not answer, the next one is asked.");

  public static final Setting<String> START_TLS =
      GROUP.declare(
          "ldap.start-tls",
          FLAG,
          "true",
          "Whether ldap:// is encrypted with StartTLS. Only a loopback address can do without.");

  public static final Setting<String> CA =
      GROUP.declare(
          "ldap.ca",
          FILE,
          "",
          "File with the authority of the servers, in place of those that Java trusts.");

  public static final Setting<String> CERTIFICATE =
      GROUP.declare(
          "ldap.certificate", FILE, "", "File with a certificate for servers that demand one.");

  public static final Setting<String> KEY =
      GROUP.declare(
          "ldap.key", FILE, "", "File with the key of ldap.certificate, unless that file has it.");

  public static final Setting<String> USER_DN =
      GROUP.declare(
          "ldap.user-dn",
          NAME,
          "",
          "Name with which a user binds, such as uid=${username},ou=people,dc=example or"
              + " ${username}@corp.example.");

  public static final Setting<String> USER_BASE =
      GROUP.declare(
          "ldap.user-base",
          TEXT,
          "",
          "Entry below which users are searched: as ldap.bind-dn, else as ldap.user-dn, else"
              + " anonymously.");

  public static final Setting<String> USER_ATTRIBUTE =
      GROUP.declare(
          "ldap.user-attribute",
          ValueTypes.text("the name of an attribute", "[A-Za-z][A-Za-z0-9-]*"),
          "uid",
          "Attribute in which the search expects the user name.");

  public static final Setting<String> USER_VALUE =
      GROUP.declare(
          "ldap.user-value",
          NAME,
          "",
          "What the directory calls a user, such as ${username}@corp.example. The search expects it in ldap.user-attribute, in place of the plain name.");
  public static final Setting<String> USER_FILTER =
      GROUP.declare(
          "ldap.user-filter",
          ValueTypes.text("a filter without variables", "(?!.*\\$\\{).+"),
          "(objectClass=*)",
          "Further condition for the entry that the search finds.");

  public static final Setting<String> BIND_DN =
      GROUP.declare("ldap.bind-dn", TEXT, "", "Service account that looks up users and groups.");

  public static final Setting<String> BIND_PASSWORD =
      GROUP.declare(
          new Setting<>("ldap.bind-password", TEXT, "", "Password of ldap.bind-dn.", true));

  public static final Setting<List<Role>> ROLES =
      GROUP.declare(
          "ldap.roles",
          new ValueType<List<Role>>() {
            @Override
            public List<Role> parse(String text) {
              return Stream.of(text.split("(?<!\\\\);", -1))
                  .filter(role -> !role.isBlank())
                  .map(Role::parse)
                  .toList();
            }

            @Override
            public String description() {
              return "GROUP -> USER; ...";
            }
          },
          "",
          "Groups by their distinguished names, or * for everyone, each with the user of the"
              + " cluster whose rights its members get. The first match counts.");

  public static final Setting<String> ALL_ROLES =
      GROUP.declare(
          "ldap.all-roles",
          FLAG,
          "false",
          "Whether a user gets the rights of all matching entries of ldap.roles together.");
  public static final Setting<String> GROUP_BASE =
      GROUP.declare(
          "ldap.group-base",
          TEXT,
          "",
          "Entry below which nested groups are searched. With it, the members of a group are also in the groups that contain it.");
  public static final Setting<String> GROUP_BIND_DN =
      GROUP.declare(
          "ldap.group-bind-dn",
          TEXT,
          "",
          "Who looks up groups and runs queries, if not ldap.bind-dn: another account, as_user or anon.");
  public static final Setting<String> GROUP_BIND_PASSWORD =
      GROUP.declare(
          new Setting<>(
              "ldap.group-bind-password", TEXT, "", "Password of ldap.group-bind-dn.", true));
  public static final Setting<String> GROUP_FILTER =
      GROUP.declare(
          "ldap.group-filter",
          ValueTypes.text("a filter with ${dn} or ${username}", ".*\\$\\{(dn|username)}.*"),
          "(|(member=${dn})(uniqueMember=${dn}))",
          "A user is in the groups that match this, and in those of its attribute memberOf.");

  public static final Setting<String> VHOST_QUERY =
      GROUP.declare(
          "ldap.vhost-query",
          QUERY,
          "",
          "Query for the right to use a virtual host. With it, rights come from queries in place of ldap.roles.");
  public static final Setting<String> RESOURCE_QUERY =
      GROUP.declare(
          "ldap.resource-query",
          QUERY,
          "{constant, true}",
          "Query for a right to a queue or an exchange.");
  public static final Setting<String> TOPIC_QUERY =
      GROUP.declare(
          "ldap.topic-query",
          QUERY,
          "{constant, true}",
          "Query for a right to a routing key of a topic exchange.");
  public static final Setting<String> TAG_QUERIES =
      GROUP.declare(
          "ldap.tag-queries", QUERY, "[]", "List of pairs, each of a tag and the query for it.");
  public static final Setting<String> CLUSTER_USERS =
      GROUP.declare(
          "ldap.cluster-users",
          FLAG,
          "false",
          "Whether the directory also checks users of the cluster who have no password, or all"
              + " with ldap.required. They keep their own rights.");

  public static final Setting<String> REQUIRED =
      GROUP.declare(
          "ldap.required",
          FLAG,
          "false",
          "Whether the passwords that the cluster stores are refused.");

  public static final Setting<Duration> TIMEOUT =
      GROUP.declare(
          "ldap.timeout",
          ValueTypes.duration(Duration.ofMillis(100), Duration.ofMinutes(1)),
          "5s",
          "Time after which a login that waits for the directory fails. The servers share it.");

  public static final Setting<Duration> REMEMBER =
      GROUP.declare(
          "ldap.remember",
          ValueTypes.duration(Duration.ZERO, Duration.ofDays(1)),
          "1m",
          "Time for which a node accepts a correct password again without asking the directory.");

  private LdapSettings() {}

  /** Whether a host is this machine by its name alone: what DNS says can change. */
  public static boolean isLoopback(String host) {
    return host.matches("localhost|127(\\.[0-9]{1,3}){3}|::1");
  }

  public static List<Setting<?>> all() {
    return GROUP.all();
  }
}
