package io.quorate.admin.definitions;

import io.quorate.admin.definitions.Definitions.Progress;
import io.quorate.raftqueue.api.admin.Bridges;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.message.DeleteCondition;
import io.quorate.raftqueue.system.PlainText;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the steps of a plan to the cluster, one stage after the other.
 *
 * @param verb {@code import} or {@code apply}, for the text of a failure
 * @param condition under which a queue is removed
 */
record StepSender(
    CatalogChanges changes,
    Bridges bridges,
    String verb,
    DeleteCondition condition,
    Consumer<Progress> onProgress) {

  private static final Logger LOG = LoggerFactory.getLogger(StepSender.class);

  /** Changes that are in flight together. They share the entries of the log. */
  private static final int MAX_IN_FLIGHT = 1_000;

  CompletableFuture<?> send(Plan plan) {
    return sendFrom(plan.steps().stream().filter(Step::isSent).toList(), 0);
  }

  private CompletableFuture<Integer> sendFrom(List<Step> steps, int from) {
    int next = from;
    // Parts that end at once are a loop: thousands of nested calls would overflow the stack.
    while (true) {
      onProgress.accept(new Progress(next, steps.size()));
      if (next == steps.size()) {
        return CompletableFuture.completedFuture(next);
      }
      CompletableFuture<Integer> part = sendPart(steps, next);
      if (!part.isDone() || part.isCompletedExceptionally()) {
        return part.thenCompose(end -> sendFrom(steps, end));
      }
      next = part.join();
    }
  }

  /**
   * Sends the steps from an index on that can be in flight together.
   *
   * @return the index of the first step that is left
   */
  private CompletableFuture<Integer> sendPart(List<Step> steps, int from) {
    Step.Stage stage = steps.get(from).stage();
    int max = stage == Step.Stage.DEMOTED_USERS ? 1 : MAX_IN_FLIGHT;
    List<CompletableFuture<?>> sent = new ArrayList<>();
    Set<String> withPolicy = new HashSet<>();
    for (int i = from;
        i < steps.size() && sent.size() < max && steps.get(i).stage() == stage;
        i++) {
      PolicyDefinition policy = steps.get(i).definition().policy();
      if (policy != null && !withPolicy.add(policy.vhost())) {
        break; // the order of policies decides which of them applies meanwhile
      }
      logRemoval(steps.get(i));
      sent.add(send(steps.get(i)));
    }
    return CompletableFuture.allOf(sent.toArray(CompletableFuture[]::new))
        .handle(
            (done, failure) -> {
              if (failure != null) {
                throw stopped(steps, from, sent);
              }
              return from + sent.size();
            });
  }

  /**
   * The trash keeps no policy and no single binding, and the reply with their values can get lost.
   * The line precedes the request, which can take effect although it fails.
   */
  private static void logRemoval(Step step) {
    if (step.action() == Step.Action.REMOVE) {
      LOG.info(
          "definitions: removing {}", PlainText.printable(Differences.textOf(step.definition())));
    }
  }

  /** Whoever has imported a shovel from an exchange may publish to it at once. */
  private CompletableFuture<?> send(Step step) {
    if (step.change() instanceof CatalogChange.DeleteQueue) {
      return changes.deleteQueue(Objects.requireNonNull(step.definition().queue()), condition);
    }
    CompletableFuture<?> made = changes.makeAsItIs(step.requireChange());
    if (step.change() instanceof CatalogChange.PutParameter put) {
      ParameterDefinition one = put.parameter();
      return made.thenCompose(
          result -> bridges.awaitStart(one.vhost(), one.component(), one.name()));
    }
    return made;
  }

  private RefusedException stopped(List<Step> steps, int from, List<CompletableFuture<?>> sent) {
    int failed = 0;
    while (!sent.get(failed).isCompletedExceptionally()) {
      failed++;
    }
    Throwable cause = null;
    try {
      sent.get(failed).join();
    } catch (CompletionException e) {
      cause = e.getCause();
    }
    return new RefusedException(
        cause instanceof RefusedException refused ? refused.reason() : Reason.UNAVAILABLE,
        "the %s stopped after about %d of %d changes, at %s: %s; %s the file again"
            .formatted(
                verb,
                from + failed,
                steps.size(),
                steps.get(from + failed).definition().name(),
                cause == null ? "" : cause.getMessage(),
                verb));
  }
}
