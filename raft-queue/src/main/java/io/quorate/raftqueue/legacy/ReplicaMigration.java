package io.quorate.raftqueue.legacy;

import com.google.protobuf.ByteString;
import io.quorate.legacy.v1.RaftEntry;
import io.quorate.raftqueue.system.DurableFiles;
import io.quorate.raftqueue.system.FileDigests;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Writes a replica of a Raft group again in the present formats, and changes none of its old files.
 *
 * <p>The vote, the members, and the term and index of the snapshot and of each entry stay as they
 * are. An entry stays an entry, since this node cannot know whether it was committed. After the
 * migration Raft decides that, as it would have after a restart.
 */
final class ReplicaMigration {

  private static final String LOG = "current";
  private static final String SNAPSHOTS = "sm";
  private static final String DIGEST = ".md5";
  private static final Pattern SNAPSHOT = Pattern.compile("snapshot\\.\\d+_(\\d+)");

  private record Snapshot(Path file, long index) {}

  private final Path from;
  private final Path to;
  private final Translator translator;

  /**
   * @param from the directory of the old replica
   * @param to the directory of the new replica, which does not exist
   */
  ReplicaMigration(Path from, Path to, Translator translator) {
    this.from = from;
    this.to = to;
    this.translator = translator;
  }

  void run() throws IOException {
    Files.createDirectories(to.resolve(LOG));
    Files.createDirectories(to.resolve(SNAPSHOTS));
    Snapshot snapshot = latestSnapshot();
    if (snapshot != null) {
      migrateSnapshot(snapshot.file());
    }
    migrateLog(snapshot == null ? 0 : snapshot.index() + 1);
  }

  /**
   * The newest intact snapshot. An older one is as good if the log continues it, which {@link
   * #migrateLog} checks.
   */
  private @Nullable Snapshot latestSnapshot() throws IOException {
    for (Snapshot snapshot : snapshots()) {
      Path digest = snapshot.file().resolveSibling(snapshot.file().getFileName() + DIGEST);
      if (Files.exists(digest)
          && Files.readString(digest)
              .startsWith(HexFormat.of().formatHex(FileDigests.md5(snapshot.file())))) {
        return snapshot;
      }
    }
    return null;
  }

  /** All snapshots, the newest first. */
  private List<Snapshot> snapshots() throws IOException {
    List<Snapshot> all = new ArrayList<>();
    for (Path file : DurableFiles.list(from.resolve(SNAPSHOTS))) {
      Matcher name = SNAPSHOT.matcher(file.getFileName().toString());
      if (name.matches()) {
        all.add(new Snapshot(file, Long.parseLong(name.group(1))));
      }
    }
    all.sort(Comparator.comparingLong(Snapshot::index).reversed());
    return all;
  }

  private void migrateSnapshot(Path old) throws IOException {
    String name = old.getFileName().toString();
    Path file = to.resolve(SNAPSHOTS).resolve(name);
    try (InputStream in = new BufferedInputStream(Files.newInputStream(old));
        OutputStream out = new BufferedOutputStream(Files.newOutputStream(file))) {
      translator.translateSnapshot(in, out);
    }
    Files.writeString(
        file.resolveSibling(name + DIGEST),
        HexFormat.of().formatHex(FileDigests.md5(file)) + " *" + name + "\n");

    String pages = name.replace("snapshot.", "files.");
    for (Path page : DurableFiles.list(old.resolveSibling(pages))) {
      Path link = Files.createDirectories(file.resolveSibling(pages)).resolve(page.getFileName());
      try {
        // Page files can fill most of the disk, and nothing writes to those of a snapshot.
        Files.createLink(link, page);
      } catch (FileSystemException | UnsupportedOperationException e) {
        Files.copy(page, link);
      }
    }
  }

  /** Leaves out the entries that the snapshot has. A replica that lacks them gets the snapshot. */
  private void migrateLog(long firstIndex) throws IOException {
    List<LogSegment> segments = new ArrayList<>();
    for (Path file : DurableFiles.list(from.resolve(LOG))) {
      LogSegment segment = LogSegment.of(file);
      if (segment == null) {
        Files.copy(file, to.resolve(LOG).resolve(file.getFileName())); // the vote and the members
      } else if (segment.isOpen() || segment.last() >= firstIndex) {
        segments.add(segment);
      }
    }
    segments.sort(Comparator.comparingLong(LogSegment::first));

    long next = firstIndex;
    for (LogSegment segment : segments) {
      if (segment.first() > next) {
        throw missing(next, segment.first() - 1);
      }
      List<RaftEntry> entries = new ArrayList<>();
      for (RaftEntry entry : segment.read()) {
        if (entry.getIndex() == next) {
          entries.add(translate(entry));
          next++;
        }
      }
      if (!entries.isEmpty()) {
        LogSegment.write(to.resolve(LOG), entries, segment.isOpen());
      }
    }
    for (Snapshot snapshot : snapshots()) {
      if (snapshot.index() >= next) {
        throw missing(next, snapshot.index());
      }
    }
  }

  private IOException missing(long first, long last) {
    return new IOException(
        "the entries %d to %d are neither in the log nor in an intact snapshot"
            .formatted(first, last));
  }

  private RaftEntry translate(RaftEntry entry) throws IOException {
    if (!entry.hasData()) {
      return entry;
    }
    ByteString content = translator.translateEntry(entry.getData().getContent());
    return entry.toBuilder().setData(entry.getData().toBuilder().setContent(content)).build();
  }
}
