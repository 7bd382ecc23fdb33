package io.quorate.raftqueue.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.queue.storage.MessageStore;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import io.quorate.raftqueue.queue.storage.StoredMessages;
import io.quorate.raftqueue.queue.storage.disk.DiskPages;
import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Damage that stays. In the simulation of shards, a second read of the page may succeed. */
class PageRepairerTest {
  private static final int CHUNKS = 3;

  /** Fills a chunk. */
  private static final Message MESSAGE =
      Message.newBuilder().setBody(ByteString.copyFrom(new byte[400_000])).build();

  @TempDir private Path folder;
  private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
  private int failedRequests;

  @ParameterizedTest
  @CsvSource({"2, 0", "2, 1", "4, 1", "4, 2", "4, 3"})
  void findsTheOnlyReplicaThatAnswersAndStaysWithIt(int others, int answering) throws IOException {
    try (DiskPages pages = new DiskPages(folder, null, Runnable::run, Runnable::run)) {
      MessageStore store = new MessageStore(pages);
      QueueMessages queue = createDamagedQueue(store);
      PageRepairer repairer =
          new PageRepairer(0, loop(), replicas(others, answering), store, () -> {});

      for (long position = 1; position <= CHUNKS; position++) {
        store.load(queue, position, StoredMessages.ALONE, () -> {});
        assertThat(repairer.pendingRepairs()).isOne();
        for (int step = 0; step < 100 && !tasks.isEmpty(); step++) {
          tasks.remove().run();
        }
        assertThat(queue.get(position)).isNotNull();
      }
      assertThat(failedRequests).isEqualTo(answering);
    }
  }

  private QueueMessages createDamagedQueue(MessageStore store) throws IOException {
    QueueMessages queue = store.createQueue(1, 1);
    for (int i = 0; i < CHUNKS; i++) {
      queue.append(MessageStore.content(MESSAGE, 1));
    }
    while (store.pageableBytes() > 0) {
      assertThat(store.pageOut(0)).isTrue();
    }
    for (Path file : DurableFiles.list(folder)) {
      Files.write(file, new byte[0]);
    }
    return queue;
  }

  /** Runs tasks in order, whatever their delay. */
  private EventLoop loop() {
    return stub(EventLoop.class, (proxy, method, arguments) -> tasks.add((Runnable) arguments[0]));
  }

  /** Has only {@link ReplicaServices#fetchMessages}. */
  private ReplicaServices replicas(int others, int answering) {
    return stub(
        ReplicaServices.class,
        (proxy, method, arguments) -> {
          List<?> positions = (List<?>) arguments[2];
          int attempt = (int) arguments[3];
          if (attempt % others == answering) {
            return CompletableFuture.completedFuture(Map.of(positions.get(0), MESSAGE));
          }
          failedRequests++;
          return CompletableFuture.failedFuture(new IOException("the node is down"));
        });
  }

  private static <T> T stub(Class<T> type, InvocationHandler handler) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }
}
