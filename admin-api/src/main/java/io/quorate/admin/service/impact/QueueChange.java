package io.quorate.admin.service.impact;

import com.google.protobuf.Struct;
import io.quorate.admin.Structs;
import io.quorate.admin.service.Services;
import io.quorate.admin.v1.ArgumentChange;
import io.quorate.admin.v1.ChangeQueueResponse;
import io.quorate.raftqueue.api.catalog.ArgumentForms;
import io.quorate.raftqueue.api.catalog.CatalogChange.ChangeQueue;
import io.quorate.raftqueue.api.catalog.QueueArgument;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.problems.ExplainedSetting;
import io.quorate.raftqueue.api.rights.AnswerPendingException;
import io.quorate.raftqueue.settings.Suggestions;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListSet;

/**
 * One request to give a queue other arguments.
 *
 * @param arguments to add or to replace
 * @param isStrict whether declarations must have the new arguments afterwards
 */
public record QueueChange(
    String vhost,
    String name,
    Map<String, Object> arguments,
    List<String> removed,
    boolean isStrict) {

  /** Throws COMMAND_INVALID for a request that is empty, or that contradicts itself. */
  public QueueChange {
    if (arguments.isEmpty() && removed.isEmpty() && !isStrict) {
      throw invalid("nothing to change: expected an argument to set or to remove, or strict");
    }
    for (String one : removed) {
      if (arguments.containsKey(one)) {
        throw invalid("'" + one + "' is both set and removed: expected one of them");
      }
    }
  }

  private static RefusedException invalid(String text) {
    return new RefusedException(RefusedException.Reason.COMMAND_INVALID, text);
  }

  /** A known argument is no slip, so that its removal can be repeated. */
  private static void refuseNearMiss(String argument, QueueDefinition queue) {
    Optional<String> meant = Suggestions.nearMiss(argument, queue.arguments().keySet());
    if (meant.isPresent() && QueueArgument.find(argument) == null) {
      throw invalid(
          "the queue has no argument '%s' to remove: did you mean '%s'?"
              .formatted(argument, meant.get()));
    }
  }

  /**
   * Makes the change with the rights of a user.
   *
   * @param impact counts what it removes, and knows whether it is only planned
   */
  public CompletableFuture<ChangeQueueResponse> make(
      Services services, UserDefinition user, PolicyImpact impact) {
    return services
        .operations(user, vhost, true)
        .changeableQueue(name)
        .thenComposeAsync(queue -> make(queue, services, user, impact), services.executor());
  }

  private CompletableFuture<ChangeQueueResponse> make(
      QueueDefinition queue, Services services, UserDefinition user, PolicyImpact impact) {
    removed.forEach(one -> refuseNearMiss(one, queue));
    Map<String, Object> to = new LinkedHashMap<>(queue.arguments());
    removed.forEach(to::remove);
    to.putAll(arguments);
    ChangeQueue change = ChangeQueue.of(queue, to, isStrict);
    Set<String> slips = new ConcurrentSkipListSet<>(); // the check and the change both find them
    return impact
        .make(
            change,
            onlyChecks ->
                AnswerPendingException.repeat(
                    () ->
                        services
                            .operations(user, vhost, onlyChecks, slips::add)
                            .changeQueue(name, change),
                    services.executor()))
        .thenApplyAsync(
            removals ->
                describe(queue, change)
                    .setImpact(removals)
                    .addAllWarnings(slips)
                    .addAllWarnings(
                        doubts(
                            queue,
                            services.policies().settingsFor(user).of(queue.withArguments(to), 0)))
                    .build(),
            services.executor());
  }

  private static ChangeQueueResponse.Builder describe(QueueDefinition queue, ChangeQueue change) {
    ChangeQueueResponse.Builder response = ChangeQueueResponse.newBuilder();
    for (String one : change.changedNames()) {
      ArgumentChange.Builder entry = response.addChangesBuilder().setName(one);
      if (change.from().containsKey(one)) {
        entry.setFrom(Structs.value(change.from().get(one)));
      }
      if (change.to().containsKey(one)) {
        entry.setTo(Structs.value(change.to().get(one)));
      }
    }
    Map<String, Object> previous = change.normalize().applyTo(queue).previousArguments();
    if (previous != null) {
      response.setPreviousArguments(Structs.of(previous));
    }
    forgottenBy(change, queue).ifPresent(response::setForgottenArguments);
    return response;
  }

  /** The arguments with which the queue can be declared before a change, but not after it. */
  static Optional<Struct> forgottenBy(ChangeQueue change, QueueDefinition queue) {
    QueueDefinition changed = change.normalize().applyTo(queue);
    return Optional.ofNullable(queue.previousArguments())
        .filter(before -> !before.equals(changed.previousArguments()))
        .filter(before -> !ArgumentForms.differing(before, changed.userArguments()).isEmpty())
        .map(Structs::of);
  }

  /**
   * @param settings those of the changed queue
   */
  private List<String> doubts(QueueDefinition queue, List<ExplainedSetting> settings) {
    List<String> doubts = new ArrayList<>();
    for (ExplainedSetting one : settings) {
      String argument = "x-" + one.key();
      if (one.origin().equals("argument")
          && arguments.containsKey(argument)
          && !one.state().equals(ExplainedSetting.APPLIES)) {
        doubts.add("%s does not apply, because %s".formatted(argument, one.reason()));
      }
    }
    removed.stream()
        .filter(one -> !queue.arguments().containsKey(one))
        .forEach(one -> doubts.add("the queue has no argument '" + one + "' to remove"));
    return doubts;
  }
}
