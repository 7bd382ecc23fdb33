package io.quorate.logins;

import com.unboundid.ldap.sdk.DN;
import com.unboundid.ldap.sdk.Entry;
import com.unboundid.ldap.sdk.Filter;
import com.unboundid.ldap.sdk.LDAPConnection;
import com.unboundid.ldap.sdk.LDAPException;
import com.unboundid.ldap.sdk.ResultCode;
import com.unboundid.ldap.sdk.SearchRequest;
import com.unboundid.ldap.sdk.SearchResultEntry;
import com.unboundid.ldap.sdk.SearchScope;
import io.quorate.logins.Directory.Answer;
import io.quorate.logins.LdapSettings.Role;
import io.quorate.raftqueue.settings.Setting;
import io.quorate.raftqueue.settings.SettingValues;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What a login asks the directory: the user's entry, its password and its groups. Thread-safe. */
final class LdapLookup {

  private static final String AS_USER = "as_user";
  private static final String ANONYMOUS = "anon";
  private static final String MEMBER_OF = "memberOf";

  /** The attribute of a distinguished name that is the user name and nothing else. */
  private static final Pattern NAMING = Pattern.compile("(\\w+)=\\$\\{username}([,+]|$)");

  /** What servers reply to the bind of a user who is unknown, locked or has another password. */
  private static final Set<ResultCode> REFUSALS =
      Set.of(
          ResultCode.INVALID_CREDENTIALS,
          ResultCode.INVALID_DN_SYNTAX,
          ResultCode.NO_SUCH_OBJECT,
          ResultCode.INAPPROPRIATE_AUTHENTICATION,
          ResultCode.INSUFFICIENT_ACCESS_RIGHTS,
          ResultCode.CONSTRAINT_VIOLATION,
          ResultCode.UNWILLING_TO_PERFORM);

  private final LdapServers servers;
  private final String userDn;
  private final String userBase;
  private final String attribute;
  private final Filter userFilter;
  private final String bindDn;
  private final String bindPassword;
  private final String groupFilter;
  private final List<Role> roles;
  private final boolean takesAllRoles;
  private final String userValue;
  private final String groupBase;

  /** An account, {@link #AS_USER} or {@link #ANONYMOUS}. */
  private final String groupDn;

  private final String groupPassword;
  private final LdapQueries queries;

  /** Active Directory also binds with names such as {@code alice@corp}, which name no entry. */
  private final boolean isDistinguished;

  /**
   * @throws IOException if a setting cannot be used; the message names it
   */
  LdapLookup(SettingValues settings) throws IOException {
    this.servers = new LdapServers(settings, InetAddress::getAllByName);
    this.userDn = settings.get(LdapSettings.USER_DN);
    this.userBase = settings.get(LdapSettings.USER_BASE);
    this.isDistinguished = userDn.contains("=");
    Matcher naming = NAMING.matcher(userDn);
    this.attribute =
        userBase.isEmpty() && naming.find()
            ? naming.group(1)
            : settings.get(LdapSettings.USER_ATTRIBUTE);
    this.userFilter = parse(LdapSettings.USER_FILTER, settings.get(LdapSettings.USER_FILTER));
    this.bindDn = settings.get(LdapSettings.BIND_DN);
    this.bindPassword = settings.get(LdapSettings.BIND_PASSWORD);
    this.groupFilter = settings.get(LdapSettings.GROUP_FILTER);
    this.roles = settings.get(LdapSettings.ROLES);
    this.takesAllRoles = settings.get(LdapSettings.ALL_ROLES).equals("true");
    this.userValue = settings.get(LdapSettings.USER_VALUE);
    this.groupBase = settings.get(LdapSettings.GROUP_BASE);
    String other = settings.get(LdapSettings.GROUP_BIND_DN);
    this.groupDn = !other.isEmpty() ? other : bindDn.isEmpty() ? AS_USER : bindDn;
    this.groupPassword =
        other.isEmpty() ? bindPassword : settings.get(LdapSettings.GROUP_BIND_PASSWORD);
    this.queries = LdapQueries.of(settings);
    parse(LdapSettings.GROUP_FILTER, groupFilter);
    check(settings);
  }

  private static Filter parse(Setting<String> setting, String filter) throws IOException {
    try {
      return Filter.create(filter);
    } catch (LDAPException e) {
      throw new IOException(
          "%s: expected a filter such as (objectClass=person), got '%s'".formatted(setting, filter),
          e);
    }
  }

  private void check(SettingValues settings) throws IOException {
    if (userDn.isEmpty() && userBase.isEmpty()) {
      throw new IOException("ldap.servers is set: expected ldap.user-dn or ldap.user-base too");
    } else if (bindDn.isEmpty() != bindPassword.isEmpty()) {
      throw new IOException(
          "ldap.bind-dn and ldap.bind-password belong together: expected both or none");
    } else if (userBase.isEmpty()
        && !settings.get(LdapSettings.USER_FILTER).equals(LdapSettings.USER_FILTER.defaultText())) {
      throw new IOException("ldap.user-filter belongs to a search: expected ldap.user-base too");
    }
    if (groupPassword.isEmpty() && !groupDn.equals(AS_USER) && !groupDn.equals(ANONYMOUS)) {
      throw new IOException(
          "ldap.group-bind-dn names an account: expected ldap.group-bind-password too");
    }
    requireDn(LdapSettings.GROUP_BASE, groupBase);
    requireDn(LdapSettings.USER_BASE, userBase);
    requireDn(LdapSettings.USER_DN, isDistinguished ? userDn : "");
    for (Role role : roles) {
      if (!role.group().equals(Role.EVERYONE)) {
        requireDn(LdapSettings.ROLES, role.group());
        if (!isDistinguished && userBase.isEmpty()) {
          throw new IOException(
              "ldap.user-dn names no entry, so no group of ldap.roles can be found: expected"
                  + " ldap.user-base too");
        }
      }
    }
  }

  private static void requireDn(Setting<?> setting, String text) throws IOException {
    if (!DN.isValidDN(text)) {
      throw new IOException(
          "%s: expected a distinguished name such as ou=people,dc=example, got '%s'"
              .formatted(setting, text));
    }
  }

  /**
   * Slow.
   *
   * @param password not empty: that would be an anonymous bind, which succeeds
   * @throws IOException if no server has answered
   */
  Answer check(String name, String password, long deadlineNs) throws IOException {
    return servers.ask(deadlineNs, connection -> check(connection, name, password));
  }

  private Answer check(LDAPConnection connection, String name, String password)
      throws LDAPException {
    Map<String, String> variables = Template.variablesOf(name);
    String boundAs = "";
    if (!userBase.isEmpty() && !bindDn.isEmpty()) {
      bindAsService(connection, bindDn, bindPassword);
    } else if (!userDn.isEmpty()) {
      boundAs = Template.fillDn(userDn, variables);
      Answer refusal = bindByPattern(connection, userDn, name, password);
      if (refusal != null) {
        return refusal;
      }
    }
    String wanted = name;
    String dn = userValue.isEmpty() ? boundAs : Template.fillDn(userValue, variables);
    Entry entry = null;
    if (!userBase.isEmpty()) {
      wanted = userValue.isEmpty() ? name : dn;
      entry = search(connection, wanted);
      if (entry != null) {
        dn = entry.getDN();
      } else if (!userValue.isEmpty()) {
        // RabbitMQ then binds with the value itself. Here the user must also be below
        // ldap.user-base.
        wanted = name;
        entry = search(connection, name);
        Answer refusal =
            entry == null || !boundAs.isEmpty()
                ? null
                : bindByPattern(connection, userValue, name, password);
        if (refusal != null) {
          return refusal;
        }
      }
      if (entry == null) {
        return Answer.refusal(
            "expected one entry with this %s below ldap.user-base".formatted(attribute));
      }
      // also after a bind above, which may have been that of another entry
      boundAs = entry.getDN();
      Answer refusal = bind(connection, boundAs, password);
      if (refusal != null) {
        return refusal;
      }
    }
    bindForGroups(connection);
    if (entry == null && isDistinguished) {
      entry = connection.getEntry(boundAs, attribute, MEMBER_OF);
    }
    Entry user = entry != null ? entry : new Entry(boundAs);
    String found = findSpelling(user, wanted);
    if (found == null) {
      return Answer.refusal("the %s of its entry is written otherwise".formatted(attribute));
    }
    String spelling = wanted.equals(name) ? found : name.toLowerCase(Locale.ROOT);
    LdapEntries entries = new LdapEntries(connection, groupBase);
    variables.put("user_dn", dn);
    return new Answer(
        spelling,
        dn,
        boundAs,
        findRoles(entries, user, spelling),
        findTags(entries, variables),
        null);
  }

  /** Null if the password is right. */
  private static @Nullable Answer bindByPattern(
      LDAPConnection connection, String pattern, String name, String password)
      throws LDAPException {
    return !pattern.contains("=") && name.contains("=")
        ? Answer.refusal("the name would be taken for a distinguished name")
        : bind(connection, Template.fillDn(pattern, Template.variablesOf(name)), password);
  }

  LdapQueries queries() {
    return queries;
  }

  boolean runsQueriesAsUser() {
    return groupDn.equals(AS_USER);
  }

  /** Runs a query in the directory. Slow. */
  boolean isTrue(
      LdapQuery query,
      Map<String, String> variables,
      String boundAs,
      String password,
      long deadlineNs)
      throws IOException {
    return servers.ask(
        deadlineNs,
        connection -> {
          if (runsQueriesAsUser() && bind(connection, boundAs, password) != null) {
            return false;
          }
          bindForGroups(connection);
          return query.isTrue(variables, new LdapEntries(connection, groupBase));
        });
  }

  private void bindForGroups(LDAPConnection connection) throws LDAPException {
    if (groupDn.equals(ANONYMOUS)) {
      connection.bind("", "");
    } else if (!runsQueriesAsUser()) {
      bindAsService(connection, groupDn, groupPassword);
    }
  }

  private Set<String> findTags(LdapEntries entries, Map<String, String> variables)
      throws LDAPException {
    Set<String> tags = new HashSet<>();
    for (Map.Entry<String, LdapQuery> tag : queries.tags().entrySet()) {
      if (tag.getValue().isTrue(variables, entries)) {
        tags.add(tag.getKey());
      }
    }
    return Set.copyOf(tags);
  }

  /** Null if the password is right. */
  private static @Nullable Answer bind(LDAPConnection connection, String dn, String password)
      throws LDAPException {
    try {
      connection.bind(dn, password);
      return null;
    } catch (LDAPException e) {
      if (!REFUSALS.contains(e.getResultCode())) {
        throw e;
      }
      String details = e.getDiagnosticMessage(); // Active Directory says why
      return Answer.refusal(e.getResultCode().getName() + (details == null ? "" : ": " + details));
    }
  }

  private void bindAsService(LDAPConnection connection, String dn, String password)
      throws LDAPException {
    Answer refusal = bind(connection, dn, password);
    if (refusal != null) {
      String setting = dn.equals(bindDn) ? "ldap.bind" : "ldap.group-bind";
      throw new LDAPException(
          ResultCode.INVALID_CREDENTIALS,
          "it refused %s-dn with %s-password: %s".formatted(setting, setting, refusal.refusal()));
    }
  }

  /** Null unless exactly one entry has the name. */
  private @Nullable Entry search(LDAPConnection connection, String name) throws LDAPException {
    Filter filter =
        Filter.createANDFilter(Filter.createEqualityFilter(attribute, name), userFilter);
    SearchRequest request =
        new SearchRequest(userBase, SearchScope.SUB, filter, attribute, MEMBER_OF);
    request.setSizeLimit(2);
    try {
      List<SearchResultEntry> found = connection.search(request).getSearchEntries();
      return found.size() == 1 ? found.get(0) : null;
    } catch (LDAPException e) {
      if (e.getResultCode().equals(ResultCode.SIZE_LIMIT_EXCEEDED)) {
        return null;
      } else if (e.getResultCode().isClientSideResultCode()) {
        throw e;
      }
      throw new LDAPException(
          e.getResultCode(), "the search below ldap.user-base failed: " + e.getMessage(), e);
    }
  }

  /**
   * A directory ignores case, repeated spaces and variants of letters. Limits and logs need one
   * name for one user. Null if the name differs by more than case.
   */
  private @Nullable String findSpelling(Entry user, String name) {
    String[] known = user.getAttributeValues(attribute);
    return known == null || (userBase.isEmpty() && !NAMING.matcher(userDn).find())
        ? name.toLowerCase(Locale.ROOT)
        : Stream.of(known).filter(name::equalsIgnoreCase).findFirst().orElse(null);
  }

  /** The users of the roles that match: of all, or of the first. */
  private List<String> findRoles(LdapEntries entries, Entry user, String name)
      throws LDAPException {
    Filter filter =
        Filter.create(
            Template.fill(
                groupFilter, Map.of("dn", user.getDN(), "username", name), Filter::encodeValue));
    List<String> found = new ArrayList<>();
    for (Role role : roles) {
      if (role.group().equals(Role.EVERYONE)
          || isListed(user, role.group())
          || entries.has(role.group(), filter) == LdapQuery.Truth.TRUE
          || (!groupBase.isEmpty()
              && entries.isNestedMember(
                  user.getDN(), role.group(), groupFilter, SearchScope.SUB))) {
        found.add(role.user());
        if (!takesAllRoles) {
          break;
        }
      }
    }
    return List.copyOf(found);
  }

  private static boolean isListed(Entry user, String group) throws LDAPException {
    DN wanted = new DN(group);
    for (String listed :
        Objects.requireNonNullElse(user.getAttributeValues(MEMBER_OF), new String[0])) {
      if (DN.isValidDN(listed) && wanted.equals(new DN(listed))) {
        return true;
      }
    }
    return false;
  }
}
