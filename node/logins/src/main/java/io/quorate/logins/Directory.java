package io.quorate.logins;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.login.Login;
import io.quorate.raftqueue.api.login.LoginRequest;
import io.quorate.raftqueue.api.rights.Authority;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.raftqueue.thread.Progress;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logins with the passwords of a directory (LDAP). Rights come from roles or from queries.
 * Thread-safe.
 *
 * <p>This class names no class of the library, which a node without a directory must not load.
 */
final class Directory {

  /**
   * @param name of the user, as the directory spells it
   * @param dn what queries know as {@code user_dn}
   * @param boundAs the name with which the password was accepted
   * @param roles the users of the catalog whose rights it gets
   * @param tags those of the queries
   * @param refusal why the password was not accepted; null if it was
   */
  record Answer(
      String name,
      String dn,
      String boundAs,
      List<String> roles,
      Set<String> tags,
      @Nullable String refusal) {
    static Answer refusal(String reason) {
      return new Answer("", "", "", List.of(), Set.of(), reason);
    }
  }

  static final String TOO_SLOW = "no answer within ldap.timeout";

  private static final Logger LOG = LoggerFactory.getLogger(Directory.class);

  private static final int MAX_PASSWORD_LENGTH = 1_024;

  /** Directories drop control and direction characters and outer spaces before they compare. */
  private static final Pattern NAME =
      Pattern.compile("(?!\\p{Z})[^\\p{C}\\p{Zl}\\p{Zp}]{1,255}(?<!\\p{Z})");

  private final SettingValues settings;
  private final LdapLookup lookup;
  private final Inquiries<Answer> logins;
  private final Inquiries<Boolean> rights;

  private Directory(SettingValues settings) throws IOException {
    this.settings = settings;
    this.lookup = new LdapLookup(settings);
    String problem = "the directory (LDAP) could not check the ";
    Duration timeout = settings.get(LdapSettings.TIMEOUT);
    Duration kept = settings.get(LdapSettings.REMEMBER);
    this.logins =
        new Inquiries<>(LOG, problem + "login", timeout, kept, answer -> answer.refusal() == null);
    this.rights = new Inquiries<>(LOG, problem + "right", timeout, kept, isGranted -> isGranted);
  }

  /**
   * Null without a directory.
   *
   * @throws IOException if a setting cannot be used; the message names it
   */
  static @Nullable Directory of(SettingValues settings) throws IOException {
    if (settings.get(LdapSettings.SERVERS).isEmpty()) {
      if (settings.get(LdapSettings.REQUIRED).equals("true")) {
        throw new IOException("ldap.required needs ldap.servers: expected the URL of a server");
      }
      return null;
    }
    boolean isInPair =
        Stream.of(BackendSettings.BACKENDS, BackendSettings.ADMIN_BACKENDS)
            .flatMap(list -> settings.get(list).stream())
            .anyMatch(step -> step.startsWith("ldap+"));
    if (settings.get(LdapSettings.ROLES).isEmpty()
        && !isInPair
        && settings.get(LdapSettings.VHOST_QUERY).isEmpty()
        && settings.get(LdapSettings.CLUSTER_USERS).equals("false")) {
      throw new IOException(
          "nobody could log in through ldap.servers: expected ldap.roles, ldap.vhost-query or ldap.cluster-users");
    }
    return new Directory(settings);
  }

  /** Whether the passwords in the catalog are refused. */
  boolean isRequired() {
    return settings.get(LdapSettings.REQUIRED).equals("true");
  }

  /**
   * Whether the directory has the password of a name. Never of a role: an entry with that name
   * would get its rights without being in its group.
   *
   * @param known the user of the catalog with that name
   */
  boolean isAskedFor(@Nullable UserDefinition known) {
    return known == null
        || (settings.get(LdapSettings.CLUSTER_USERS).equals("true")
            && (known.password() == null || isRequired())
            && !isRole(known.name()));
  }

  boolean isRole(String name) {
    return settings.get(LdapSettings.ROLES).stream().anyMatch(role -> role.user().equals(name));
  }

  /** Fails with UNAVAILABLE if the directory does not answer in time. */
  CompletableFuture<Login> login(LoginRequest request, Catalog catalog) {
    return check(request, answer -> toLogin(request, answer, catalog));
  }

  /** As {@link #login}, for a user who gets its permissions from another backend. */
  CompletableFuture<Login> identify(LoginRequest request) {
    return check(
        request,
        answer ->
            new Login(
                new UserDefinition(
                    request.user(), null, answer.tags(), Map.of(), Map.of(), UserDefinition.NEW),
                Login.NEVER));
  }

  private CompletableFuture<Login> check(LoginRequest request, Function<Answer, Login> accept) {
    String name = request.user();
    String password = request.password();
    // A bind without a password succeeds, anonymously. Some servers end a password at a zero.
    if (password.isEmpty()
        || password.indexOf('\0') >= 0
        || password.length() > MAX_PASSWORD_LENGTH
        || !NAME.matcher(name).matches()) {
      return completedFuture(Login.REFUSED);
    }
    return logins
        .ask(
            request.network(),
            List.of(name, password),
            deadlineNs -> lookup.check(name, password, deadlineNs))
        .thenApply(
            answer ->
                answer.refusal() == null ? accept.apply(answer) : refuse(name, answer.refusal()));
  }

  private Login toLogin(LoginRequest request, Answer answer, Catalog catalog) {
    String name = request.user();
    UserDefinition known = catalog.user(name);
    if (known != null && isAskedFor(known)) {
      return new Login(known, Login.NEVER);
    } else if (!settings.get(LdapSettings.VHOST_QUERY).isEmpty()) {
      return Login.of(name, answer.tags(), new Rights(request, answer));
    } else if (known != null || catalog.user(answer.name()) != null) {
      return refuse(name, "the cluster has a user '%s' of its own".formatted(answer.name()));
    } else if (answer.roles().isEmpty()) {
      return refuse(name, "it is in no group of ldap.roles");
    }
    UserDefinition user = UserDefinition.ofRoles(answer.name(), answer.roles(), catalog);
    return user == null
        ? refuse(name, "the cluster has no user '%s' (ldap.roles)".formatted(answer.roles().get(0)))
        : new Login(user, Login.NEVER, answer.roles(), null);
  }

  private static Login refuse(String name, String reason) {
    LOG.warn("the login of '{}' through the directory was refused: {}", name, reason);
    return Login.REFUSED;
  }

  private final class Rights implements Authority {
    private final Map<String, String> common;
    private final String boundAs;
    private final String password;

    Rights(LoginRequest request, Answer answer) {
      this.boundAs = answer.boundAs();
      this.password = lookup.runsQueriesAsUser() ? request.password() : "";
      this.common = Template.variablesOf(request.user());
      common.put("user_dn", answer.dn());
      LoginRequest.Mqtt mqtt = request.mqtt();
      if (mqtt != null) {
        common.put("client_id", mqtt.clientId());
      }
    }

    @Override
    public CompletableFuture<Boolean> mayEnter(String vhost) {
      return ask(lookup.queries().vhost(), Map.of("vhost", vhost));
    }

    @Override
    public CompletableFuture<Boolean> permits(Question question) {
      Map<String, String> own =
          new HashMap<>(
              Map.of(
                  "vhost",
                  question.vhost(),
                  "resource",
                  question.resource(),
                  "name",
                  question.name(),
                  "permission",
                  question.permission()));
      String key = question.routingKey();
      if (key == null) {
        return ask(lookup.queries().resource(), own);
      }
      own.put("routing_key", key);
      common.forEach((name, value) -> own.put("variable_map." + name, value));
      own.put("variable_map.vhost", question.vhost());
      return ask(lookup.queries().topic(), own);
    }

    private CompletableFuture<Boolean> ask(LdapQuery query, Map<String, String> own) {
      Map<String, String> variables = new TreeMap<>(common);
      variables.putAll(own);
      if (!query.needsDirectory()) {
        return completedFuture(query.isTrue(variables));
      }
      List<String> subject = new ArrayList<>(List.of(password));
      variables.forEach((name, value) -> subject.addAll(List.of(name, value)));
      return rights.ask(
          boundAs,
          subject,
          deadlineNs -> lookup.isTrue(query, variables, boundAs, password, deadlineNs));
    }
  }

  Map<String, Progress> questions() {
    return Map.of(
        "logins through LDAP",
        logins.progress(),
        "questions to LDAP about rights",
        rights.progress());
  }
}
