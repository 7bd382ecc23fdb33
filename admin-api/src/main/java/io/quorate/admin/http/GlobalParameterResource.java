package io.quorate.admin.http;

import static io.quorate.admin.definitions.GlobalParameters.CLUSTER_NAME;

import com.google.gson.JsonElement;
import io.quorate.admin.Json;
import io.quorate.admin.definitions.GlobalParameters;
import io.quorate.admin.http.Endpoint.Schema;
import io.quorate.admin.service.LocalNode;
import io.quorate.admin.service.Operation;
import io.quorate.admin.service.Services;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Global parameters, of which the name of the cluster is one. */
record GlobalParameterResource(Services services, LocalNode node) implements Routes.Resource {

  record GlobalParameterView(String name, JsonElement value) {}

  @Override
  public void addTo(Routes routes) {
    String one = "/global-parameters/:parameter";
    Map<Integer, Schema> replies = Map.of(201, Schema.NONE, 204, Schema.NONE);
    routes
        .get("/global-parameters", Operation.GET_PARAMETER, "global parameters")
        .list(GlobalParameterView.class, this::list);
    routes
        .get(one, Operation.GET_PARAMETER, "a global parameter")
        .oneLater(
            GlobalParameterView.class,
            call ->
                call.find(
                    () -> list(call).stream().findFirst().orElse(null), "parameter_not_found"));
    routes
        .put(one, Operation.CHANGE_GLOBAL_PARAMETER, "sets a global parameter")
        .creates(call -> GlobalParameters.nameOf(call.path("parameter")))
        .body("value string|number|boolean|object|array")
        .reply(replies, call -> put(call, call.path("parameter"), "value"));
    routes
        .put(
            "/cluster-name",
            Operation.CHANGE_GLOBAL_PARAMETER,
            "sets the name that this API shows for the cluster")
        .body("name string")
        .reply(replies, call -> put(call, CLUSTER_NAME, "name"));
    routes
        .delete(one, Operation.CHANGE_GLOBAL_PARAMETER, "deletes a global parameter")
        .done(this::delete);
  }

  private List<GlobalParameterView> list(Call call) {
    Map<String, Object> all = new GlobalParameters(call.catalog()).all();
    all.putIfAbsent(CLUSTER_NAME, node.clusterName());
    return all.entrySet().stream()
        .filter(one -> call.matches("parameter", one.getKey()))
        .map(one -> new GlobalParameterView(one.getKey(), Json.of(one.getValue())))
        .toList();
  }

  private CompletableFuture<Reply> put(Call call, String name, String field) {
    GlobalParameters globals = new GlobalParameters(call.catalog());
    CatalogChange change =
        new CatalogChange.PutParameter(globals.check(name, call.body().table().get(field), 0));
    Reply reply = list(call).isEmpty() ? Reply.CREATED : Reply.NO_CONTENT;
    if (name.equals(CLUSTER_NAME)) {
      call.warn("metrics, clients and federation keep the name of the setting cluster.name");
    }
    return call.services().changes().by(call.user()).make(change, false).thenApply(done -> reply);
  }

  private CompletableFuture<?> delete(Call call) {
    return services
        .changes()
        .by(call.user())
        .make(GlobalParameters.deletion(call.path("parameter")), false);
  }
}
