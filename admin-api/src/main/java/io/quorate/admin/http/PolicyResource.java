package io.quorate.admin.http;

import com.google.gson.annotations.SerializedName;
import io.quorate.admin.Json;
import io.quorate.admin.definitions.JsonItem;
import io.quorate.admin.definitions.PolicyItem;
import io.quorate.admin.service.Operation;
import io.quorate.admin.service.PolicyChanges;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.impact.PolicyImpact;
import io.quorate.admin.v1.ChangeImpact;
import io.quorate.raftqueue.api.catalog.DefinitionName;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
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
    Operation set = isOperator ? Operation.SET_OPERATOR_POLICY : Operation.SET_POLICY;
    Operation delete = isOperator ? Operation.DELETE_OPERATOR_POLICY : Operation.DELETE_POLICY;
    String one = path + "/:vhost/:policy";
    routes.get(path, Operation.LIST_POLICIES, name).list(PolicyView.class, this::list);
    routes
        .get(path + "/:vhost", Operation.LIST_POLICIES, name + " of a virtual host")
        .list(PolicyView.class, this::list);
    routes
        .get(one, Operation.LIST_POLICIES, "one of the " + name)
        .oneLater(PolicyView.class, call -> find(call).thenApply(PolicyResource::describe));
    routes
        .put(one, set, "sets one of the " + name)
        .creates(this::nameIn)
        .body("pattern string", "definition object", "priority integer?", "apply-to string?")
        .created(this::put);
    routes.delete(one, delete, "deletes one of the " + name).done(this::delete);
    routes
        .put("/quorate/v1" + one, set, "sets one of the " + name + ", and says what that removes")
        .creates(this::nameIn)
        .query("dry_run boolean")
        .body("pattern string", "definition object", "priority integer?", "apply-to string?")
        .oneLater(ChangeImpact.class, this::putWithImpact);
    routes
        .delete(
            "/quorate/v1" + one,
            delete,
            "deletes one of the " + name + ", and says what that removes")
        .query("dry_run boolean")
        .oneLater(
            ChangeImpact.class,
            call ->
                findToDelete(call)
                    .thenCompose(
                        found -> impactOf(call).delete(found.vhost(), found.name(), isOperator)));
  }

  private DefinitionName nameIn(Call call) {
    return DefinitionName.ofPolicy(call.vhost(), call.path("policy"), isOperator);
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

  private PolicyImpact impactOf(Call call) {
    return new PolicyImpact(call.services(), call.user(), call.flag("dry_run"));
  }

  private CompletableFuture<Boolean> put(Call call) {
    return put(call, call.path("policy"), definitionIn(call));
  }

  private JsonItem definitionIn(Call call) {
    PolicyChanges.requireRight(call.user(), call.vhost(), isOperator);
    JsonItem body = call.body();
    if (!body.json().has("definition")) {
      throw HttpError.badRequest("'definition' is missing: expected an object");
    }
    return body;
  }

  private PolicyDefinition toPolicy(Call call, String name, JsonItem item) {
    return new PolicyItem(item, call::warn).toPolicy(call.vhost(), name, isOperator);
  }

  /** Completes with whether the policy is new. */
  CompletableFuture<Boolean> put(Call call, String name, JsonItem item) {
    boolean isNew = services.policies().find(call.vhost(), name, isOperator) == null;
    PolicyDefinition policy = toPolicy(call, name, item);
    return withWarnings(call, policy, call.services().policies().put(call.user(), policy, false))
        .thenApply(done -> isNew);
  }

  private CompletableFuture<ChangeImpact> putWithImpact(Call call) {
    PolicyDefinition policy = toPolicy(call, call.path("policy"), definitionIn(call));
    return withWarnings(call, policy, impactOf(call).put(policy));
  }

  /** The change comes first, because only a valid policy can be matched against queues. */
  private <T> CompletableFuture<T> withWarnings(
      Call call, PolicyDefinition policy, CompletableFuture<T> change) {
    return change.thenApplyAsync(
        result -> {
          services.policies().warningsOf(policy).forEach(call::warn);
          return result;
        },
        services.executor());
  }

  private CompletableFuture<PolicyDefinition> findToDelete(Call call) {
    PolicyChanges.requireRight(call.user(), call.vhost(), isOperator); // before a 404
    return find(call);
  }

  private CompletableFuture<?> delete(Call call) {
    return findToDelete(call)
        .thenCompose(
            one ->
                services
                    .policies()
                    .delete(call.user(), one.vhost(), one.name(), isOperator, false));
  }
}
