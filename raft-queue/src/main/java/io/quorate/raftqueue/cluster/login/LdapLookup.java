package io.quorate.raftqueue.cluster.login;

import com.unboundid.ldap.sdk.DN;
import com.unboundid.ldap.sdk.Entry;
import com.unboundid.ldap.sdk.Filter;
import com.unboundid.ldap.sdk.LDAPConnection;
import com.unboundid.ldap.sdk.LDAPException;
import com.unboundid.ldap.sdk.RDN;
import com.unboundid.ldap.sdk.ResultCode;
import com.unboundid.ldap.sdk.SearchRequest;
import com.unboundid.ldap.sdk.SearchResultEntry;
import com.unboundid.ldap.sdk.SearchScope;
import io.quorate.raftqueue.cluster.login.Directory.Answer;
import io.quorate.raftqueue.cluster.login.LdapSettings.Role;
import io.quorate.raftqueue.settings.Setting;
import io.quorate.raftqueue.settings.SettingValues;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What a login asks the directory: the user's entry, its password and its groups. Thread-safe. */
final class LdapLookup {

  private static final String USERNAME = "${username}";
  private static final String MEMBER_OF = "memberOf";
  private static final Pattern VARIABLE = Pattern.compile("\\$\\{(dn|username)}");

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

  /** Active Directory also binds with names such as {@code alice@corp}, which name no entry. */
  private final boolean isDistinguished;

  /**
   * @throws IOException if a setting cannot be used; the message names it
   */
  LdapLookup(SettingValues settings) throws IOException {
    this.servers = new LdapServers(settings);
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
    boolean isSearchedByService = !userBase.isEmpty() && !bindDn.isEmpty();
    String dn = "";
    if (isSearchedByService) {
      bindAsService(connection);
    } else if (!userDn.isEmpty()) {
      if (!isDistinguished && name.contains("=")) {
        return Answer.refusal("the name would be taken for a distinguished name");
      }
      dn = userDn.replace(USERNAME, isDistinguished ? escapeInDn(name) : name);
      Answer refusal = bind(connection, dn, password);
      if (refusal != null) {
        return refusal;
      }
    }
    Entry entry = null;
    if (!userBase.isEmpty()) {
      entry = search(connection, name);
      if (entry == null) {
        return Answer.refusal(
            "expected one entry with this %s below ldap.user-base".formatted(attribute));
      }
      // also after the bind above, which may have been that of another entry
      Answer refusal = bind(connection, entry.getDN(), password);
      if (refusal != null) {
        return refusal;
      }
    }
    if (!bindDn.isEmpty()) {
      bindAsService(connection);
    }
    if (entry == null && isDistinguished) {
      entry = connection.getEntry(dn, attribute, MEMBER_OF);
    }
    Entry user = entry != null ? entry : new Entry(dn);
    String spelling = findSpelling(user, name);
    return spelling == null
        ? Answer.refusal("the %s of its entry is written otherwise".formatted(attribute))
        : Answer.accepted(spelling, findRole(connection, user, spelling));
  }

  private static String escapeInDn(String name) {
    return new RDN("a", name).toMinimallyEncodedString().substring("a=".length());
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

  private void bindAsService(LDAPConnection connection) throws LDAPException {
    Answer refusal = bind(connection, bindDn, bindPassword);
    if (refusal != null) {
      throw new LDAPException(
          ResultCode.INVALID_CREDENTIALS,
          "it refused ldap.bind-dn with ldap.bind-password: " + refusal.refusal());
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

  /** The user of the first role that matches; null without one. */
  private @Nullable String findRole(LDAPConnection connection, Entry user, String name)
      throws LDAPException {
    String filter =
        VARIABLE
            .matcher(groupFilter)
            .replaceAll(
                variable ->
                    Matcher.quoteReplacement(
                        Filter.encodeValue(variable.group(1).equals("dn") ? user.getDN() : name)));
    for (Role role : roles) {
      if (role.group().equals(Role.EVERYONE)
          || isListed(user, role.group())
          || connection.searchForEntry(
                  role.group(), SearchScope.BASE, filter, SearchRequest.NO_ATTRIBUTES)
              != null) {
        return role.user();
      }
    }
    return null;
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
