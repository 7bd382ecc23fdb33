package io.quorate.admin.http;

import io.quorate.admin.definitions.JsonItem;
import io.quorate.admin.definitions.UserItem;
import io.quorate.admin.http.VhostResource.LimitsView;
import io.quorate.admin.service.Accounts;
import io.quorate.admin.service.Operation;
import io.quorate.admin.service.Services;
import io.quorate.raftqueue.api.catalog.DefinitionName;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.rights.PasswordHash;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** Users and their limits. */
record UserResource(Services services) implements Routes.Resource {

  record UserView(
      String name,
      String passwordHash,
      String hashingAlgorithm,
      Set<String> tags,
      Map<String, Long> limits) {}

  /**
   * @param isInternalUser false for the user of a token
   */
  record CurrentUserView(String name, Set<String> tags, boolean isInternalUser) {}

  record PasswordHashView(String ok) {}

  /** Lets a change take the last administrator away. */
  private static final String FORCE = "force";

  @Override
  public void addTo(Routes routes) {
    routes
        .get("/whoami", Operation.GET_CURRENT_USER, "the user who asks")
        .one(
            CurrentUserView.class,
            call ->
                new CurrentUserView(
                    call.user().name(),
                    new TreeSet<>(call.user().tags()),
                    call.catalog().user(call.user().name()) != null));
    routes
        .get(
            "/auth/hash_password/:password",
            Operation.HASH_PASSWORD,
            "a hash for a file of definitions")
        .one(
            PasswordHashView.class,
            call -> new PasswordHashView(base64(PasswordHash.ofRandom(call.path("password")))));
    routes
        .get("/users", Operation.LIST_USERS, "users")
        .list(UserView.class, call -> list(user -> true));
    routes
        .get("/users/without-permissions", Operation.LIST_USERS, "users without a virtual host")
        .list(UserView.class, call -> list(user -> user.permissions().isEmpty()));
    routes
        .post("/users/bulk-delete", Operation.DELETE_USER, "deletes users")
        .query(FORCE + " boolean")
        .body("users array")
        .done(this::deleteAll);
    String one = "/users/:user";
    String[] fields = {
      "password string?", "password_hash string?", "hashing_algorithm string?", "tags string?"
    };
    routes
        .get(one, Operation.LIST_USERS, "a user")
        .oneLater(UserView.class, call -> find(call).thenApply(UserResource::describe));
    routes
        .put(one, Operation.PUT_USER, "creates or changes a user")
        .creates(UserResource::nameIn)
        .query(FORCE + " boolean")
        .body(fields)
        .body("limits object?", "administrator boolean?")
        .created(this::put);
    routes
        .delete(one, Operation.DELETE_USER, "deletes a user")
        .query(FORCE + " boolean")
        .done(this::delete);
    routes
        .post("/quorate/v1" + one, Operation.PUT_USER, "creates a user, and fails if it exists")
        .body(fields)
        .done(this::create);
    routes
        .put(
            "/quorate/v1" + one,
            Operation.PUT_USER,
            "changes only the given fields of an existing user")
        .query(FORCE + " boolean")
        .body(fields)
        .done(this::change);
    routes
        .get("/user-limits", Operation.LIST_USERS, "limits of users")
        .list(LimitsView.class, this::limits);
    routes
        .get("/user-limits/:user", Operation.LIST_USERS, "limits of a user")
        .listLater(LimitsView.class, call -> find(call).thenApply(user -> limits(call)));
    String limit = "/user-limits/:user/:limit";
    routes
        .put(limit, Operation.PUT_USER, "sets a limit")
        .body("value integer")
        .done(this::putLimit);
    routes.delete(limit, Operation.PUT_USER, "removes a limit").done(call -> setLimit(call, -1));
  }

  private List<UserView> list(Predicate<UserDefinition> isChosen) {
    return services.catalog().users().stream()
        .filter(isChosen)
        .map(UserResource::describe)
        .toList();
  }

  static CompletableFuture<UserDefinition> find(Call call) {
    return call.find(() -> call.catalog().user(call.path("user")), "user_not_found");
  }

  /** The hash is empty if RabbitMQ could not check passwords with it. */
  private static UserView describe(UserDefinition user) {
    PasswordHash password = user.password();
    String hash = "";
    String algorithm = "rabbit_password_hashing_sha256";
    if (password != null && password.isOfRabbitMq()) {
      hash = base64(password);
      algorithm = password.rabbitMqAlgorithm();
    }
    return new UserView(
        user.name(), hash, algorithm, new TreeSet<>(user.tags()), new TreeMap<>(user.limits()));
  }

  private static String base64(PasswordHash password) {
    return Base64.getEncoder()
        .encodeToString(password.salt().concat(password.hash()).toByteArray());
  }

  private static DefinitionName nameIn(Call call) {
    return DefinitionName.ofUser(call.path("user"));
  }

  private CompletableFuture<Boolean> put(Call call) {
    UserItem given = read(call);
    JsonItem body = given.item();
    UserDefinition known = call.catalog().user(call.path("user"));
    if (known != null
        && call.condition() == null
        && !known.tags().isEmpty()
        && !body.has("tags")
        && !body.has("administrator")) {
      throw HttpError.badRequest(
          "'tags' is missing: expected the tags of the user, or \"\" to remove them");
    }
    return call.services()
        .accounts()
        .putUser(call.user(), call.path("user"), call.flag(FORCE), call::warn, given::applyTo)
        .thenApply(done -> known == null);
  }

  private static UserItem read(Call call) {
    JsonItem body = call.body();
    if (body.has("password") && body.has("password_hash")) {
      throw HttpError.badRequest("expected password or password_hash, got both");
    } else if (!body.has("password") && !body.has("password_hash")) {
      // Such a request is valid and leaves the user without a password, so a slip would not show.
      call.input().refuseUnknownFields(body, "'password' or 'password_hash'");
    }
    call.input().checkFields(body.item("limits"), UserDefinition.LIMITS);
    return new UserItem(body, "", call::warn);
  }

  /** A taken name gets the words of RabbitMQ, because rabbitmqctl prints them. */
  private CompletableFuture<?> create(Call call) {
    String name = call.path("user");
    return services
        .creating(nameIn(call))
        .accounts()
        .putUser(call.user(), name, /* isForced= */ false, call::warn, read(call)::applyTo)
        .exceptionallyCompose(
            failure ->
                CompletableFuture.failedFuture(
                    RefusedException.is(failure, RefusedException.Reason.EXISTS)
                        ? HttpError.badRequest("User \"%s\" already exists".formatted(name))
                        : failure));
  }

  private CompletableFuture<?> change(Call call) {
    UserItem given = read(call);
    boolean hasPassword = given.item().has("password") || given.item().has("password_hash");
    return services
        .changes()
        .by(call.user(), call.flag(FORCE))
        .warning(call::warn)
        .changeUser(
            call.path("user"),
            old ->
                hasPassword ? given.applyTo(old) : given.applyTo(old).withPassword(old.password()),
            false);
  }

  private CompletableFuture<?> delete(Call call) {
    return find(call)
        .thenCompose(
            user ->
                services.accounts().deleteUser(call.user(), user.name(), false, call.flag(FORCE)));
  }

  private CompletableFuture<?> deleteAll(Call call) {
    return services
        .accounts()
        .deleteUsers(call.user(), call.body().texts("users"), call.flag(FORCE));
  }

  private List<LimitsView> limits(Call call) {
    return call.catalog().users().stream()
        .filter(user -> !user.limits().isEmpty() && call.matches("user", user.name()))
        .map(user -> new LimitsView(null, user.name(), new TreeMap<>(user.limits())))
        .toList();
  }

  private CompletableFuture<?> putLimit(Call call) {
    if (call.catalog().user(call.path("user")) == null) { // RabbitMQ's status
      throw HttpError.badRequest("user '%s' does not exist".formatted(call.path("user")));
    }
    return setLimit(call, call.body().require("value").longInteger("value", -1));
  }

  private CompletableFuture<?> setLimit(Call call, long value) {
    call.input().checkName("limit", call.path("limit"), UserDefinition.LIMITS);
    Map<String, Long> changed = Map.of(call.path("limit"), value);
    return services
        .changes()
        .by(call.user())
        .changeUser(
            call.path("user"),
            user -> user.withLimits(Accounts.changeLimits(user.limits(), changed)),
            false);
  }
}
