package io.quorate.bridge.federation;

import io.quorate.bridge.Keys;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.pattern.NamePattern;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The upstreams and upstream sets of a virtual host, and those that a policy names. */
final class Upstreams {

  static final String UPSTREAM = "federation-upstream";
  static final String SET = "federation-upstream-set";

  private final Map<String, ParameterDefinition> upstreams = new LinkedHashMap<>();
  private final Map<String, ParameterDefinition> sets = new HashMap<>();
  private final Map<String, List<Upstream>> byPolicy = new HashMap<>();

  private final Catalog catalog;

  private Upstreams(Catalog catalog) {
    this.catalog = catalog;
  }

  /** By virtual host, without those that have neither. */
  static Map<String, Upstreams> of(Catalog catalog) {
    Map<String, Upstreams> all = new HashMap<>();
    for (ParameterDefinition one : catalog.parameters()) {
      if (one.component().equals(UPSTREAM) || one.component().equals(SET)) {
        Upstreams ofVhost = all.computeIfAbsent(one.vhost(), vhost -> new Upstreams(catalog));
        (one.component().equals(SET) ? ofVhost.sets : ofVhost.upstreams).put(one.name(), one);
      }
    }
    return all;
  }

  /** Throws {@link RefusedException} for an invalid set. Its upstreams need not exist yet. */
  static void checkSet(ParameterDefinition set) {
    if (!(set.value() instanceof List<?> members)) {
      throw new Keys(set, Map.of()).invalid("expected a list such as [{\"upstream\": \"name\"}]");
    }
    for (Object member : members) {
      Keys keys = new Keys(set, member);
      if (keys.text("upstream") == null) {
        throw keys.invalid("upstream", "the name of an upstream in each member");
      }
      Upstream.of(set, List.of(), keys);
    }
  }

  static boolean areNamedBy(@Nullable PolicyDefinition policy) {
    return policy != null
        && Stream.of(
                PolicyDefinition.UPSTREAM,
                PolicyDefinition.UPSTREAM_PATTERN,
                PolicyDefinition.UPSTREAM_SET)
            .anyMatch(policy.settings()::containsKey);
  }

  List<Upstream> of(@Nullable PolicyDefinition policy) {
    return policy == null
        ? List.of()
        : byPolicy.computeIfAbsent(policy.name(), name -> find(policy));
  }

  private List<Upstream> find(PolicyDefinition policy) {
    ParameterDefinition set =
        sets.get(String.valueOf(policy.settings().get(PolicyDefinition.UPSTREAM_SET)));
    List<Upstream> found = new ArrayList<>();
    for (Map<?, ?> member : members(policy.settings())) {
      ParameterDefinition upstream = upstreams.get(String.valueOf(member.get("upstream")));
      if (upstream != null && (set == null || isAllowed(set, member, upstream))) {
        found.add(Upstream.of(upstream, member));
      }
    }
    return found;
  }

  /** The upstream can have changed since {@link #checkRights}. */
  private boolean isAllowed(
      ParameterDefinition set, Map<?, ?> member, ParameterDefinition upstream) {
    UserDefinition user = catalog.user(set.user());
    return set.user().isEmpty()
        || (user != null && user.tags().contains(UserDefinition.ADMINISTRATOR))
        || !borrowsRights(set.user(), member, upstream);
  }

  /** Throws {@link RefusedException} unless a user who is no administrator may define a set. */
  static void checkRights(Catalog catalog, ParameterDefinition set, String user) {
    for (Object one : (List<?>) set.value()) {
      Map<?, ?> member = (Map<?, ?>) one;
      ParameterDefinition upstream =
          catalog.parameter(set.vhost(), UPSTREAM, String.valueOf(member.get("upstream")));
      if (upstream != null && borrowsRights(user, member, upstream)) {
        throw new RefusedException(
            RefusedException.Reason.ACCESS_REFUSED,
            "only an administrator or the user who has defined the local upstream '%s' may replace its queue or exchange"
                .formatted(upstream.name()));
      }
    }
  }

  /** Whether a user's set would choose what is read with the rights of another user. */
  private static boolean borrowsRights(
      String user, Map<?, ?> member, ParameterDefinition upstream) {
    return (member.containsKey("queue") || member.containsKey("exchange"))
        && !user.equals(upstream.user())
        && Upstream.of(upstream, Map.of()).isLocal();
  }

  private List<? extends Map<?, ?>> members(Map<String, Object> settings) {
    if (settings.get(PolicyDefinition.UPSTREAM) instanceof String name) {
      return List.of(Map.of("upstream", name));
    } else if (settings.get(PolicyDefinition.UPSTREAM_PATTERN) instanceof String pattern) {
      return NamePattern.problem(pattern) == null ? matching(NamePattern.of(pattern)) : List.of();
    } else if (settings.get(PolicyDefinition.UPSTREAM_SET) instanceof String name) {
      ParameterDefinition set = sets.get(name);
      if (name.equals("all")) {
        return matching(NamePattern.ALL);
      } else if (set != null && set.value() instanceof List<?> members) {
        return members.stream().<Map<?, ?>>map(member -> (Map<?, ?>) member).toList();
      }
    }
    return List.of();
  }

  private List<Map<String, String>> matching(NamePattern pattern) {
    return upstreams.keySet().stream()
        .filter(pattern::isFoundIn)
        .map(name -> Map.of("upstream", name))
        .toList();
  }
}
