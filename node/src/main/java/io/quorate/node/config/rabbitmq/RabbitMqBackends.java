package io.quorate.node.config.rabbitmq;

import io.quorate.logins.BackendSettings;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What RabbitMQ's list of backends means here.
 *
 * @param hasOwnUsers whether the users of the cluster log in without a token or a directory
 * @param hasOtherUsers whether clients log in through a directory or an HTTP service
 * @param needsToken whether only tokens log in to the HTTP API
 */
record RabbitMqBackends(boolean hasOwnUsers, boolean hasOtherUsers, boolean needsToken) {

  private static final String INTERNAL = "internal";
  private static final String TOKENS = "oauth2";
  private static final String HTTP = "http";
  private static final String LDAP = "ldap";

  /**
   * An element of the list.
   *
   * @param name of its module; two with a plus between them if another one gives the rights
   * @param written the same, with {@code cache} in place of a module that is behind the cache
   */
  private record Backend(Entry entry, String name, String written) {}

  static RabbitMqBackends translate(Translation to) {
    List<Backend> forClients = read(to, "auth_backends");
    List<Backend> forAdmins = read(to, "http_dispatch.auth_backends");
    if (to.isDirectoryUnmarked()) {
      refuseSkippedBackends(to, forClients, forAdmins);
    }
    if (forClients.isEmpty() && forAdmins.isEmpty()) {
      return new RabbitMqBackends(true, false, false);
    } else if (forClients.isEmpty()) {
      forClients = List.of(new Backend(forAdmins.get(0).entry(), INTERNAL, INTERNAL));
    }
    List<Backend> all = Stream.concat(forClients.stream(), forAdmins.stream()).toList();
    Optional<Entry> http = find(all, name -> name.contains(HTTP));
    boolean hasDirectoryRights = find(all, name -> name.endsWith(LDAP)).isPresent();
    // The other lists ask the directory only about users who have no password in the cluster.
    boolean isOrdered =
        http.isPresent()
            || !forAdmins.isEmpty()
            || to.isSet("auth.backends")
            || (hasDirectoryRights && !to.isSet("ldap.roles"))
            || find(all, "internal+ldap"::equals).isPresent();
    if (isOrdered) {
      setOrder(to, "auth.backends", forClients);
      setOrder(to, "auth.admin-backends", forAdmins);
    }
    find(all, TOKENS::equals)
        .ifPresent(
            one -> {
              RabbitMqTokens.translate(to, one);
              to.set("oauth.required", Boolean.toString(hasOnlyTokens(all)), one);
            });
    find(all, name -> name.contains(LDAP))
        .ifPresent(
            one -> {
              RabbitMqLdap.translate(to, one, hasDirectoryRights, isOrdered);
              translateCache(to, all, LDAP, "ldap.remember", one);
              if (!isOrdered) {
                translateUnordered(to, all, one);
              }
            });
    http.ifPresent(
        one -> {
          RabbitMqHttp.translate(to, one);
          translateCache(to, all, HTTP, "auth-http.remember", one);
        });
    boolean hasOwnUsers =
        forClients.stream()
            .map(Backend::name)
            .filter(name -> name.startsWith(INTERNAL))
            .findFirst()
            .filter(INTERNAL::equals)
            .isPresent();
    return new RabbitMqBackends(
        hasOwnUsers,
        find(forClients, name -> name.contains(LDAP) || name.contains(HTTP)).isPresent(),
        hasOnlyTokens(forAdmins.isEmpty() ? forClients : forAdmins));
  }

  /**
   * A node whose data directory has no mark used to skip all but the basic backends, if those were
   * enough to start with. An upgrade must give nobody rights, so the operator has to decide.
   */
  private static void refuseSkippedBackends(
      Translation to, List<Backend> forClients, List<Backend> forAdmins) {
    List<Backend> basic = forClients.stream().filter(one -> isBasic(to, one)).toList();
    boolean areEnough =
        (forClients.isEmpty() || !basic.isEmpty())
            && (find(basic, LDAP::equals).isEmpty() || to.isSet("ldap.roles"));
    if (areEnough && !to.isSet("auth.backends") && !to.isSet("auth.admin-backends")) {
      String reason =
          "earlier releases skipped it with this data.dir, and an upgrade must give nobody rights."
              + " Remove the key, or follow the whole file with auth.backends = "
              + (forClients.isEmpty() ? INTERNAL : names(forClients));
      Stream.concat(forClients.stream(), forAdmins.stream())
          .filter(one -> !basic.contains(one))
          .forEach(one -> to.refuse(one.entry(), reason));
    }
  }

  /** Behind the cache, a backend is basic only if the file names it, and not within a pair. */
  private static boolean isBasic(Translation to, Backend backend) {
    String name =
        backend.written().contains("cache")
            ? backend.written().replace("cache", findName(to, "auth_cache.cached_backend"))
            : backend.written();
    return name.matches("internal|oauth2|ldap|ldap\\+internal");
  }

  private static boolean hasOnlyTokens(List<Backend> backends) {
    return backends.stream().allMatch(one -> one.name().equals(TOKENS));
  }

  private static String names(List<Backend> backends) {
    return backends.stream().map(Backend::name).collect(Collectors.joining(","));
  }

  private static void setOrder(Translation to, String setting, List<Backend> backends) {
    if (!backends.isEmpty()) {
      to.set(setting, names(backends), backends.get(0).entry());
    }
  }

  private static void translateUnordered(Translation to, List<Backend> all, Entry directory) {
    boolean hasInternal = find(all, INTERNAL::equals).isPresent();
    to.set("ldap.required", Boolean.toString(!hasInternal), directory);
    find(all, "ldap+internal"::equals)
        .ifPresent(
            one -> {
              to.set("ldap.cluster-users", "true", one);
              if (hasInternal) {
                to.warn(
                    one,
                    "is not asked about users who have a password in the cluster. To accept both passwords, set auth.backends = "
                        + names(all));
              }
            });
  }

  /**
   * Without its cache, RabbitMQ asks at each login. A backend has one cache here, so it remembers
   * answers only if all its uses are cached.
   */
  private static void translateCache(
      Translation to, List<Backend> all, String name, String setting, Entry backend) {
    if (all.stream().noneMatch(one -> one.written().contains(name))) {
      to.cap("auth_cache.cache_ttl", Duration.ofDays(1).toMillis());
      Optional<Entry> time = to.take("auth_cache.cache_ttl");
      to.set(setting, time.map(Entry::value).orElse("15000") + "ms", time.orElse(backend));
    } else {
      to.set(setting, "0s", backend);
      if (all.stream().anyMatch(one -> one.written().contains("cache"))
          && unwrap(to, "cache").contains(name)) {
        to.warn(
            backend,
            "has no cache here, since "
                + name
                + " is also listed without one. To cache all its answers, set "
                + setting);
      }
    }
  }

  private static Optional<Entry> find(List<Backend> backends, Predicate<String> byName) {
    return backends.stream().filter(one -> byName.test(one.name())).map(Backend::entry).findFirst();
  }

  /** Those that Quorate has, in the order of their numbers. */
  private static List<Backend> read(Translation to, String list) {
    Map<String, Backend> byKey =
        new TreeMap<>(
            Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder()));
    for (Entry entry : to.takeAll(list)) {
      String key = entry.key().replaceFirst("\\.auth[nz]$", "");
      String name = findName(to, key);
      byKey.putIfAbsent(
          key, new Backend(entry, name.contains("cache") ? unwrap(to, name) : name, name));
    }
    List<Backend> known =
        byKey.values().stream().filter(one -> one.name().matches(BackendSettings.STEP)).toList();
    for (Backend backend : byKey.values()) {
      if (known.isEmpty()) {
        to.refuse(backend.entry(), "the users of the cluster could log in without this backend");
      } else if (!known.contains(backend)) {
        to.warn(backend.entry(), "has no effect here: its users cannot log in");
      }
    }
    return known;
  }

  private static String unwrap(Translation to, String name) {
    String cached = findName(to, "auth_cache.cached_backend").replace("none", INTERNAL);
    String[] parts = name.replace("cache", cached).split("\\+", -1);
    return join(parts[0], parts[parts.length - 1]);
  }

  private static String findName(Translation to, String key) {
    String authentication = to.take(key + ".authn", key).map(Entry::value).orElse("none");
    return join(
        authentication, to.take(key + ".authz", key).map(Entry::value).orElse(authentication));
  }

  private static String join(String authentication, String authorization) {
    String first =
        authentication.replace("rabbit_auth_backend_", "").replaceFirst("^oauth$", TOKENS);
    String second =
        authorization.replace("rabbit_auth_backend_", "").replaceFirst("^oauth$", TOKENS);
    return first.equals(second) ? first : first + "+" + second;
  }
}
