package io.quorate.logins;

import com.unboundid.ldap.sdk.DN;
import com.unboundid.ldap.sdk.Filter;
import com.unboundid.ldap.sdk.LDAPConnection;
import com.unboundid.ldap.sdk.LDAPException;
import com.unboundid.ldap.sdk.ResultCode;
import com.unboundid.ldap.sdk.SearchRequest;
import com.unboundid.ldap.sdk.SearchResultEntry;
import com.unboundid.ldap.sdk.SearchScope;
import io.quorate.logins.LdapQuery.Truth;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The searches for groups and attributes, on one connection. */
final class LdapEntries {

  /** Of one user, with the groups that contain them. */
  private static final int MAX_GROUPS = 2_000;

  /**
   * The server works, but has no such entry for this client. A referral names one of another
   * domain.
   */
  private static final Set<ResultCode> ABSENT =
      Set.of(ResultCode.NO_SUCH_OBJECT, ResultCode.REFERRAL, ResultCode.INVALID_DN_SYNTAX);

  private final LDAPConnection connection;
  private final String groupBase;
  private final Map<String, Set<DN>> groupsBySearch = new HashMap<>();

  LdapEntries(LDAPConnection connection, String groupBase) {
    this.connection = connection;
    this.groupBase = groupBase;
  }

  /** Null if the base does not exist. */
  private @Nullable List<SearchResultEntry> search(
      String base, SearchScope scope, Filter filter, String attribute) throws LDAPException {
    try {
      SearchRequest request = new SearchRequest(base, scope, filter, attribute);
      request.setSizeLimit(MAX_GROUPS);
      return connection.search(request).getSearchEntries();
    } catch (LDAPException e) {
      if (ABSENT.contains(e.getResultCode())) {
        return null;
      }
      throw e;
    }
  }

  Truth has(String dn, Filter filter) throws LDAPException {
    List<SearchResultEntry> found =
        search(dn, SearchScope.BASE, filter, SearchRequest.NO_ATTRIBUTES);
    return found == null ? Truth.UNKNOWN : Truth.of(!found.isEmpty());
  }

  List<String> readValues(String dn, String attribute) throws LDAPException {
    List<SearchResultEntry> found =
        search(dn, SearchScope.SUB, Filter.createPresenceFilter("objectClass"), attribute);
    return Stream.ofNullable(found)
        .flatMap(List::stream)
        .filter(entry -> entry.hasAttribute(attribute))
        .findFirst()
        .map(entry -> List.of(entry.getAttributeValues(attribute)))
        .orElse(List.of());
  }

  /**
   * @param filter finds the groups that contain {@code ${dn}}
   */
  boolean isNestedMember(String member, String group, String filter, SearchScope scope)
      throws LDAPException {
    Set<DN> groups = groupsBySearch.get(scope + filter + member);
    if (groups == null) {
      groups = findGroups(member, filter, scope);
      groupsBySearch.put(scope + filter + member, groups);
    }
    return DN.isValidDN(group) && groups.contains(new DN(group));
  }

  private Set<DN> findGroups(String member, String filter, SearchScope scope) throws LDAPException {
    Set<DN> groups = new HashSet<>();
    Deque<String> open = new ArrayDeque<>(List.of(member));
    while (!open.isEmpty()) {
      Filter containing =
          Filter.create(Template.fill(filter, Map.of("dn", open.remove()), Filter::encodeValue));
      List<SearchResultEntry> found =
          search(groupBase, scope, containing, SearchRequest.NO_ATTRIBUTES);
      for (SearchResultEntry group : found == null ? List.<SearchResultEntry>of() : found) {
        if (groups.add(group.getParsedDN())) {
          open.add(group.getDN());
        }
      }
      if (groups.size() > MAX_GROUPS) {
        throw new LDAPException(
            ResultCode.SIZE_LIMIT_EXCEEDED,
            "expected at most " + MAX_GROUPS + " nested groups of a user");
      }
    }
    return groups;
  }
}
