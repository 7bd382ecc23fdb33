package io.quorate.admin.grpc;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.admin.definitions.CatalogChanges;
import io.quorate.admin.definitions.UserItem;
import io.quorate.admin.grpc.Replies.Call;
import io.quorate.admin.service.Accounts;
import io.quorate.admin.service.Gathering;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.trash.RemovalPlans;
import io.quorate.admin.service.trash.Undo;
import io.quorate.admin.v1.AccessServiceGrpc;
import io.quorate.admin.v1.DeletePermissionsRequest;
import io.quorate.admin.v1.DeleteUserRequest;
import io.quorate.admin.v1.DeleteUserResponse;
import io.quorate.admin.v1.DeleteVhostRequest;
import io.quorate.admin.v1.DeleteVhostResponse;
import io.quorate.admin.v1.ListUsersResponse;
import io.quorate.admin.v1.ListVhostsResponse;
import io.quorate.admin.v1.PutUserRequest;
import io.quorate.admin.v1.PutUserResponse;
import io.quorate.admin.v1.PutVhostRequest;
import io.quorate.admin.v1.PutVhostResponse;
import io.quorate.admin.v1.SetPermissionsRequest;
import io.quorate.admin.v1.TopicPermissions;
import io.quorate.admin.v1.User;
import io.quorate.admin.v1.Vhost;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.DefinitionName;
import io.quorate.raftqueue.api.catalog.RetryCounts;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.rights.PasswordHash;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.pattern.NamePattern;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/** Lists and changes users, permissions and virtual hosts. */
final class AccessServiceImpl implements Methods.Service {

  private final Services services;
  private final Broker broker;
  private final CatalogChanges changes;

  AccessServiceImpl(Services services) {
    this.services = services;
    this.broker = services.broker();
    this.changes = services.changes();
  }

  @Override
  public Methods bind(Replies replies) {
    return new Methods(AccessServiceGrpc.getServiceDescriptor(), replies)
        .add(
            AccessServiceGrpc.getListUsersMethod(),
            (request, call) -> broker.refreshCatalog().thenApply(refreshed -> users()))
        .add(AccessServiceGrpc.getPutUserMethod(), this::putUser)
        .add(AccessServiceGrpc.getDeleteUserMethod(), this::deleteUser)
        .addEmpty(AccessServiceGrpc.getSetPermissionsMethod(), this::setPermissions)
        .addEmpty(AccessServiceGrpc.getDeletePermissionsMethod(), this::deletePermissions)
        .add(
            AccessServiceGrpc.getListVhostsMethod(),
            (request, call) -> completedFuture(vhosts(call)))
        .add(AccessServiceGrpc.getPutVhostMethod(), this::putVhost)
        .add(AccessServiceGrpc.getDeleteVhostMethod(), this::deleteVhost);
  }

  // ---- users

  private ListUsersResponse users() {
    ListUsersResponse.Builder response = ListUsersResponse.newBuilder();
    broker.catalog().users().forEach(user -> response.addUsers(toMessage(user)));
    return response.build();
  }

  private CompletableFuture<PutUserResponse> putUser(PutUserRequest request, Call call) {
    PasswordHash password = password(request); // slow, so not on a thread of the broker
    List<String> warnings = new CopyOnWriteArrayList<>();
    return (request.getCreate()
            ? createUser(request, password, changes.by(call.user()).warning(warnings::add))
            : changes
                .by(call.user(), request.getForce())
                .warning(warnings::add)
                .changeUser(
                    request.getName(), user -> changed(user, request, password), request.getPlan()))
        .thenApply(
            done ->
                PutUserResponse.newBuilder()
                    .setRandomPassword(request.getRandomPassword())
                    .addAllWarnings(warnings)
                    .build());
  }

  /** The client repeats the call at another node if the first one answers too late. */
  private CompletableFuture<?> createUser(
      PutUserRequest request, @Nullable PasswordHash password, CatalogChanges ofCaller) {
    UserDefinition user = changed(UserItem.newUser(request.getName()), request, password);
    return isCreated(user, request)
        ? CompletableFuture.completedFuture(null)
        : ofCaller
            .creating(DefinitionName.ofUser(user.name()))
            .make(new CatalogChange.PutUser(user), request.getPlan());
  }

  /** By an earlier attempt, whose hash has another salt. */
  private boolean isCreated(UserDefinition user, PutUserRequest request) {
    UserDefinition known = broker.catalog().user(user.name());
    PasswordHash hash = known == null ? null : known.password();
    String given =
        request.hasRandomPassword() ? request.getRandomPassword() : request.getChosenPassword();
    return known != null
        && hash != null
        && known.equals(user.withPassword(hash).withId(known.id()).withRevision(known.revision()))
        && hash.matches(given);
  }

  private static UserDefinition changed(
      UserDefinition user, PutUserRequest request, @Nullable PasswordHash password) {
    UserDefinition changed =
        user.withLimits(
            Accounts.changeLimits(
                user.limits(), knownLimits(request.getLimitsMap(), UserDefinition.LIMITS)));
    if (request.hasTags()) {
      changed = changed.withTags(Set.copyOf(request.getTags().getValuesList()));
    }
    return password == null ? changed : changed.withPassword(password);
  }

  private static @Nullable PasswordHash password(PutUserRequest request) {
    return switch (request.getPasswordCase()) {
      case CHOSEN_PASSWORD -> PasswordHash.ofChosen(notEmpty(request.getChosenPassword()));
      case RANDOM_PASSWORD -> PasswordHash.ofRandom(notEmpty(request.getRandomPassword()));
      case PASSWORD_HASH -> imported(request.getPasswordHash());
      case PASSWORD_NOT_SET -> null;
    };
  }

  private static String notEmpty(String password) {
    if (password.isEmpty()) {
      throw Replies.invalid("the password is empty; expected one with at least a character");
    }
    return password;
  }

  private static PasswordHash imported(PutUserRequest.Hash hash) {
    try {
      return PasswordHash.ofRabbitMq(hash.getAlgorithm(), hash.getValue());
    } catch (IllegalArgumentException e) {
      throw Replies.invalid(String.valueOf(e.getMessage()));
    }
  }

  private CompletableFuture<DeleteUserResponse> deleteUser(DeleteUserRequest request, Call call) {
    return broker.refreshCatalog().thenCompose(done -> deleteUser(request, call.user()));
  }

  private CompletableFuture<DeleteUserResponse> deleteUser(
      DeleteUserRequest request, UserDefinition caller) {
    UserDefinition user = broker.catalog().user(request.getName());
    DeleteUserResponse response =
        DeleteUserResponse.newBuilder()
            .setMissing(user == null)
            .addAllVhosts(user == null ? Set.of() : new TreeSet<>(user.permissions().keySet()))
            .build();
    return services
        .accounts()
        .deleteUser(caller, request.getName(), request.getPlan(), request.getForce())
        .thenApply(done -> response);
  }

  // ---- permissions

  private CompletableFuture<?> setPermissions(SetPermissionsRequest request, Call call) {
    return changes
        .by(call.user())
        .changeUser(request.getUser(), user -> granted(user, request), request.getPlan());
  }

  private UserDefinition granted(UserDefinition user, SetPermissionsRequest request) {
    if (broker.catalog().vhost(request.getVhost()) == null) {
      throw Replies.notFound("virtual host '" + request.getVhost() + "' does not exist");
    }
    NamePattern nothing = NamePattern.of("");
    Permissions old =
        user.permissions()
            .getOrDefault(request.getVhost(), new Permissions(nothing, nothing, nothing, Map.of()));
    Map<String, Permissions.TopicPermissions> topics =
        new HashMap<>(user.topics(request.getVhost()));
    for (TopicPermissions topic : request.getTopicsList()) {
      topics.put(
          topic.getExchange(), new Permissions.TopicPermissions(topic.getWrite(), topic.getRead()));
    }
    boolean hasPatterns = request.hasConfigure() || request.hasWrite() || request.hasRead();
    if (!hasPatterns && request.getTopicsCount() > 0) {
      return user.withTopics(request.getVhost(), topics); // they give no access to the virtual host
    }
    return user.withPermissions(
        request.getVhost(),
        new Permissions(
            request.hasConfigure() ? NamePattern.of(request.getConfigure()) : old.configure(),
            request.hasWrite() ? NamePattern.of(request.getWrite()) : old.write(),
            request.hasRead() ? NamePattern.of(request.getRead()) : old.read(),
            Map.copyOf(topics)));
  }

  private CompletableFuture<?> deletePermissions(DeletePermissionsRequest request, Call call) {
    return changes
        .by(call.user())
        .changeUser(request.getUser(), user -> revoked(user, request), request.getPlan());
  }

  private UserDefinition revoked(UserDefinition user, DeletePermissionsRequest request) {
    return request.getOnlyTopics()
        ? user.withTopics(request.getVhost(), Map.of())
        : user.withPermissions(request.getVhost(), null);
  }

  private static User toMessage(UserDefinition user) {
    User.Builder message =
        User.newBuilder()
            .setName(user.name())
            .addAllTags(new TreeSet<>(user.tags()))
            .putAllLimits(new TreeMap<>(user.limits()));
    for (String vhost : user.vhosts()) {
      Permissions permissions = user.permissions().get(vhost);
      var granted =
          permissions == null
              ? message.addDormantPermissionsBuilder()
              : message
                  .addPermissionsBuilder()
                  .setConfigure(permissions.configure().toString())
                  .setWrite(permissions.write().toString())
                  .setRead(permissions.read().toString());
      granted.setVhost(vhost);
      new TreeMap<>(user.topics(vhost))
          .forEach(
              (exchange, topic) ->
                  granted
                      .addTopicsBuilder()
                      .setExchange(exchange)
                      .setWrite(topic.write())
                      .setRead(topic.read()));
    }
    return message.build();
  }

  // ---- virtual hosts

  private ListVhostsResponse vhosts(Call call) {
    ListVhostsResponse.Builder response = ListVhostsResponse.newBuilder();
    services
        .accounts()
        .vhostsVisibleTo(call.user())
        .forEach(one -> response.addVhosts(toMessage(one)));
    return response.build();
  }

  private Vhost toMessage(VhostDefinition vhost) {
    Vhost.Builder message = Vhost.newBuilder();
    if (vhost.limits().containsKey(VhostDefinition.MAX_BYTES)) {
      Optional.ofNullable(services.quotaUse().of(vhost.name())).ifPresent(message::setUsedBytes);
    }
    return message
        .setName(vhost.name())
        .putAllLimits(new TreeMap<>(vhost.limits()))
        .setDescription(vhost.description())
        .addAllTags(vhost.tags())
        .setProtectedFromDeletion(vhost.isProtected())
        .setRetryCounts(vhost.retryCounts().label())
        .setDefaultQueueType(Objects.requireNonNullElse(broker.defaultQueueType(vhost), ""))
        .build();
  }

  private CompletableFuture<PutVhostResponse> putVhost(PutVhostRequest request, Call call) {
    return broker.refreshCatalog().thenCompose(refreshed -> putVhost(request, call.user()));
  }

  private CompletableFuture<PutVhostResponse> putVhost(
      PutVhostRequest request, UserDefinition caller) {
    String type = request.getDefaultQueueType();
    if (request.hasDefaultQueueType() && !type.equals("classic") && !type.equals("quorum")) {
      throw Replies.invalid(
          "invalid default_queue_type: expected classic or quorum, got '" + type + "'");
    }
    VhostDefinition before = broker.catalog().vhost(request.getName());
    String warning =
        before == null
            ? null
            : before
                .retryCounts()
                .warningBefore(changed(before, request).retryCounts(), before.name());
    // The client repeats a call whose reply is late, so a virtual host that is as asked is no
    // error.
    boolean mustBeNew =
        request.getCreate() && (before == null || !before.equals(changed(before, request)));
    return (mustBeNew ? services.creating(DefinitionName.ofVhost(request.getName())) : services)
        .accounts()
        .putVhost(caller, request.getName(), request.getPlan(), old -> changed(old, request))
        .thenApply(
            done ->
                PutVhostResponse.newBuilder()
                    .setWarning(Objects.requireNonNullElse(warning, ""))
                    .build());
  }

  /** The catalog checks only the limits that are set, and never sees one that is removed. */
  private static Map<String, Long> knownLimits(Map<String, Long> changed, List<String> known) {
    changed.forEach(
        (name, value) -> {
          if (value < 0 && !known.contains(name)) {
            throw Replies.invalid("unknown limit '%s': expected one of %s".formatted(name, known));
          }
        });
    return changed;
  }

  private static VhostDefinition changed(VhostDefinition old, PutVhostRequest request) {
    return new VhostDefinition(
        old.name(),
        Accounts.changeLimits(
            old.limits(), knownLimits(request.getLimitsMap(), VhostDefinition.LIMITS)),
        request.hasDescription() ? request.getDescription() : old.description(),
        request.hasTags() ? List.copyOf(request.getTags().getValuesList()) : old.tags(),
        request.hasDefaultQueueType() ? request.getDefaultQueueType() : old.defaultQueueType(),
        old.revision(),
        request.hasProtectedFromDeletion() ? request.getProtectedFromDeletion() : old.isProtected(),
        old.id(),
        old.isTracing(),
        request.hasRetryCounts() ? retryCounts(request.getRetryCounts()) : old.retryCounts());
  }

  private static RetryCounts retryCounts(String label) {
    RetryCounts rule = RetryCounts.find(label);
    if (rule == null) {
      throw Replies.invalid(
          "invalid retry_counts: expected " + RetryCounts.EXPECTED + ", got '" + label + "'");
    }
    return rule;
  }

  private CompletableFuture<DeleteVhostResponse> deleteVhost(
      DeleteVhostRequest request, Call call) {
    return broker
        .refreshCatalog()
        .thenCompose(refreshed -> describe(request, call))
        .thenCompose(described -> delete(request, described, call));
  }

  private CompletableFuture<DeleteVhostResponse> delete(
      DeleteVhostRequest request, DeleteVhostResponse described, Call call) {
    VhostDefinition vhost = broker.catalog().vhost(request.getName());
    return services
        .accounts()
        .deleteVhost(call.user(), request.getName(), request.getPlan(), request.getForever())
        .thenCompose(
            done ->
                vhost == null || request.getPlan()
                    ? CompletableFuture.completedFuture(described)
                    : Undo.findOfVhost(broker.trash(), vhost, request.getForever(), call.statsMs())
                        .thenApply(undo -> withUndo(described.toBuilder(), undo)));
  }

  private static DeleteVhostResponse withUndo(
      DeleteVhostResponse.Builder response, Undo.VhostUndo undo) {
    return response
        .setUndoEntry(undo.entry())
        .setTrashEntries(undo.entries().size())
        .setUndoObstacle(undo.obstacle())
        .build();
  }

  private CompletableFuture<DeleteVhostResponse> describe(DeleteVhostRequest request, Call call) {
    RemovalPlans plans = new RemovalPlans(services, new Gathering(call.statsMs()));
    return request.getPlan()
        ? plans.ofVhost(request.getName())
        : CompletableFuture.completedFuture(plans.describeVhost(request.getName()));
  }
}
