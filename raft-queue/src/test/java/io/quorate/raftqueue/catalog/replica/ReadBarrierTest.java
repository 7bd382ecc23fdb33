package io.quorate.raftqueue.catalog.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.raft.RaftGroup;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ReadBarrierTest {
  @Test
  void aNewLeaderAnswersOnlyWhatWasAskedBefore() throws InterruptedException {
    BlockingQueue<CompletableFuture<Void>> questions = new LinkedBlockingQueue<>();
    RaftGroup group =
        (RaftGroup)
            Proxy.newProxyInstance(
                RaftGroup.class.getClassLoader(),
                new Class<?>[] {RaftGroup.class},
                (proxy, method, arguments) -> {
                  CompletableFuture<Void> question = new CompletableFuture<>();
                  questions.add(question);
                  return question;
                });
    ScheduledExecutorService background = Executors.newSingleThreadScheduledExecutor();
    ReadBarrier barrier =
        new ReadBarrier(Map.of(RaftGroup.CATALOG, group), background, () -> false);
    CompletableFuture<Void> earlier = barrier.await();
    questions.clear(); // the frozen leader never answers

    barrier.onNewLeader(RaftGroup.CATALOG);
    background.shutdown();
    assertThat(background.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
    CompletableFuture<Void> later = barrier.await();
    questions.remove().complete(null);

    assertThat(earlier).isCompleted();
    assertThat(later).isNotDone();
  }
}
