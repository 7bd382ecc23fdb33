package io.quorate.admin.cli.backup;

import io.quorate.admin.cli.client.AdminClient;
import io.quorate.admin.cli.client.AdminException;
import io.quorate.admin.cli.client.ExitCodes;
import io.quorate.admin.cli.command.RootCommand;
import io.quorate.admin.cli.text.ProtoJson;
import io.quorate.admin.v1.RestoreTrashEntryRequest;
import io.quorate.admin.v1.RestoreTrashEntryResponse;
import io.quorate.admin.v1.TrashEntry;
import io.quorate.admin.v1.TrashServiceGrpc;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * {@code quorate trash restore}: begins the restores, waits for them, and prints their accounts.
 */
record TrashRestores(RootCommand root, AdminClient client) {

  /**
   * One entry that fails does not keep the others from returning.
   *
   * @param entries the latest first, as in a list. Those of one queue return the oldest first
   */
  void run(List<TrashEntry> entries, String to) {
    List<AdminException> failures = new ArrayList<>();
    Map<TrashEntry, RestoreTrashEntryResponse> restores = new LinkedHashMap<>();
    List<TrashEntry> oldestFirst = new ArrayList<>(entries);
    Collections.reverse(oldestFirst);
    Map<String, String> latestOfQueue = new HashMap<>();
    for (TrashEntry entry : oldestFirst) {
      String after = latestOfQueue.getOrDefault(entry.getQueue(), "");
      try {
        restores.put(
            entry,
            client.call(
                TrashServiceGrpc.getRestoreTrashEntryMethod(),
                RestoreTrashEntryRequest.newBuilder()
                    .setId(entry.getId())
                    .setTo(to)
                    .setAfter(after)
                    .build()));
        if (entry.getMessages() > 0) {
          latestOfQueue.put(entry.getQueue(), entry.getId());
        }
      } catch (AdminException e) {
        // Without their virtual host, the messages would get a bare one in its place.
        if (e.exitCode() == ExitCodes.UNREACHABLE || TrashText.isVhost(entry)) {
          throw e;
        }
        failures.add(e);
      }
    }
    Set<String> stalledQueues = new HashSet<>();
    restores.replaceAll(
        (before, begun) -> {
          if (begun.getEntry().getMessages() == 0) {
            return begun;
          } else if (stalledQueues.contains(before.getQueue())) {
            return begun; // it waits for the older entry, whose failure says why
          }
          TrashEntry entry = awaitEnd(begun.getEntry());
          if (entry.getRestored() < entry.getMessages()) {
            failures.add(unfinished(entry));
          }
          if (isRestoring(entry)) {
            stalledQueues.add(before.getQueue());
          }
          return begun.toBuilder().setEntry(entry).build();
        });
    if (!restores.isEmpty()) {
      print(restores, to);
    }
    if (!failures.isEmpty()) {
      AdminException last = failures.remove(failures.size() - 1);
      failures.forEach(failure -> root.printNote(failure.text()));
      throw last;
    }
  }

  private static boolean isRestoring(TrashEntry entry) {
    return entry.getState().equals("restoring");
  }

  private TrashEntry awaitEnd(TrashEntry begun) {
    RestoreWait wait = new RestoreWait(root, begun.getMessages());
    while (true) {
      TrashEntry entry;
      try {
        entry = RestoreWait.persist(() -> TrashCommand.get(client, begun.getId()));
      } catch (AdminException e) {
        throw e.withHint(
            "the restore may go on: see 'quorate trash show --id %s'".formatted(begun.getId()));
      }
      wait.onProgress(entry.getRestored());
      if (!isRestoring(entry) || wait.hasStalled()) {
        return entry;
      }
      RestoreWait.pause();
    }
  }

  private static AdminException unfinished(TrashEntry entry) {
    return AdminException.failed(
        (isRestoring(entry)
                ? "the restore of entry %s waits, because %s; it goes on by itself, or --to sends the rest to another queue"
                : "the restore of entry %s has stopped, because %s")
            .formatted(
                entry.getId(),
                entry.getNote().isEmpty() ? "a shard does not answer" : entry.getNote()));
  }

  private void print(Map<TrashEntry, RestoreTrashEntryResponse> restores, String to) {
    root.print(
        out ->
            restores.forEach(
                (before, after) -> {
                  if (after.getEntry().getMessages() == 0) {
                    TrashText.printDefinitions(before, to, after.getDefinitions(), out);
                  } else {
                    TrashText.printAccount(
                        after.getEntry().getRestored(),
                        after.getEntry().getMessages(),
                        before.getRestored(),
                        after.getEntry().getTarget(),
                        after.getDefinitions(),
                        out);
                  }
                }),
        () -> ProtoJson.listOf("restores", restores.values().stream().map(ProtoJson::toJson)));
  }
}
