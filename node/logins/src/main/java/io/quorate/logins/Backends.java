package io.quorate.logins;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.login.Login;
import io.quorate.raftqueue.api.login.LoginBackends;
import io.quorate.raftqueue.api.login.LoginRequest;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.raftqueue.thread.Progress;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Chooses the backends that check a login. Thread-safe. */
public final class Backends implements LoginBackends {

  private static final String INTERNAL = "internal";
  private static final String LDAP = "ldap";
  private static final String HTTP = "http";
  private static final String TOKENS = "oauth2";

  private final List<String> forClients;
  private final List<String> forAdmins;
  private final @Nullable Tokens tokens;
  private final @Nullable Directory directory;
  private final @Nullable HttpBackend http;

  private Backends(SettingValues settings) throws IOException {
    this.forClients = settings.get(BackendSettings.BACKENDS);
    List<String> own = settings.get(BackendSettings.ADMIN_BACKENDS);
    this.forAdmins = own.isEmpty() ? forClients : own;
    String all = String.join(",", forClients) + "," + String.join(",", own) + ",";
    this.tokens = Tokens.of(settings);
    this.directory = Directory.of(settings);
    this.http = all.contains(HTTP) ? new HttpBackend(settings, all.contains(HTTP + ",")) : null;
    if (all.contains(TOKENS) && tokens == null) {
      throw new IOException("the backend oauth2 needs oauth.issuer: expected the issuer of tokens");
    } else if (all.contains(LDAP) && directory == null) {
      throw new IOException("the backend ldap needs ldap.servers: expected the URL of a server");
    } else if (http == null && !settings.get(BackendSettings.USER_URL).isEmpty()) {
      throw new IOException("auth-http.user-url is set: expected http among auth.backends");
    }
  }

  /**
   * Connects to nothing yet.
   *
   * @throws IOException if a setting cannot be used; the message names it
   */
  public static LoginBackends of(SettingValues settings) throws IOException {
    return new Backends(settings);
  }

  @Override
  public CompletableFuture<Login> login(
      LoginRequest request, Catalog catalog, Supplier<CompletableFuture<Login>> ownCheck) {
    Attempt attempt = new Attempt(request, catalog, ownCheck);
    List<String> steps = request.isOfAdminApi() ? forAdmins : forClients;
    return steps.isEmpty()
        ? attempt.askOne()
        : attempt.askInOrder(steps, completedFuture(Login.REFUSED));
  }

  @Override
  public Progress tokenChecks() {
    return tokens == null ? NONE.tokenChecks() : tokens.checks();
  }

  @Override
  public Map<String, Progress> questions() {
    Map<String, Progress> all = new TreeMap<>();
    all.putAll(tokens == null ? Map.of() : tokens.questions());
    all.putAll(directory == null ? Map.of() : directory.questions());
    all.putAll(http == null ? Map.of() : http.questions());
    return all;
  }

  private final class Attempt {
    private final LoginRequest request;
    private final Catalog catalog;
    private final Supplier<CompletableFuture<Login>> ownCheck;

    Attempt(LoginRequest request, Catalog catalog, Supplier<CompletableFuture<Login>> ownCheck) {
      this.request = request;
      this.catalog = catalog;
      this.ownCheck = ownCheck;
    }

    /** Without a list, the form of the password and the name choose the backend. */
    CompletableFuture<Login> askOne() {
      if (tokens != null && Login.isToken(request.password())) {
        return ask(TOKENS);
      }
      return ask(
          directory != null && directory.isAskedFor(catalog.user(request.user()))
              ? LDAP
              : INTERNAL);
    }

    /**
     * As in RabbitMQ, the next backend is also asked if one is down.
     *
     * @param otherwise the result if all refuse: a failure if an earlier one might have accepted
     */
    CompletableFuture<Login> askInOrder(List<String> steps, CompletableFuture<Login> otherwise) {
      if (steps.isEmpty()) {
        return otherwise;
      }
      CompletableFuture<Login> first = askStep(steps.get(0).split("\\+", 2));
      return first
          .handle(
              (login, failure) ->
                  failure == null && login.user() != null
                      ? first
                      : askInOrder(
                          steps.subList(1, steps.size()), failure == null ? otherwise : first))
          .thenCompose(result -> result);
    }

    private CompletableFuture<Login> askStep(String[] names) {
      if (names[0].equals(INTERNAL) && catalog.user(request.user()) == null) {
        return completedFuture(
            Login.REFUSED); // the users of later backends must not cost a slow hash each
      } else if (names.length == 1) {
        return ask(names[0]);
      }
      CompletableFuture<Login> checked =
          names[0].equals(LDAP) && !isClosed(LDAP)
              ? Objects.requireNonNull(directory).identify(request)
              : ask(names[0]);
      return checked.thenCompose(
          login -> {
            UserDefinition user = login.user();
            return user == null ? completedFuture(login) : authorize(names[1], user.tags());
          });
    }

    /** Whether oauth.required or ldap.required refuses the passwords of a backend. */
    private boolean isClosed(String backend) {
      return (!backend.equals(TOKENS) && tokens != null && tokens.isRequired())
          || (backend.equals(INTERNAL) && directory != null && directory.isRequired());
    }

    private CompletableFuture<Login> ask(String backend) {
      if (isClosed(backend) || (backend.equals(TOKENS) && !Login.isToken(request.password()))) {
        return completedFuture(Login.REFUSED);
      }
      return switch (backend) {
        case TOKENS -> Objects.requireNonNull(tokens).login(request, catalog);
        case LDAP -> Objects.requireNonNull(directory).login(request, catalog);
        case HTTP -> Objects.requireNonNull(http).login(request, null);
        default -> ownCheck.get();
      };
    }

    /**
     * The second backend of a pair gives the rights, and the user keeps the tags from the first.
     */
    private CompletableFuture<Login> authorize(String backend, Set<String> tags) {
      CompletableFuture<Login> second =
          switch (backend) {
            case HTTP -> Objects.requireNonNull(http).login(request, tags);
            case LDAP -> ask(LDAP);
            default ->
                completedFuture(
                    directory != null && directory.isRole(request.user())
                        ? Login.REFUSED
                        : new Login(catalog.user(request.user()), Login.NEVER));
          };
      return second.thenApply(
          login -> {
            UserDefinition user = login.user();
            if (user == null) {
              return login;
            }
            Set<String> all =
                Stream.concat(tags.stream(), user.tags().stream())
                    .collect(Collectors.toUnmodifiableSet());
            return new Login(
                user.withTags(all), login.expiresMs(), login.roles(), login.authority());
          });
    }
  }
}
