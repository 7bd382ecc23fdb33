package io.quorate.admin.http;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.gson.JsonObject;
import io.quorate.admin.Json;
import io.quorate.admin.http.Endpoint.Action;
import io.quorate.admin.http.Endpoint.Schema;
import io.quorate.admin.service.BulkyCalls;
import io.quorate.admin.service.LocalNode;
import io.quorate.admin.service.MigrationControl;
import io.quorate.admin.service.Operation;
import io.quorate.admin.service.Services;
import io.quorate.raftqueue.api.catalog.DefinitionName;
import io.quorate.raftqueue.api.login.SignOn;
import io.quorate.raftqueue.tls.ServerTls;
import io.vertx.core.http.HttpMethod;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The endpoints of all resources. docs/openapi.json is made from them. Of two paths that match a
 * request, the one that was added first counts.
 */
final class Routes {

  /** Some endpoints, and what they do. */
  interface Resource {
    void addTo(Routes routes);
  }

  private final List<Endpoint> endpoints = new ArrayList<>();

  private Routes() {}

  /**
   * @param signOn null without single sign-on
   * @param tls null without encryption
   */
  static List<Endpoint> of(
      Services services,
      LocalNode node,
      History history,
      BulkyCalls lists,
      Sessions sessions,
      @Nullable SignOn signOn,
      @Nullable ServerTls tls) {
    Routes routes = new Routes();
    ClusterSessions shared = new ClusterSessions(services, sessions);
    List<Resource> resources =
        List.of(
            new OverviewResource(services, node, history),
            new NodeResource(services),
            new FeatureResource(),
            new HealthResource(services, node, tls),
            new ParameterResource(services),
            new GlobalParameterResource(services, node),
            new BridgeResource(services),
            new QueueResource(services, history, lists),
            new RepairResource(services),
            new QueueChangeResource(services),
            new TenantResource(services),
            new TrashResource(services),
            new RemovalPlanResource(services),
            new DiagnosisResource(services),
            new SettingResource(services),
            new StreamResource(services),
            new ExchangeResource(),
            new BindingResource(),
            new ClientResource(services),
            new VhostResource(services),
            new UserResource(services),
            new PermissionResource(services),
            new DefinitionsResource(services),
            new MigrationResource(new MigrationControl(services)),
            new PolicyResource(services, false),
            new PolicyResource(services, true),
            shared,
            new SignOnResource(shared, signOn),
            new MaintenanceResource(services),
            new PreviewResource(),
            new MessageResource(services));
    resources.forEach(resource -> resource.addTo(routes));
    return List.copyOf(routes.endpoints);
  }

  Route get(String path, Operation operation, String summary) {
    return new Route(HttpMethod.GET, path, operation, summary);
  }

  Route put(String path, Operation operation, String summary) {
    return new Route(HttpMethod.PUT, path, operation, summary);
  }

  Route post(String path, Operation operation, String summary) {
    return new Route(HttpMethod.POST, path, operation, summary);
  }

  Route delete(String path, Operation operation, String summary) {
    return new Route(HttpMethod.DELETE, path, operation, summary);
  }

  /** An {@link Endpoint} in the making. The method that says what it replies adds it. */
  final class Route {

    private final HttpMethod method;
    private final String path;
    private final Operation operation;
    private final String summary;
    private final List<String> query = new ArrayList<>();
    private final List<String> body = new ArrayList<>();
    private @Nullable String schemaName;
    private List<String> shown = List.of();
    private @Nullable Function<Call, DefinitionName> newName;

    private Route(HttpMethod method, String path, Operation operation, String summary) {
      this.method = method;
      this.path = path;
      this.operation = operation;
      this.summary = summary;
    }

    Route query(String... parameters) {
      query.addAll(List.of(parameters));
      return this;
    }

    Route body(String... fields) {
      body.addAll(List.of(fields));
      return this;
    }

    /**
     * Honours {@link Endpoint#IF_NONE_MATCH}. The action must make its change through {@link
     * Call#services}, which carry that condition.
     *
     * @param name of what a call creates
     */
    Route creates(Function<Call, DefinitionName> name) {
      newName = name;
      return this;
    }

    /**
     * Keeps the schema under which a message was published before the route replied with it.
     *
     * @param fields the only ones that the reply has, in their order; none for all
     */
    Route publishedAs(String name, String... fields) {
      schemaName = name;
      shown = List.of(fields);
      return this;
    }

    /** Replies with an object. Its type is a protobuf message or a record, and is its schema. */
    <T> void one(Class<T> type, Function<Call, T> action) {
      oneLater(type, call -> completedFuture(action.apply(call)));
    }

    <T> void oneLater(Class<T> type, Function<Call, CompletableFuture<T>> action) {
      object(
          schemaName == null ? Schema.of(type) : new Schema(schemaName, false, type, shown),
          call ->
              action
                  .apply(call)
                  .thenApply(call.gathering()::mark)
                  .thenApply(Json::fieldsOf)
                  .thenApply(this::showing));
    }

    private Reply showing(JsonObject result) {
      return Reply.ok(shown.isEmpty() ? result : Json.select(result, shown.toArray(String[]::new)));
    }

    /** The caller of a GET can choose the fields of the object. */
    void object(Schema schema, Action action) {
      if (method.equals(HttpMethod.GET)) {
        query.add(Listing.COLUMNS);
      }
      replyWithFields(schema, call -> action.run(call).thenApply(done -> done.reducedTo(call)));
    }

    /** Replies with a list, which the caller can filter, sort and get in pages. */
    <T> void list(Class<T> type, Function<Call, List<T>> action) {
      listLater(type, call -> completedFuture(action.apply(call)));
    }

    <T> void listLater(Class<T> type, Function<Call, CompletableFuture<List<T>>> action) {
      listing(type, call -> action.apply(call).thenCompose(items -> Listing.of(call, items)));
    }

    /** For an action that makes its own {@link Listing}. */
    void listing(Class<?> type, Action action) {
      query.addAll(Listing.PARAMETERS);
      replyWithFields(Schema.of(type).list(), action);
    }

    private void replyWithFields(Schema schema, Action action) {
      reply(
          Map.of(200, schema),
          call -> {
            Listing.checkFields(call, schema);
            return action.run(call);
          });
    }

    /** Replies with 204. */
    void done(Function<Call, CompletableFuture<?>> action) {
      reply(
          Map.of(204, Schema.NONE), call -> action.apply(call).thenApply(done -> Reply.NO_CONTENT));
    }

    /** Replies with 201 if the action completes with true, else with 204. */
    void created(Function<Call, CompletableFuture<Boolean>> action) {
      reply(
          Map.of(201, Schema.NONE, 204, Schema.NONE),
          call -> action.apply(call).thenApply(isNew -> isNew ? Reply.CREATED : Reply.NO_CONTENT));
    }

    void reply(Map<Integer, Schema> replies, Action action) {
      Function<Call, DefinitionName> name = newName;
      Action run =
          name == null
              ? action
              : call ->
                  action.run(call.condition() == null ? call : call.creating(name.apply(call)));
      endpoints.add(
          new Endpoint(method, path, operation, summary, query, body, name != null, replies, run));
    }
  }
}
