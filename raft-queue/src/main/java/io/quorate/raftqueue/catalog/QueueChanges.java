package io.quorate.raftqueue.catalog;

import io.quorate.raftqueue.api.catalog.CatalogChange.ChangeQueue;
import io.quorate.raftqueue.api.catalog.CatalogChange.DeclareQueue;
import io.quorate.raftqueue.api.catalog.ChangeCommand;
import io.quorate.raftqueue.api.catalog.FieldValues;
import io.quorate.raftqueue.api.catalog.QueueChangeRules;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.catalog.CommandResult.Refused;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Checks a {@link ChangeQueue}, and suggests one to a refused declaration. */
final class QueueChanges {

  static final Refused GONE = new Refused(Reason.NOT_FOUND, "the queue has been deleted");

  private QueueChanges() {}

  static Refused refusal(QueueDefinition queue, String obstacle) {
    return Refusals.precondition(
        "cannot change " + Refusals.queue(queue.vhost(), queue.name()) + ": " + obstacle);
  }

  /** Why apply refuses a valid change; null if it does not. */
  static @Nullable Refused conflict(QueueDefinition queue, ChangeQueue change) {
    return FieldValues.same(queue.arguments(), change.from())
            || FieldValues.same(queue.arguments(), change.to())
        ? null
        : refusal(queue, "it was changed meanwhile; try again");
  }

  /**
   * The queue with the arguments in which the broker keeps its state. The broker may have read the
   * others before a user changed them, so a changed queue keeps those that a user can change.
   */
  static QueueDefinition withOwnArguments(QueueDefinition queue, Map<String, Object> arguments) {
    if (queue.former() == null) {
      return queue.withArguments(arguments);
    }
    Map<String, Object> merged = new LinkedHashMap<>(queue.arguments());
    merged.keySet().removeIf(name -> !QueueChangeRules.canChange(name));
    Map<String, Object> own = new LinkedHashMap<>(arguments);
    own.keySet().removeIf(QueueChangeRules::canChange);
    merged.putAll(own);
    return queue.withArguments(Collections.unmodifiableMap(merged));
  }

  /**
   * The command that would let a refused declaration pass; null if there is none.
   *
   * @param differing the properties and arguments in which it differs from the queue
   */
  static @Nullable String commandFor(
      QueueDefinition queue,
      Collection<String> differing,
      DeclareQueue declaration,
      Verdict verdict,
      int level) {
    return level >= Release.LEVEL_5
            && verdict.refusal() == null
            && QueueChangeRules.obstacle(queue, differing) == null
        ? ChangeCommand.ifExact(queue, differing, declaration.arguments())
        : null;
  }
}
