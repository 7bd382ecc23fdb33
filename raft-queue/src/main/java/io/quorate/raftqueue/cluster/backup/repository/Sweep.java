package io.quorate.raftqueue.cluster.backup.repository;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/** Deletes the files of a repository that no backup needs. */
final class Sweep {

  /** A manifest whose write has hung can still arrive during this time. */
  static final Duration PENDING_TIME = Duration.ofDays(1);

  private Sweep() {}

  /**
   * Deletes nothing if a manifest is damaged, because any piece may belong to it.
   *
   * @param notes learns of that
   */
  static void run(Repository repository, RunClaim claim, Consumer<String> notes)
      throws IOException {
    StoreCalls store = repository.store();
    Instant expired = claim.require().minus(PENDING_TIME);
    Set<String> garbage = new TreeSet<>();
    Map<String, Long> manifests = new TreeMap<>();
    for (Store.Entry piece : listOurs(store, Layout.PIECES)) {
      garbage.add(Layout.PIECES + piece.name());
    }
    // A run deletes its pending manifest after it has published it, so one of these lists has it.
    for (Store.Entry file : listOurs(store, Layout.RUNS)) {
      if (file.modified().isBefore(expired)) {
        garbage.add(Layout.RUNS + file.name());
      } else if (file.name().endsWith(Layout.PENDING)) {
        manifests.put(Layout.RUNS + file.name(), file.size());
      }
    }
    for (Store.Entry file : listOurs(store, Layout.MANIFESTS)) {
      if (file.name().endsWith(Layout.UNFINISHED)) {
        garbage.add(Layout.MANIFESTS + file.name());
      } else {
        manifests.put(Layout.MANIFESTS + file.name(), file.size());
      }
    }
    try {
      for (Map.Entry<String, Long> manifest : manifests.entrySet()) {
        SavedBackup.filesOf(repository.readManifest(manifest.getKey(), manifest.getValue()))
            .flatMap(file -> file.getPiecesList().stream())
            .forEach(piece -> garbage.remove(piece.getName()));
      }
    } catch (ManifestFile.UnreadableException e) {
      notes.accept("no space is freed while a manifest cannot be read: " + e.getMessage());
      return;
    }
    // No later run can need what was garbage under this claim, however late it is deleted.
    claim.require();
    store.forEach(garbage, store::delete);
  }

  private static List<Store.Entry> listOurs(StoreCalls store, String folder) throws IOException {
    return store.list(folder).stream().filter(entry -> Layout.isOurs(entry.name())).toList();
  }
}
