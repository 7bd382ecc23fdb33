package io.quorate.raftqueue.catalog;

import io.quorate.log.v1.StoredVerdict;
import io.quorate.log.v1.TrashVerdict;
import io.quorate.raftqueue.api.catalog.DefinitionName;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.catalog.CommandResult.Refused;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Whether a change is valid. Rules for names, arguments, patterns and types differ between
 * releases, so apply has none of them and only follows a verdict. Otherwise a later release would
 * accept a logged declaration that an earlier one has refused, and all later queues would get other
 * ids, and with them the messages of other queues.
 *
 * @param refusal why the change must not create or replace a definition; null if it may
 * @param bindingProblems why a binding is invalid, by the routing type of its source exchange. Only
 *     apply knows which type the exchange has by then
 * @param extraQueues by how many queues a declaration may exceed the limit of its virtual host
 * @param isOfLevel1 whether a redeclaration must repeat all arguments that level 1 compares
 * @param trash null unless the change is a deletion that concerns the trash
 * @param userRevisions of users, of which one must still have it; empty if the change needs none
 * @param newName one that no definition may have yet; null if the change may replace a definition
 */
record Verdict(
    @Nullable Refused refusal,
    Map<String, String> bindingProblems,
    int extraQueues,
    boolean isOfLevel1,
    @Nullable TrashVerdict trash,
    Map<String, Long> userRevisions,
    @Nullable DefinitionName newName) {

  Verdict withNewName(@Nullable DefinitionName name) {
    return new Verdict(
        refusal, bindingProblems, extraQueues, isOfLevel1, trash, userRevisions, name);
  }

  StoredVerdict encode() {
    StoredVerdict.Builder stored =
        StoredVerdict.newBuilder()
            .putAllBindingProblems(new TreeMap<>(bindingProblems))
            .setExtraQueues(extraQueues);
    if (refusal != null) {
      stored.setReason(refusal.reason().name()).setText(refusal.text());
    }
    if (newName != null) {
      stored.setNewName(Creations.encode(newName));
    }
    return stored.putAllUserRevisions(userRevisions).build();
  }

  static Verdict decode(StoredVerdict stored) {
    return new Verdict(
        stored.getReason().isEmpty()
            ? null
            : new Refused(reason(stored.getReason()), stored.getText()),
        stored.getBindingProblemsMap(),
        stored.getExtraQueues(),
        false,
        stored.hasTrash() ? stored.getTrash() : null,
        stored.getUserRevisionsMap(),
        stored.hasNewName() ? Creations.decode(stored.getNewName()) : null);
  }

  /** A reason that only another release knows is a refusal all the same. */
  private static Reason reason(String name) {
    return Arrays.stream(Reason.values())
        .filter(reason -> reason.name().equals(name))
        .findFirst()
        .orElse(Reason.PRECONDITION_FAILED);
  }

  /** The refusal if this verdict demands a free name, and that name is taken by now; else null. */
  @Nullable Refused conflictIn(CatalogState state) {
    return newName != null && Creations.isTaken(newName, state)
        ? new Refused(Reason.EXISTS, newName.describe() + " exists already")
        : null;
  }
}
