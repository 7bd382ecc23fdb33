package io.quorate.raftqueue.catalog;

import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.pattern.BoundedPattern.Result;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Policies by the {@link PolicyPattern#prefix} of their patterns, so that a name is searched only
 * with the patterns that it can match. Immutable.
 */
final class PolicyIndex {

  /** A policy whose pattern is found in a name, or is undecided for it. */
  record Match(PolicyDefinition policy, boolean isFound) {}

  /** The policies of one prefix, which is the text of the key. */
  private record Group(PolicyKey key, SortedTree<PolicyDefinition, Policy> policies) {}

  static final PolicyIndex EMPTY = new PolicyIndex(new SortedTree<>(PolicyKey.ORDER));

  private final SortedTree<PolicyKey, Group> groups;

  private PolicyIndex(SortedTree<PolicyKey, Group> groups) {
    this.groups = groups;
  }

  PolicyIndex with(Policy policy) {
    return with(policy, policy);
  }

  PolicyIndex without(Policy policy) {
    return with(policy, null);
  }

  private PolicyIndex with(Policy place, @Nullable Policy value) {
    PolicyDefinition definition = place.definition();
    PolicyKey key =
        new PolicyKey(definition.vhost(), definition.operator(), place.pattern().prefix);
    Group group = groups.get(key);
    SortedTree<PolicyDefinition, Policy> before =
        group == null ? new SortedTree<>(PolicyDefinition.ORDER) : group.policies();
    SortedTree<PolicyDefinition, Policy> after = before.with(definition, value);
    return new PolicyIndex(groups.with(key, after.size() == 0 ? null : new Group(key, after)));
  }

  /** The first matches of a name, at most {@code max}, in the order in which they are tried. */
  List<Match> matches(PolicyKey name, Predicate<PolicyDefinition> canApply, int max) {
    List<Match> matches = new ArrayList<>();
    for (Group group : groupsOf(name)) {
      int enough = matches.size() + max;
      group
          .policies()
          .visit(
              null,
              policy -> {
                if (canApply.test(policy.definition())) {
                  Result result = policy.pattern().search(name.text());
                  if (result != Result.NOT_FOUND) {
                    matches.add(new Match(policy.definition(), result == Result.FOUND));
                  }
                }
                return matches.size() < enough;
              });
    }
    matches.sort(Comparator.comparing(Match::policy, PolicyDefinition.ORDER));
    return matches.subList(0, Math.min(max, matches.size()));
  }

  /** How many patterns {@link #matches} searches at most. */
  int candidates(PolicyKey name) {
    return groupsOf(name).stream().mapToInt(group -> group.policies().size()).sum();
  }

  /** The groups with whose prefix a name begins. */
  private List<Group> groupsOf(PolicyKey name) {
    List<Group> found = new ArrayList<>();
    String text = name.text();
    int length = text.length();
    while (length >= 0) {
      Group group =
          groups.floor(new PolicyKey(name.vhost(), name.operator(), text.substring(0, length)));
      if (group == null
          || group.key().operator() != name.operator()
          || !group.key().vhost().equals(name.vhost())) {
        break;
      }
      // A longer prefix of the name would be sorted between this group and the name.
      String prefix = group.key().text();
      length = commonLength(prefix, text);
      if (length == prefix.length()) {
        found.add(group);
        length--;
      }
    }
    return found;
  }

  private static int commonLength(String one, String other) {
    int length = 0;
    while (length < Math.min(one.length(), other.length())
        && one.charAt(length) == other.charAt(length)) {
      length++;
    }
    return length;
  }
}
