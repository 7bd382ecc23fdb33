package io.quorate.admin.http;

import static io.quorate.admin.service.Right.ADMINISTRATOR;
import static io.quorate.admin.service.Right.POLICYMAKER;

import com.google.gson.JsonObject;
import com.google.gson.annotations.SerializedName;
import io.quorate.admin.service.Json;
import io.quorate.admin.service.PolicyChanges;
import io.quorate.admin.service.Right;
import io.quorate.admin.service.Services;
import io.quorate.raftqueue.api.PolicyDefinition;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** Policies, or operator policies. */
record PolicyResource(Services services, boolean isOperator) implements Routes.Resource {

  record PolicyView(String vhost, String name, @Json.Inline Rule rule) {}

  record Rule(
      String pattern,
      @SerializedName("apply-to") String applyTo,
      int priority,
      Map<String, Object> definition) {

    static Rule of(PolicyDefinition policy) {
      return new Rule(
          policy.pattern(),
          policy.appliesTo(),
          policy.priority(),
          new TreeMap<>(policy.settings()));
    }
  }

  @Override
  public void addTo(Routes routes) {
    String path = isOperator ? "/operator-policies" : "/policies";
    String name = isOperator ? "operator policies" : "policies";
    Right toChange = isOperator ? ADMINISTRATOR : POLICYMAKER;
    String one = path + "/:vhost/:policy";
    routes.get(path, POLICYMAKER, name).list(PolicyView.class, this::list);
    routes
        .get(path + "/:vhost", POLICYMAKER, name + " of a virtual host")
        .list(PolicyView.class, this::list);
    routes
        .get(one, POLICYMAKER, "one of the " + name)
        .oneLater(PolicyView.class, call -> find(call).thenApply(PolicyResource::describe));
    routes
        .put(one, toChange, "sets one of the " + name)
        .body("pattern string", "definition object", "priority integer?", "apply-to string?")
        .created(this::put);
    routes.delete(one, toChange, "deletes one of the " + name).done(this::delete);
  }

  private List<PolicyView> list(Call call) {
    return services.policies().visibleTo(call.user()).stream()
        .filter(policy -> policy.operator() == isOperator && call.matches("vhost", policy.vhost()))
        .map(PolicyResource::describe)
        .toList();
  }

  private CompletableFuture<PolicyDefinition> find(Call call) {
    return call.find(
        () -> services.policies().find(call.vhost(), call.path("policy"), isOperator),
        "policy_not_found");
  }

  private static PolicyView describe(PolicyDefinition policy) {
    return new PolicyView(policy.vhost(), policy.name(), Rule.of(policy));
  }

  private CompletableFuture<Boolean> put(Call call) {
    PolicyChanges.requireRight(call.user(), call.vhost(), isOperator);
    String name = call.path("policy");
    boolean isNew = services.policies().find(call.vhost(), name, isOperator) == null;
    JsonObject item = call.body().json();
    if (!item.has("definition")) {
      throw HttpError.badRequest("'definition' is missing: expected an object");
    }
    item.addProperty("name", name);
    item.addProperty("vhost", call.vhost());
    if (isOperator) {
      item =
          Json.ofRecord(
              new ParameterResource.ParameterView(
                  call.vhost(), ParameterResource.OPERATOR_POLICY, name, item));
    }
    return services
        .definitions()
        .by(call.user())
        .put(isOperator ? "parameters" : "policies", item)
        .thenApply(done -> isNew);
  }

  private CompletableFuture<?> delete(Call call) {
    PolicyChanges.requireRight(call.user(), call.vhost(), isOperator); // before a 404
    return find(call)
        .thenCompose(
            one ->
                services
                    .policies()
                    .delete(call.user(), one.vhost(), one.name(), isOperator, false));
  }
}
