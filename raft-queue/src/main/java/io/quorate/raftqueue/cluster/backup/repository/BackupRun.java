package io.quorate.raftqueue.cluster.backup.repository;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.BackupFile;
import io.quorate.log.v1.BackupGroup;
import io.quorate.log.v1.BackupManifest;
import io.quorate.log.v1.BackupPiece;
import io.quorate.raftqueue.api.admin.Backup;
import io.quorate.raftqueue.api.cluster.ClusterId;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds one backup to a repository, from the parts that a node sends. The manifest comes last, and
 * no stored file is ever changed, so a run that ends at any step harms no backup. For one thread.
 */
public final class BackupRun implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(BackupRun.class);

  private static final Set<String> KNOWN_FOLDERS =
      Set.of(Layout.MANIFESTS, Layout.PIECES, Layout.RUNS, "lost+found/");

  /** A file of the current attempt, and the checksum of what was sent of it. */
  private record Received(BackupFile.Builder file, CRC32C sent) {}

  private final Repository repository;
  private final StoreCalls store;
  private final Clock clock;
  private final Consumer<String> notes;
  private final String run;
  private final RunClaim claim;
  private final PieceWriter writer;
  private final Holdings holdings = new Holdings();
  private final Map<String, Received> received = new HashMap<>();
  private final Progress progress;
  private @Nullable Received current;
  private long attemptBytes;

  /** The name of the newest manifest before this run. */
  private @Nullable String previous;

  /** The newest manifest that can be read, without its groups. */
  private @Nullable BackupManifest lastHeader;

  private @Nullable SavedBackup saved;
  private boolean needsSweep;

  private BackupRun(Repository repository, RunOwner owner, Clock clock, Consumer<String> notes) {
    this.repository = repository;
    this.store = repository.store();
    this.clock = clock;
    this.notes = notes;
    this.run = Layout.newRun(clock.instant());
    this.claim = new RunClaim(store, run, owner);
    this.progress = new Progress("copied", notes);
    this.writer = new PieceWriter(store, run);
  }

  static BackupRun begin(Repository repository, RunOwner owner, Clock clock, Consumer<String> notes)
      throws IOException {
    List<String> folders =
        repository.store().list("").stream().map(entry -> entry.name() + "/").toList();
    if (!folders.contains(Layout.MANIFESTS) && !KNOWN_FOLDERS.containsAll(folders)) {
      throw new IOException(
          folders.contains(ManifestFile.NAME + "/")
              ? "it has a single backup of an earlier release: expected a new or an empty directory"
              : "it has files: expected a new or an empty directory, or one with backups");
    }
    BackupRun begun = new BackupRun(repository, owner, clock, notes);
    try {
      begun.prepare();
      return begun;
    } catch (IOException | RuntimeException e) {
      begun.close();
      throw e;
    }
  }

  private void prepare() throws IOException {
    needsSweep = claim.take(notes);
    sweep(); // the store may be full of what a killed run has left
    List<Repository.Listed> backups = repository.list();
    previous = backups.isEmpty() ? null : backups.get(backups.size() - 1).manifest();
    for (int i = backups.size() - 1; i >= 0 && lastHeader == null; i--) {
      try {
        BackupManifest last = repository.read(backups.get(i)).manifest();
        lastHeader = last.toBuilder().clearGroups().build();
        hold(SavedBackup.filesOf(last).toList());
      } catch (ManifestFile.UnreadableException e) {
        notes.accept("more is copied, because a backup cannot be read: " + e.getMessage());
      }
    }
  }

  /** A file that has lost a piece is copied again. */
  private void hold(List<BackupFile> files) throws IOException {
    StoredPieces stored = new StoredPieces(store);
    for (BackupFile file : files) {
      boolean isWhole = true;
      for (BackupPiece piece : file.getPiecesList()) {
        isWhole &= stored.findProblem(piece) == null;
      }
      if (isWhole) {
        holdings.add(file);
      }
    }
  }

  /**
   * Forgets the parts so far, but keeps the whole files among them.
   *
   * @return the argument of {@code ClusterStatus.backup} for the parts that follow
   */
  public ByteString beginAttempt() {
    writer.endFile();
    current = null;
    received.clear();
    attemptBytes = 0;
    return holdings.describe().toByteString();
  }

  /** Takes any part but the last. */
  public void write(Backup.Part part) throws IOException {
    if (part.file().isEmpty()) {
      return;
    }
    needsSweep = true;
    Received file = current;
    if (file == null || !file.file().getName().equals(part.file())) {
      endFile();
      file =
          new Received(
              BackupFile.newBuilder()
                  .setName(part.file())
                  .setVersion(part.version())
                  .setNode(part.node())
                  .addAllPieces(holdings.keep(part.file(), part.keptBytes())),
              new CRC32C());
      current = file;
    }
    writer.write(part.data(), file.sent());
    attemptBytes += part.data().size();
    progress.onBytes(attemptBytes, part.totalBytes());
  }

  private void endFile() {
    if (current != null) {
      BackupFile.Builder file = current.file().addAllPieces(writer.endFile());
      file.setSize(file.getPiecesList().stream().mapToLong(BackupPiece::getSize).sum());
      holdings.add(file.build());
      received.put(file.getName(), current);
      current = null;
    }
  }

  /** Takes the last part. When this returns, the backup is stored and listed. */
  public SavedBackup commit(Backup.Part last) throws IOException {
    endFile();
    BackupManifest manifest =
        withPieces(ManifestFile.parse(last.data().toByteArray(), last.file()));
    if (lastHeader != null) {
      requireSameCluster(lastHeader, manifest);
    }
    Instant time = Repository.timeOf(manifest);
    String text = ManifestFile.print(manifest);
    writer.flush();
    // A run that takes over after the check sees the pending manifest, and keeps its pieces.
    store.put(Layout.RUNS + run + Layout.PENDING, text);
    claim.require();
    String name = Layout.manifestAfter(previous, time, run);
    store.put(name, text);
    saved = new SavedBackup(store, name, time, manifest);
    return saved;
  }

  /** The backups of an empty cluster would otherwise hide and displace those of a lost one. */
  private static void requireSameCluster(BackupManifest last, BackupManifest next)
      throws IOException {
    if (!last.getCluster().equals(next.getCluster())) {
      throw new IOException(
          "it has the backups of another cluster: expected '%s', got '%s'; use a place for each"
              .formatted(last.getCluster(), next.getCluster()));
    }
    if (!ClusterId.mayShareOrigin(last.getClusterId(), next.getClusterId())) {
      throw new IOException(
          ("it has the backups of another cluster with the same name: expected the id %s or a"
                  + " cluster that was restored from it, got %s; use a place for each")
              .formatted(last.getClusterId(), next.getClusterId()));
    }
  }

  private BackupManifest withPieces(BackupManifest sent) throws IOException {
    BackupManifest.Builder manifest = sent.toBuilder().setVersion(ManifestFile.PIECES);
    for (BackupGroup.Builder group : manifest.getGroupsBuilderList()) {
      for (int i = 0; i < group.getFilesCount(); i++) {
        BackupFile expected = group.getFiles(i);
        Received got = received.get(expected.getName());
        if (got == null
            || got.file().getSize() != expected.getSize()
            || (int) got.sent().getValue() != expected.getChecksum()) {
          throw new IOException("the file " + expected.getName() + " was damaged on its way");
        }
        group.setFiles(i, got.file());
      }
    }
    return manifest.build();
  }

  /**
   * Frees space after {@link #commit}.
   *
   * @param keep older backups are deleted, but never the new one or the newest; null to keep all
   * @return the number of deleted backups
   */
  public int prune(@Nullable Duration keep) throws IOException {
    SavedBackup own = Objects.requireNonNull(saved);
    store.delete(Layout.RUNS + run + Layout.PENDING);
    List<String> old = List.of();
    if (keep != null) {
      // The clocks of the node, of this process and of the store must all call a backup old.
      Instant limit =
          Collections.min(List.of(own.time(), clock.instant(), claim.require())).minus(keep);
      old =
          repository.list().stream()
              .takeWhile(backup -> backup.manifest().compareTo(own.manifestName()) < 0)
              .filter(backup -> backup.time().isBefore(limit))
              .map(Repository.Listed::manifest)
              .toList();
      store.forEach(old, store::delete);
    }
    sweep();
    return old.size();
  }

  private void sweep() throws IOException {
    if (needsSweep) {
      Sweep.run(repository, claim, notes);
      needsSweep = false;
    }
  }

  /** Removes what a failed run has stored. If that fails too, the next run does it. */
  @Override
  public void close() {
    try {
      writer.flush();
    } catch (IOException e) {
      LOG.debug("a piece of a failed backup was not stored: {}", e.toString());
    }
    try {
      sweep();
      claim.release();
    } catch (IOException e) {
      LOG.debug("the next backup cleans up: {}", e.toString());
    } finally {
      claim.abandon();
    }
  }
}
