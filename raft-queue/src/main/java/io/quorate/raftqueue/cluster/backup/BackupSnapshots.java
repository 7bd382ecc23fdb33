package io.quorate.raftqueue.cluster.backup;

import com.google.protobuf.ByteString;
import io.quorate.link.v1.SnapshotFile;
import io.quorate.link.v1.SnapshotReply;
import io.quorate.raftqueue.api.system.DurableFiles;
import io.quorate.raftqueue.catalog.replica.ReadBarrier;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.cluster.peer.NodeRpc;
import io.quorate.raftqueue.cluster.stream.StreamReplicas;
import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.raft.RaftNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Snapshots of this node's replicas that backups are reading, here or on another node. Their page
 * files and segments are hard links, so the replicas can delete their own. Thread-safe.
 */
public final class BackupSnapshots {

  private static final Logger LOG = LoggerFactory.getLogger(BackupSnapshots.class);

  private static final String DIRECTORY = "backup";
  private static final String STATE = "state";
  private static final String PAGES = "pages";

  /** Small, so that other messages on the same link wait little. */
  private static final int CHUNK_BYTES = 512 << 10;

  private static final long BARRIER_TIMEOUT_MS = 20_000;

  /**
   * @param reader on whose behalf the snapshot exists
   */
  private record Snapshot(
      Object reader, Path directory, BackupSegments segments, List<SnapshotFile> files) {}

  private final Path directory;
  private final Map<Integer, RaftGroup> groups;
  private final ReadBarrier readBarrier;
  private final RaftNode raft;
  private final StreamReplicas streams;
  private final Executor io;
  private final Map<Long, Snapshot> snapshots = new ConcurrentHashMap<>();

  /**
   * Deletes the files of an earlier process.
   *
   * @param groups the groups with a replica on this node, by number
   * @param io reads and deletes files
   */
  public BackupSnapshots(
      ClusterConfig config,
      Map<Integer, RaftGroup> groups,
      ReadBarrier readBarrier,
      RaftNode raft,
      StreamReplicas streams,
      Executor io)
      throws IOException {
    this.directory = config.dataDir().resolve(DIRECTORY);
    this.groups = groups;
    this.readBarrier = readBarrier;
    this.raft = raft;
    this.streams = streams;
    this.io = io;
    DurableFiles.delete(directory);
  }

  /**
   * Takes a snapshot that has everything that was confirmed before the call.
   *
   * @param reader see {@link #releaseAll}
   * @return the reply for the reader, without its number
   */
  public CompletableFuture<SnapshotReply> create(int group, Object reader) {
    RaftGroup replica = groups.get(group);
    if (replica == null) {
      return CompletableFuture.failedFuture(
          new IllegalArgumentException("this node has no replica of group " + group));
    }
    // Random: a reader must not get the files of another snapshot after this node has restarted.
    long id = ThreadLocalRandom.current().nextLong(Long.MAX_VALUE);
    Path files = directory.resolve(Long.toString(id));
    BackupSegments segments = new BackupSegments(streams.shard(group), files);
    snapshots.put(id, new Snapshot(reader, files, segments, List.of()));
    return readBarrier
        .await(group)
        .orTimeout(BARRIER_TIMEOUT_MS, TimeUnit.MILLISECONDS)
        .thenComposeAsync(current -> write(replica, files), io)
        .orTimeout(NodeRpc.SNAPSHOT_TIMEOUT_MS, TimeUnit.MILLISECONDS)
        .thenApplyAsync(index -> describe(id, replica.status().term(), index), io)
        .whenComplete(
            (reply, failure) -> {
              segments.release();
              if (failure != null) {
                snapshots.remove(id);
                delete(files);
              }
            });
  }

  private CompletableFuture<Long> write(RaftGroup replica, Path files) {
    try {
      Files.createDirectories(files);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return raft.writeSnapshot(replica, files.resolve(STATE), files.resolve(PAGES));
  }

  private SnapshotReply describe(long id, long term, long index) {
    SnapshotReply.Builder reply =
        SnapshotReply.newBuilder().setSnapshot(id).setTerm(term).setIndex(index);
    Snapshot described =
        snapshots.computeIfPresent(
            id,
            (key, snapshot) -> {
              reply.addFiles(file(snapshot.directory(), STATE));
              Path pages = snapshot.directory().resolve(PAGES);
              if (Files.isDirectory(pages)) {
                try (Stream<Path> names = Files.list(pages)) {
                  names
                      .map(page -> PAGES + "/" + page.getFileName())
                      .sorted()
                      .forEach(name -> reply.addFiles(file(snapshot.directory(), name)));
                } catch (IOException e) {
                  throw new UncheckedIOException(e);
                }
              }
              reply.addAllFiles(snapshot.segments().link(snapshot.directory().resolve(STATE)));
              return new Snapshot(
                  snapshot.reader(),
                  snapshot.directory(),
                  snapshot.segments(),
                  reply.getFilesList());
            });
    if (described == null) {
      throw new IllegalStateException("the reader has gone");
    }
    return reply.build();
  }

  /** A page file may still grow; the snapshot does not refer to what is added. */
  private static SnapshotFile file(Path directory, String name) {
    try {
      return SnapshotFile.newBuilder()
          .setName(name)
          .setSize(Files.size(directory.resolve(name)))
          .build();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The next bytes of a file; none at its end. */
  public CompletableFuture<ByteString> read(long id, int file, long offset) {
    return CompletableFuture.supplyAsync(
        () -> {
          Snapshot snapshot = snapshots.get(id);
          if (snapshot == null) {
            throw new IllegalStateException("the node has restarted, or its link was interrupted");
          }
          SnapshotFile read = snapshot.files().get(file);
          if (offset == 0) {
            snapshot.segments().check(read.getName());
          }
          ByteBuffer bytes =
              ByteBuffer.allocate((int) Math.min(CHUNK_BYTES, read.getSize() - offset));
          try (FileChannel channel =
              FileChannel.open(snapshot.directory().resolve(read.getName()))) {
            while (bytes.hasRemaining()) {
              if (channel.read(bytes, offset + bytes.position()) < 0) {
                throw new IOException("unexpected end of " + read.getName());
              }
            }
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
          return ByteString.copyFrom(bytes.flip());
        },
        io);
  }

  public void release(long id) {
    Snapshot snapshot = snapshots.remove(id);
    if (snapshot != null) {
      delete(snapshot.directory());
    }
  }

  private void delete(Path files) {
    try {
      io.execute(
          () -> {
            try {
              DurableFiles.delete(files);
            } catch (IOException e) {
              LOG.warn("cannot delete {}: {}", files, e.toString());
            }
          });
    } catch (RejectedExecutionException e) {
      LOG.debug("the node stops; its next start deletes {}", files);
    }
  }

  /** Releases the snapshots of a reader that has gone. */
  public void releaseAll(Object reader) {
    snapshots.forEach(
        (id, snapshot) -> {
          if (snapshot.reader() == reader) {
            release(id);
          }
        });
  }
}
