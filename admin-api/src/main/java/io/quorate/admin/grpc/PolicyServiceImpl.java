package io.quorate.admin.grpc;

import io.grpc.stub.StreamObserver;
import io.quorate.admin.definitions.CatalogChanges;
import io.quorate.admin.service.Right;
import io.quorate.admin.v1.DeletePolicyRequest;
import io.quorate.admin.v1.DeletePolicyResponse;
import io.quorate.admin.v1.ListPoliciesRequest;
import io.quorate.admin.v1.ListPoliciesResponse;
import io.quorate.admin.v1.Policy;
import io.quorate.admin.v1.PolicyServiceGrpc;
import io.quorate.admin.v1.PolicySetting;
import io.quorate.admin.v1.SetPolicyRequest;
import io.quorate.admin.v1.SetPolicyResponse;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.Catalog;
import io.quorate.raftqueue.api.CatalogChange;
import io.quorate.raftqueue.api.PolicyDefinition;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Lists and changes policies. */
final class PolicyServiceImpl extends PolicyServiceGrpc.PolicyServiceImplBase {

  private final Replies replies;
  private final Broker broker;
  private final CatalogChanges changes;
  private final Executor executor;

  PolicyServiceImpl(Replies replies, Broker broker, CatalogChanges changes, Executor executor) {
    this.replies = replies;
    this.broker = broker;
    this.changes = changes;
    this.executor = executor;
  }

  @Override
  public void listPolicies(
      ListPoliciesRequest request, StreamObserver<ListPoliciesResponse> observer) {
    replies.replyWith(
        observer,
        call ->
            broker
                .refreshCatalog()
                .thenApply(
                    refreshed ->
                        ListPoliciesResponse.newBuilder()
                            .addAllPolicies(
                                broker.catalog().policies().stream()
                                    .filter(one -> Right.canSee(call.user(), one.vhost()))
                                    .map(PolicyServiceImpl::toMessage)
                                    .toList())
                            .build()));
  }

  @Override
  public void setPolicy(SetPolicyRequest request, StreamObserver<SetPolicyResponse> observer) {
    replies.replyWith(
        observer,
        call -> {
          PolicyDefinition policy = toDefinition(request.getPolicy());
          Authorization.requirePolicies(call.user(), policy.vhost(), policy.operator());
          return changes
              .make(new CatalogChange.PutPolicy(policy), request.getPlan())
              .thenApplyAsync(
                  done ->
                      SetPolicyResponse.newBuilder()
                          .setQueues(broker.catalog().queuesOf(policy).size())
                          .build(),
                  executor);
        });
  }

  @Override
  public void deletePolicy(
      DeletePolicyRequest request, StreamObserver<DeletePolicyResponse> observer) {
    replies.replyWith(
        observer,
        call -> {
          String vhost = Replies.vhost(request.getVhost());
          Authorization.requirePolicies(call.user(), vhost, request.getOperator());
          return broker
              .refreshCatalog()
              .thenApplyAsync(refreshed -> describe(vhost, request), executor)
              .thenCompose(
                  response ->
                      changes
                          .make(
                              new CatalogChange.DeletePolicy(
                                  vhost, request.getName(), request.getOperator()),
                              request.getPlan())
                          .thenApply(done -> response));
        });
  }

  private DeletePolicyResponse describe(String vhost, DeletePolicyRequest request) {
    Predicate<@Nullable PolicyDefinition> isMeant =
        policy ->
            policy != null
                && policy.vhost().equals(vhost)
                && policy.name().equals(request.getName())
                && policy.operator() == request.getOperator();
    Catalog catalog = broker.catalog();
    return DeletePolicyResponse.newBuilder()
        .setMissing(catalog.policies().stream().noneMatch(isMeant))
        .setQueues(
            (int)
                catalog.queues().stream()
                    .filter(queue -> isMeant.test(catalog.policy(queue, request.getOperator())))
                    .count())
        .build();
  }

  private static PolicyDefinition toDefinition(Policy policy) {
    Map<String, Object> settings = new LinkedHashMap<>();
    for (PolicySetting setting : policy.getSettingsList()) {
      settings.put(
          setting.getKey(), setting.hasNumber() ? (Object) setting.getNumber() : setting.getText());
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

  private static Policy toMessage(PolicyDefinition definition) {
    Policy.Builder policy =
        Policy.newBuilder()
            .setVhost(definition.vhost())
            .setName(definition.name())
            .setOperator(definition.operator())
            .setPattern(definition.pattern())
            .setAppliesTo(definition.appliesTo())
            .setPriority(definition.priority());
    new TreeMap<>(definition.settings())
        .forEach(
            (key, value) -> {
              PolicySetting.Builder setting = policy.addSettingsBuilder().setKey(key);
              if (value instanceof Number number) {
                setting.setNumber(number.longValue());
              } else {
                setting.setText(String.valueOf(value));
              }
            });
    return policy.build();
  }
}
