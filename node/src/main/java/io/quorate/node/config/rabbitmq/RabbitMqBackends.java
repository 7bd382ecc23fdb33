package io.quorate.node.config.rabbitmq;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What RabbitMQ's list of backends means here.
 *
 * @param hasOwnUsers whether the users of the cluster log in without a token or a directory
 * @param needsToken whether only tokens log in
 */
record RabbitMqBackends(boolean hasOwnUsers, boolean needsToken) {

  private static final String INTERNAL = "internal";
  private static final String TOKENS = "oauth2?";
  private static final String LDAP = "ldap";

  /** The directory checks the password, and the user of the cluster has the rights. */
  private static final String LDAP_FOR_OWN_USERS = "ldap\\+internal";

  /**
   * An element of the list.
   *
   * @param name of its module; two with a plus between them if another one gives the rights
   */
  private record Backend(Entry entry, String name) {}

  static RabbitMqBackends translate(Translation to) {
    List<Backend> backends = read(to);
    boolean hasInternal = find(backends, INTERNAL).isPresent();
    Optional<Entry> tokens = find(backends, TOKENS);
    Optional<Entry> withRights = find(backends, LDAP);
    Optional<Entry> forOwnUsers = find(backends, LDAP_FOR_OWN_USERS);
    Optional<Entry> directory = withRights.or(() -> forOwnUsers);
    boolean hasOther = tokens.isPresent() || directory.isPresent();
    for (Backend backend : backends) {
      if (Stream.of(INTERNAL, TOKENS, LDAP, LDAP_FOR_OWN_USERS).anyMatch(backend.name()::matches)) {
        continue;
      }
      if (hasInternal || hasOther) {
        to.warn(backend.entry(), "has no effect here: its users cannot log in");
      } else {
        to.refuse(backend.entry(), "the users of the cluster could log in without this backend");
      }
    }
    boolean needsToken = tokens.isPresent() && !hasInternal && directory.isEmpty();
    tokens.ifPresent(
        one -> {
          RabbitMqTokens.translate(to, one);
          to.set("oauth.required", Boolean.toString(needsToken), one);
        });
    directory.ifPresent(
        one -> {
          RabbitMqLdap.translate(to, one, withRights.isPresent());
          to.set("ldap.required", Boolean.toString(!hasInternal), one);
          to.take("auth_cache.cache_ttl")
              .ifPresent(time -> to.set("ldap.remember", time.value() + "ms", time));
        });
    forOwnUsers.ifPresent(one -> to.set("ldap.cluster-users", "true", one));
    return new RabbitMqBackends(hasInternal || !hasOther, needsToken);
  }

  private static Optional<Entry> find(List<Backend> backends, String names) {
    return backends.stream()
        .filter(one -> one.name().matches(names))
        .map(Backend::entry)
        .findFirst();
  }

  private static List<Backend> read(Translation to) {
    Map<String, Backend> byKey = new LinkedHashMap<>();
    for (Entry entry : to.takeAll("auth_backends")) {
      String key = entry.key().replaceFirst("\\.auth[nz]$", "");
      // in advanced.config, the pair {authentication, authorization} has become a key and a value
      String name =
          entry.name().startsWith("rabbit_")
              ? join(entry.name(), entry.value())
              : findName(to, key);
      byKey.putIfAbsent(
          key,
          new Backend(
              entry,
              name.contains("cache")
                  ? name.replace("cache", findName(to, "auth_cache.cached_backend"))
                  : name));
    }
    return List.copyOf(byKey.values());
  }

  private static String findName(Translation to, String key) {
    String authentication = to.take(key + ".authn", key).map(Entry::value).orElse("none");
    return join(
        authentication, to.take(key + ".authz", key).map(Entry::value).orElse(authentication));
  }

  private static String join(String authentication, String authorization) {
    String first = authentication.replace("rabbit_auth_backend_", "");
    String second = authorization.replace("rabbit_auth_backend_", "");
    return first.equals(second) ? first : first + "+" + second;
  }
}
