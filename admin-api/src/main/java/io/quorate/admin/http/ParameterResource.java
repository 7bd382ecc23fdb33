package io.quorate.admin.http;

import static io.quorate.admin.service.Right.ADMINISTRATOR;

import io.quorate.admin.definitions.JsonItem;
import io.quorate.admin.definitions.PolicyItem;
import io.quorate.admin.service.Operation;
import io.quorate.admin.service.Services;
import io.quorate.raftqueue.api.catalog.DefinitionName;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * What RabbitMQ keeps as parameters: shovels, upstreams of federation, the limits of virtual hosts,
 * and the operator policies.
 */
record ParameterResource(Services services) implements Routes.Resource {

  record ParameterView(String vhost, String component, String name, Object value) {}

  private static final String VHOST_LIMITS = "vhost-limits";
  private static final String OPERATOR_POLICY = "operator_policy";

  /** The only parameter with the limits of a virtual host. */
  private static final String LIMITS = "limits";

  @Override
  public void addTo(Routes routes) {
    routes
        .get("/parameters", Operation.LIST_PARAMETERS, "parameters, without their secrets")
        .list(ParameterView.class, this::all);
    routes
        .get(
            "/parameters/:component",
            Operation.LIST_PARAMETERS,
            "parameters of a kind, such as shovel")
        .list(ParameterView.class, this::all);
    routes
        .get(
            "/parameters/:component/:vhost",
            Operation.LIST_PARAMETERS,
            "parameters of a virtual host")
        .list(ParameterView.class, this::all);
    String one = "/parameters/:component/:vhost/:name";
    routes
        .get(one, Operation.GET_PARAMETER, "a parameter; with its secrets for an administrator")
        .oneLater(ParameterView.class, this::find);
    routes
        .put(
            one,
            Operation.SET_PARAMETER,
            "sets a parameter; limits and operator policies need an administrator")
        .creates(ParameterResource::nameIn)
        .body("value object|array")
        .created(this::put);
    routes.delete(one, Operation.DELETE_PARAMETER, "deletes a parameter").done(this::delete);
  }

  private static DefinitionName nameIn(Call call) {
    return switch (call.path("component")) {
      case OPERATOR_POLICY -> DefinitionName.ofPolicy(call.vhost(), call.path("name"), true);
      case VHOST_LIMITS -> DefinitionName.ofLimits(call.vhost());
      default ->
          DefinitionName.ofParameter(call.vhost(), call.path("component"), call.path("name"));
    };
  }

  /** Those that the user sees, and that the path names. */
  private List<ParameterView> all(Call call) {
    List<ParameterView> all = new ArrayList<>();
    for (VhostDefinition vhost : call.catalog().vhosts()) {
      if (!vhost.limits().isEmpty()) {
        all.add(
            new ParameterView(vhost.name(), VHOST_LIMITS, LIMITS, new TreeMap<>(vhost.limits())));
      }
    }
    for (PolicyDefinition policy : call.catalog().policies()) {
      if (policy.operator()) {
        all.add(
            new ParameterView(
                policy.vhost(), OPERATOR_POLICY, policy.name(), PolicyResource.Rule.of(policy)));
      }
    }
    services.bridges().parameters(call.user()).forEach(one -> all.add(describe(one)));
    return all.stream()
        .filter(one -> call.isAbout(one.vhost()))
        .filter(
            one -> call.matches("component", one.component()) && call.matches("name", one.name()))
        .toList();
  }

  private static ParameterView describe(ParameterDefinition one) {
    return new ParameterView(one.vhost(), one.component(), one.name(), one.value());
  }

  /** Whether the path names a parameter that is not known to be harmless. */
  private static boolean mayHaveSecrets(Call call) {
    return !Set.of(VHOST_LIMITS, OPERATOR_POLICY).contains(call.path("component"));
  }

  private CompletableFuture<ParameterView> find(Call call) {
    return call.find(() -> lookUp(call), "parameter_not_found");
  }

  private @Nullable ParameterView lookUp(Call call) {
    if (!mayHaveSecrets(call)) {
      return all(call).stream().findFirst().orElse(null);
    }
    ParameterDefinition found =
        services
            .bridges()
            .read(call.user(), call.vhost(), call.path("component"), call.path("name"));
    return found == null ? null : describe(found);
  }

  private static void requireAdministrator(Call call) {
    if (!ADMINISTRATOR.isOf(call.user())) {
      throw HttpError.notAuthorised(
          "user '%s' may not change %s: expected the tag administrator"
              .formatted(call.user().name(), call.path("component")));
    }
  }

  private CompletableFuture<Boolean> put(Call call) {
    if (mayHaveSecrets(call)) {
      Object value = call.body().table().get("value");
      return call.services()
          .bridges()
          .put(
              call.user(),
              call.vhost(),
              call.path("component"),
              call.path("name"),
              value,
              false,
              call::warn);
    }
    requireAdministrator(call);
    JsonItem body = call.body().require("value");
    if (call.path("component").equals(OPERATOR_POLICY)) {
      call.input().checkFields(body.item("value"), PolicyItem.FIELDS);
      return new PolicyResource(services, true).put(call, call.path("name"), body.item("value"));
    }
    boolean isNew = all(call).isEmpty();
    call.input().checkFields(body.item("value"), VhostDefinition.LIMITS);
    Map<String, Long> limits = body.limits("value");
    return call.services()
        .changes()
        .by(call.user())
        .changeVhost(call.vhost(), vhost -> vhost.withLimits(limits), false)
        .thenApply(done -> isNew);
  }

  private CompletableFuture<?> delete(Call call) {
    if (!mayHaveSecrets(call)) {
      requireAdministrator(call);
    }
    return find(call).thenCompose(found -> delete(call.user(), found));
  }

  private CompletableFuture<?> delete(UserDefinition user, ParameterView found) {
    String in = found.vhost();
    return switch (found.component()) {
      case OPERATOR_POLICY -> services.policies().delete(user, in, found.name(), true, false);
      case VHOST_LIMITS ->
          services.changes().by(user).changeVhost(in, vhost -> vhost.withLimits(Map.of()), false);
      default -> services.bridges().delete(user, in, found.component(), found.name(), false);
    };
  }
}
