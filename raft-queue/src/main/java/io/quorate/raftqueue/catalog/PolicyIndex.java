package io.quorate.raftqueue.catalog;

import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.pattern.BoundedPattern.Result;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.pcollections.TreePMap;

/**
 * Policies by the {@link PolicyPattern#prefix} of their patterns, so that a name is searched only
 * with the patterns that it can match. Immutable.
 */
final class PolicyIndex {

  /** A policy whose pattern is found in a name, or is undecided for it. */
  record Match(PolicyDefinition policy, boolean isFound) {}

  static final PolicyIndex EMPTY = new PolicyIndex(TreePMap.empty(PolicyKey.ORDER));

  /** The text of a key is the prefix that the policies of its group share. */
  private final TreePMap<PolicyKey, TreePMap<PolicyDefinition, Policy>> groups;

  private PolicyIndex(TreePMap<PolicyKey, TreePMap<PolicyDefinition, Policy>> groups) {
    this.groups = groups;
  }

  PolicyIndex with(Policy policy) {
    return change(policy, group -> group.plus(policy.definition(), policy));
  }

  PolicyIndex without(Policy policy) {
    return change(policy, group -> group.minus(policy.definition()));
  }

  private PolicyIndex change(
      Policy place, UnaryOperator<TreePMap<PolicyDefinition, Policy>> change) {
    PolicyDefinition definition = place.definition();
    PolicyKey key =
        new PolicyKey(definition.vhost(), definition.operator(), place.pattern().prefix);
    var group = change.apply(groups.getOrDefault(key, TreePMap.empty(PolicyDefinition.ORDER)));
    return new PolicyIndex(group.isEmpty() ? groups.minus(key) : groups.plus(key, group));
  }

  /** The first matches of a name, at most {@code max}, in the order in which they are tried. */
  List<Match> matches(PolicyKey name, Predicate<PolicyDefinition> canApply, int max) {
    List<Match> matches = new ArrayList<>();
    for (Collection<Policy> group : groupsOf(name)) {
      int enough = matches.size() + max;
      for (Iterator<Policy> rest = group.iterator(); rest.hasNext() && matches.size() < enough; ) {
        Policy policy = rest.next();
        if (canApply.test(policy.definition())) {
          Result result = policy.pattern().search(name.text());
          if (result != Result.NOT_FOUND) {
            matches.add(new Match(policy.definition(), result == Result.FOUND));
          }
        }
      }
    }
    matches.sort(Comparator.comparing(Match::policy, PolicyDefinition.ORDER));
    return matches.subList(0, Math.min(max, matches.size()));
  }

  /** How many patterns {@link #matches} searches at most. */
  int candidates(PolicyKey name) {
    return groupsOf(name).stream().mapToInt(Collection::size).sum();
  }

  /** The groups with whose prefix a name begins. */
  private List<Collection<Policy>> groupsOf(PolicyKey name) {
    List<Collection<Policy>> found = new ArrayList<>();
    String text = name.text();
    int length = text.length();
    while (length >= 0) {
      var group =
          groups.floorEntry(
              new PolicyKey(name.vhost(), name.operator(), text.substring(0, length)));
      if (group == null
          || group.getKey().operator() != name.operator()
          || !group.getKey().vhost().equals(name.vhost())) {
        break;
      }
      // A longer prefix of the name would be sorted between this group and the name.
      String prefix = group.getKey().text();
      length = commonLength(prefix, text);
      if (length == prefix.length()) {
        found.add(group.getValue().values());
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
