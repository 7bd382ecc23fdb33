package io.quorate.raftqueue.queue.storage.disk;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.Batch;
import io.quorate.log.v1.CreateQueue;
import io.quorate.log.v1.DeliveredMessages;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Run;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.queue.ApplyListener;
import io.quorate.raftqueue.queue.ShardState;
import io.quorate.raftqueue.queue.storage.MessageStore;
import io.quorate.raftqueue.queue.storage.Pages;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import io.quorate.raftqueue.queue.storage.QueuedMessage;
import io.quorate.raftqueue.queue.storage.StoredMessages;
import io.quorate.raftqueue.shard.ShardSnapshot;
import io.quorate.raftqueue.system.DurableFiles;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The state of a shard with real page files, and the bodies that it should have. */
final class DiskReplica implements AutoCloseable {
  final Map<Long, NavigableMap<Long, ByteString>> expected = new TreeMap<>();
  ShardState state;
  private final Path directory;
  private int names;
  private Path pages;

  DiskReplica(Path directory, int queues) throws IOException {
    this.directory = Files.createDirectories(directory);
    this.state = new ShardState(open(null));
    for (long id = 1; id <= queues; id++) {
      expected.put(id, new TreeMap<>());
      apply(Operation.newBuilder().setCreateQueue(CreateQueue.newBuilder().setQueueId(id)));
    }
  }

  Path newPath() {
    return directory.resolve("file" + ++names);
  }

  private DiskPages open(@Nullable Path attachments) {
    pages = newPath();
    return new DiskPages(pages, attachments, Runnable::run, Runnable::run, 2 << 20, 4, file -> {});
  }

  MessageStore store() {
    return state.store();
  }

  private void apply(Operation.Builder operation) {
    state.apply(
        Batch.newBuilder()
            .setLevel(Release.LEVEL_4)
            .addRuns(Run.newBuilder().addOperations(operation))
            .build(),
        ApplyListener.NONE);
  }

  static ByteString body(Random random, int length) {
    byte[] bytes = new byte[length];
    ByteBuffer.wrap(bytes).putLong(random.nextLong());
    return ByteString.copyFrom(bytes);
  }

  void publish(ByteString body, List<Long> queues) {
    queues.forEach(id -> expected.get(id).put(state.queue(id).messages().nextPosition(), body));
    apply(
        Operation.newBuilder()
            .setEnqueue(
                Enqueue.newBuilder()
                    .addAllQueueIds(queues)
                    .setMessage(Message.newBuilder().setBody(body))));
  }

  void ack(long queue, List<Long> positions) {
    positions.forEach(expected.get(queue)::remove);
    apply(
        Operation.newBuilder()
            .setAck(DeliveredMessages.newBuilder().setQueueId(queue).addAllPositions(positions)));
  }

  void pageOutTo(long bytes) {
    while (store().pageableBytes() > bytes) {
      assertThat(store().pageOut(0)).isTrue();
    }
  }

  /** Runs plans until none finds work. */
  void compact() {
    for (int plans = 0; ; plans++) {
      store().planCompaction(new Pages.Room(4 << 20, Long.MAX_VALUE, true, 0));
      if (!store().isCompacting()) {
        return;
      }
      assertThat(plans).as("plans").isLessThan(100);
      while (store().isCompacting()) {
        store().compact();
      }
    }
  }

  long fileBytes() throws IOException {
    return DurableFiles.list(pages).stream().mapToLong(file -> file.toFile().length()).sum();
  }

  static Path attachments(Path snapshot) {
    return Path.of(snapshot + ".files");
  }

  Path snapshot(boolean onlyChunks) throws IOException {
    Path file = newPath();
    try (ShardSnapshot snapshot = ShardSnapshot.capture(state, 1);
        OutputStream out = new BufferedOutputStream(Files.newOutputStream(file))) {
      if (onlyChunks) {
        snapshot.writeChunks(out);
      } else {
        snapshot.write(out);
      }
      snapshot.attach(attachments(file).toString());
    }
    return file;
  }

  void restore(Path snapshot) throws IOException {
    close();
    try (InputStream in = new BufferedInputStream(Files.newInputStream(snapshot))) {
      state = ShardSnapshot.read(in, open(attachments(snapshot)), restoring -> {});
    }
  }

  /** Loads each of these messages that the state knows, and compares its body. */
  void assertHas(Map<Long, NavigableMap<Long, ByteString>> bodies) {
    bodies.forEach(
        (id, its) -> {
          QueueMessages queue = state.queue(id).messages();
          its.headMap(queue.nextPosition())
              .forEach(
                  (position, body) -> {
                    store().load(queue, position, StoredMessages.after(position), () -> {});
                    QueuedMessage found = queue.get(position);
                    if (found == null || !found.message().getBody().equals(body)) {
                      throw new AssertionError("queue " + id + " lacks message " + position);
                    }
                  });
        });
  }

  @Override
  public void close() {
    store().pages().close();
  }
}
