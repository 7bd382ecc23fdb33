package io.quorate.admin.grpc;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.admin.Protos;
import io.quorate.admin.grpc.Replies.Call;
import io.quorate.admin.service.PolicyChanges;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.impact.PolicyImpact;
import io.quorate.admin.v1.DeletePolicyRequest;
import io.quorate.admin.v1.DeletePolicyResponse;
import io.quorate.admin.v1.ListPoliciesResponse;
import io.quorate.admin.v1.Policy;
import io.quorate.admin.v1.PolicyReach;
import io.quorate.admin.v1.PolicyServiceGrpc;
import io.quorate.admin.v1.PolicySetting;
import io.quorate.admin.v1.SetPolicyRequest;
import io.quorate.admin.v1.SetPolicyResponse;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;

/** Lists and changes policies. */
final class PolicyServiceImpl implements Methods.Service {

  private final Services services;
  private final Broker broker;
  private final PolicyChanges policies;

  PolicyServiceImpl(Services services) {
    this.services = services;
    this.broker = services.broker();
    this.policies = services.policies();
  }

  @Override
  public Methods bind(Replies replies) {
    return new Methods(PolicyServiceGrpc.getServiceDescriptor(), replies)
        .add(
            PolicyServiceGrpc.getListPoliciesMethod(),
            (request, call) -> completedFuture(list(call)))
        .add(PolicyServiceGrpc.getSetPolicyMethod(), this::setPolicy)
        .add(PolicyServiceGrpc.getDeletePolicyMethod(), this::deletePolicy);
  }

  private ListPoliciesResponse list(Call call) {
    ListPoliciesResponse.Builder response = ListPoliciesResponse.newBuilder();
    policies.visibleTo(call.user()).forEach(policy -> response.addPolicies(toMessage(policy)));
    return response.build();
  }

  private CompletableFuture<SetPolicyResponse> setPolicy(SetPolicyRequest request, Call call) {
    PolicyDefinition policy = toDefinition(request.getPolicy());
    // After the change, no queue has the policies that this one displaces.
    AtomicReference<PolicyReach> announced =
        new AtomicReference<>(PolicyReach.getDefaultInstance());
    return new PolicyImpact(services, call.user(), call.callMs(), request.getPlan())
        .put(policy, () -> announced.set(reachOf(policy)))
        .thenApplyAsync(
            impact -> {
              PolicyReach reach = Objects.requireNonNull(announced.get());
              return SetPolicyResponse.newBuilder()
                  .setImpact(impact)
                  .setQueues(reach.getQueueCount())
                  .setReach(reach)
                  .addAllWarnings(policies.warningsOf(policy))
                  .build();
            },
            services.executor());
  }

  private CompletableFuture<DeletePolicyResponse> deletePolicy(
      DeletePolicyRequest request, Call call) {
    String vhost = Replies.vhost(request.getVhost());
    PolicyChanges.requireRight(call.user(), vhost, request.getOperator()); // before the scan
    return broker
        .refreshCatalog()
        .thenApplyAsync(refreshed -> describe(vhost, request), services.executor())
        .thenCompose(
            response ->
                new PolicyImpact(services, call.user(), call.callMs(), request.getPlan())
                    .delete(vhost, request.getName(), request.getOperator())
                    .thenApply(impact -> response.toBuilder().setImpact(impact).build()));
  }

  private DeletePolicyResponse describe(String vhost, DeletePolicyRequest request) {
    PolicyDefinition policy = policies.find(vhost, request.getName(), request.getOperator());
    if (policy == null) {
      return DeletePolicyResponse.newBuilder().setMissing(true).build();
    }
    PolicyReach reach = reachOf(policy);
    return DeletePolicyResponse.newBuilder()
        .setQueues(reach.getQueueCount())
        .setReach(reach)
        .build();
  }

  private PolicyReach reachOf(PolicyDefinition policy) {
    return Protos.copy(policies.reachOf(policy).summary(), PolicyReach.getDefaultInstance());
  }

  private static PolicyDefinition toDefinition(Policy policy) {
    Map<String, Object> settings = new LinkedHashMap<>();
    for (PolicySetting setting : policy.getSettingsList()) {
      settings.put(setting.getKey(), valueOf(setting));
    }
    return new PolicyDefinition(
        Replies.vhost(policy.getVhost()),
        policy.getName(),
        policy.getOperator(),
        policy.getPattern(),
        policy.getAppliesTo().isEmpty() ? "queues" : policy.getAppliesTo(),
        policy.getPriority(),
        settings);
  }

  /** The API has no type for a boolean, and lists one as a text too. */
  private static Object valueOf(PolicySetting setting) {
    if (setting.hasNumber()) {
      return setting.getNumber();
    }
    String text = setting.getText();
    return PolicyDefinition.isBoolean(setting.getKey()) && text.matches("true|false")
        ? (Object) Boolean.valueOf(text)
        : text;
  }

  private static Policy toMessage(PolicyDefinition definition) {
    Policy.Builder policy = Protos.fill(definition, Policy.newBuilder(), "settings");
    new TreeMap<>(definition.settings())
        .forEach(
            (key, value) -> {
              PolicySetting.Builder setting = policy.addSettingsBuilder().setKey(key);
              if (value instanceof Number number && number.doubleValue() == number.longValue()) {
                setting.setNumber(number.longValue());
              } else {
                setting.setText(String.valueOf(value));
              }
            });
    return policy.build();
  }
}
