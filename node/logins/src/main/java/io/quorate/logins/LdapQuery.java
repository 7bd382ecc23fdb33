package io.quorate.logins;

import com.unboundid.ldap.sdk.Filter;
import com.unboundid.ldap.sdk.LDAPException;
import com.unboundid.ldap.sdk.SearchScope;
import io.quorate.raftqueue.pattern.BoundedPattern;
import io.quorate.raftqueue.settings.ErlangReader;
import io.quorate.raftqueue.settings.ErlangReader.Atom;
import io.quorate.raftqueue.settings.ErlangReader.Binary;
import io.quorate.raftqueue.settings.ErlangReader.Tuple;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.regex.PatternSyntaxException;
import org.jspecify.annotations.Nullable;

/** A condition for a right, in the query language of RabbitMQ's plugin for LDAP. Thread-safe. */
final class LdapQuery {

  enum Truth {
    TRUE,
    FALSE,
    /** As for a group that does not exist. It grants nothing, and neither does its negation. */
    UNKNOWN;

    static Truth of(boolean isTrue) {
      return isTrue ? TRUE : FALSE;
    }
  }

  /**
   * @param entries null for a query that does not need the directory
   */
  private record Scope(Map<String, String> variables, @Nullable LdapEntries entries) {
    LdapEntries directory() {
      return Objects.requireNonNull(entries);
    }

    String userDn() {
      return Objects.requireNonNull(variables.get("user_dn"));
    }
  }

  private interface Part<T> {
    T evaluate(Scope scope) throws LDAPException;
  }

  private record Branch(String variable, String value, Part<Truth> query) {}

  private static final int MAX_STEPS = 500_000;

  private final Part<Truth> root;
  private boolean needsDirectory;
  private boolean needsGroupBase;

  /**
   * @throws IllegalArgumentException if the term is no query
   */
  LdapQuery(Object term) {
    this.root = parse(term);
  }

  /** Reads a list of pairs, each of a tag and its query. */
  static Map<String, LdapQuery> parseTags(Object term) {
    Map<String, List<Object>> terms = new LinkedHashMap<>();
    for (Object pair : list(term)) {
      terms
          .computeIfAbsent(elements(pair, 2, 2).get(0).toString(), tag -> new ArrayList<>())
          .add(elements(pair, 2, 2).get(1));
    }
    Map<String, LdapQuery> queries = new LinkedHashMap<>();
    terms.forEach(
        (tag, all) -> queries.put(tag, new LdapQuery(new Tuple(List.of(new Atom("or"), all)))));
    return queries;
  }

  boolean needsDirectory() {
    return needsDirectory;
  }

  boolean needsGroupBase() {
    return needsGroupBase;
  }

  /** For a query that does not need the directory. */
  boolean isTrue(Map<String, String> variables) {
    try {
      return isTrue(variables, null);
    } catch (LDAPException e) {
      throw new IllegalStateException("the query has no connection that could fail", e);
    }
  }

  boolean isTrue(Map<String, String> variables, @Nullable LdapEntries entries)
      throws LDAPException {
    return root.evaluate(new Scope(variables, entries)) == Truth.TRUE;
  }

  private Part<Truth> parse(Object term) {
    List<Object> all = elements(term, 2, 4);
    Object first = all.get(1);
    return switch (all.get(0) + "/" + (all.size() - 1)) {
      case "constant/1" -> constant(first);
      case "not/1" -> negate(parse(first));
      case "and/1" -> combine(first, false);
      case "or/1" -> combine(first, true);
      case "for/1" -> choose(first);
      case "exists/1" -> find(text(first), scope -> Filter.createPresenceFilter("objectClass"));
      case "in_group/1", "in_group/2" -> findMember(text(first), memberAttribute(all));
      case "in_group_nested/1", "in_group_nested/2", "in_group_nested/3" -> findNested(all);
      case "equals/2" -> compare(first, all.get(2));
      case "match/2" -> match(first, all.get(2));
      default -> throw expected("a query such as {in_group, \"cn=ops,dc=example\"}", term);
    };
  }

  private static Part<Truth> constant(Object term) {
    if (!(term instanceof Atom atom) || !atom.name().matches("true|false")) {
      throw expected("true or false", term);
    }
    return scope -> Truth.of(atom.name().equals("true"));
  }

  private static Part<Truth> negate(Part<Truth> query) {
    return scope -> {
      Truth truth = query.evaluate(scope);
      return truth == Truth.UNKNOWN ? truth : Truth.of(truth == Truth.FALSE);
    };
  }

  /** As in RabbitMQ, only the last part can make the whole unknown. */
  private Part<Truth> combine(Object term, boolean isOr) {
    List<Part<Truth>> parts = list(term).stream().map(this::parse).toList();
    return scope -> {
      Truth truth = Truth.of(!isOr);
      for (Part<Truth> part : parts) {
        if ((truth == Truth.TRUE) == isOr) {
          return Truth.of(isOr);
        }
        truth = part.evaluate(scope);
      }
      return truth;
    };
  }

  private Part<Truth> choose(Object term) {
    List<Branch> branches = new ArrayList<>();
    for (Object branch : list(term)) {
      List<Object> parts = elements(branch, 3, 3);
      String variable = parts.get(0).toString();
      Object value = parts.get(1);
      // RabbitMQ compares terms, so a value of another type is never equal.
      boolean isComparable =
          variable.matches("resource|permission")
              ? value instanceof Atom
              : variable.equals("user_dn") ? value instanceof String : value instanceof Binary;
      Part<Truth> query = parse(parts.get(2));
      if (isComparable) {
        branches.add(new Branch(variable, value.toString(), query));
      }
    }
    return scope -> {
      for (Branch branch : branches) {
        String value = scope.variables().get(branch.variable());
        if (value == null) {
          break;
        } else if (value.equals(branch.value())) {
          return branch.query().evaluate(scope);
        }
      }
      return Truth.UNKNOWN;
    };
  }

  private Part<Truth> find(String dn, Part<Filter> filter) {
    needsDirectory = true;
    return scope ->
        scope.directory().has(Template.fillDn(dn, scope.variables()), filter.evaluate(scope));
  }

  private Part<Truth> findMember(String group, String attribute) {
    return find(group, scope -> Filter.createEqualityFilter(attribute, scope.userDn()));
  }

  private static String memberAttribute(List<Object> all) {
    return all.size() > 2 ? text(all.get(2)) : "member";
  }

  private Part<Truth> findNested(List<Object> all) {
    needsDirectory = true;
    needsGroupBase = true;
    String group = text(all.get(1));
    String filter = "(" + memberAttribute(all) + "=${dn})";
    String depth = all.size() > 3 ? all.get(3).toString() : "subtree";
    if (!depth.matches("subtree|(single|one)_?level")) {
      throw expected("subtree or single_level", depth);
    }
    SearchScope below = depth.equals("subtree") ? SearchScope.SUB : SearchScope.ONE;
    return scope ->
        Truth.of(
            scope
                .directory()
                .isNestedMember(
                    scope.userDn(), Template.fillDn(group, scope.variables()), filter, below));
  }

  /** One value is equal to an attribute that has it among others. */
  private Part<Truth> compare(Object first, Object second) {
    Part<List<String>> left = parseValues(first, value -> value);
    Part<List<String>> right = parseValues(second, value -> value);
    return scope -> {
      List<String> some = left.evaluate(scope);
      List<String> others = right.evaluate(scope);
      return Truth.of(
          some.size() > 1 && others.size() > 1
              ? some.equals(others)
              : !Collections.disjoint(some, others));
    };
  }

  private Part<Truth> match(Object first, Object second) {
    Part<List<String>> left = parseValues(first, value -> value);
    Part<List<String>> right =
        parseValues(second, value -> value.replaceAll("\\p{Punct}", "\\\\$0"));
    return scope -> {
      List<String> texts = left.evaluate(scope);
      List<String> patterns = right.evaluate(scope);
      return texts.size() > 1 && patterns.size() > 1 ? Truth.FALSE : search(texts, patterns);
    };
  }

  private static Truth search(List<String> texts, List<String> patterns) {
    try {
      for (String pattern : patterns) {
        BoundedPattern compiled = BoundedPattern.compilePerl(pattern, MAX_STEPS);
        for (String text : texts) {
          BoundedPattern.Result result = compiled.search(text);
          if (result != BoundedPattern.Result.NOT_FOUND) {
            return result == BoundedPattern.Result.FOUND ? Truth.TRUE : Truth.UNKNOWN;
          }
        }
      }
      return Truth.FALSE;
    } catch (PatternSyntaxException e) {
      return Truth.UNKNOWN;
    }
  }

  private Part<List<String>> parseValues(Object term, UnaryOperator<String> escape) {
    List<Object> all =
        term instanceof String ? List.of(new Atom("string"), term) : elements(term, 2, 3);
    String pattern = text(all.get(1));
    if (!all.get(0).equals(new Atom(all.size() == 2 ? "string" : "attribute"))) {
      throw expected("a string or an attribute", term);
    } else if (all.size() == 2) {
      return scope -> List.of(Template.fill(pattern, scope.variables(), escape));
    }
    needsDirectory = true;
    String attribute = text(all.get(2));
    return scope ->
        scope.directory().readValues(Template.fillDn(pattern, scope.variables()), attribute);
  }

  private static List<Object> elements(Object term, int min, int max) {
    if (term instanceof Tuple tuple
        && tuple.elements().size() >= min
        && tuple.elements().size() <= max) {
      return tuple.elements();
    }
    throw expected("a tuple of " + (min == max ? "" : min + " to ") + max + " elements", term);
  }

  private static List<?> list(Object term) {
    if (term instanceof List<?> list) {
      return list;
    }
    throw expected("a list", term);
  }

  private static String text(Object term) {
    if (term instanceof String || term instanceof Binary) {
      return term.toString();
    }
    throw expected("a string", term);
  }

  private static IllegalArgumentException expected(String what, Object term) {
    return new IllegalArgumentException("expected " + what + ", got " + ErlangReader.write(term));
  }
}
