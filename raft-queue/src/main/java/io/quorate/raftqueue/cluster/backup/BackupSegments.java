package io.quorate.raftqueue.cluster.backup;

import io.quorate.link.v1.SnapshotFile;
import io.quorate.raftqueue.cluster.stream.ShardStreams;
import io.quorate.raftqueue.shard.ShardSnapshot;
import io.quorate.raftqueue.stream.Segment;
import io.quorate.raftqueue.stream.StreamState;
import io.quorate.raftqueue.stream.disk.DiskSegments;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The segments that one snapshot of a backup lists. No segment of the shard is deleted from its
 * creation until {@link #release}, by when they are linked. For one thread at a time.
 */
final class BackupSegments {
  static final String DIRECTORY = "streams";
  private static final Pattern NAME = Pattern.compile("[^/]+/" + DIRECTORY + "/(\\d+/\\d+)");

  private record Listed(long streamId, Segment segment) {}

  private final @Nullable ShardStreams shard;
  private final Path directory;
  private final Runnable release;
  private final Map<String, Listed> listed = new LinkedHashMap<>();

  /**
   * @param shard null for the catalog
   * @param directory of the snapshot
   */
  BackupSegments(@Nullable ShardStreams shard, Path directory) {
    this.shard = shard;
    this.directory = directory;
    this.release = shard == null ? () -> {} : shard.files().holdDeletions();
  }

  /** For a file of a backup, the name that it has as a segment of its shard; null if it is none. */
  static @Nullable String segmentOf(String file) {
    Matcher matcher = NAME.matcher(file);
    return matcher.matches() ? matcher.group(1) : null;
  }

  /** Links the segments of a snapshot. Returns them with the lengths that it knows. */
  List<SnapshotFile> link(Path state) {
    List<SnapshotFile> files = new ArrayList<>();
    if (shard == null || !shard.isUsed()) {
      return files;
    }
    try {
      readList(state);
      for (Map.Entry<String, Listed> file : listed.entrySet()) {
        Segment segment = file.getValue().segment();
        Path link = directory.resolve(file.getKey());
        Files.createDirectories(link.getParent());
        Files.createLink(
            link, shard.files().path(file.getValue().streamId(), segment.firstOffset()));
        files.add(
            SnapshotFile.newBuilder()
                .setName(file.getKey())
                .setSize(segment.bytes())
                .setVersion(
                    HeldFiles.version(
                        file.getKey(), HexFormat.of().formatHex(segment.toRecord().toByteArray())))
                .build());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return files;
  }

  private void readList(Path state) throws IOException {
    try (InputStream in = new BufferedInputStream(Files.newInputStream(state))) {
      ShardSnapshot.copy(
          in,
          OutputStream.nullOutputStream(),
          queue -> {
            for (Segment segment : StreamState.segments(queue.getStream())) {
              String name = DiskSegments.name(queue.getQueueId(), segment.firstOffset());
              listed.put(DIRECTORY + "/" + name, new Listed(queue.getQueueId(), segment));
            }
            return queue;
          });
    }
  }

  /** To be called once. */
  void release() {
    release.run();
  }

  /** Keeps damage out of the backup, where nobody could repair it. Other files pass. */
  void check(String file) {
    Listed one = listed.get(file);
    if (shard != null
        && one != null
        && !DiskSegments.isIntact(directory.resolve(file), one.segment())) {
      shard.onDamaged(one.streamId(), one.segment().firstOffset(), "a backup cannot read it");
      throw new IllegalStateException(file + " is damaged, and the node tries to repair it");
    }
  }
}
