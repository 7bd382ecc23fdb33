package io.quorate.raftqueue.cluster.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.ReaderHalt;
import io.quorate.raftqueue.api.stream.StreamStats;
import io.quorate.raftqueue.cluster.broker.ClusterStreams;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class HaltedReadersTest {
  private long nextOffset = 5;
  private final HaltedReaders readers =
      new HaltedReaders(
          1,
          stream ->
              CompletableFuture.completedFuture(new StreamStats(0, nextOffset, 0, 0, 1, 0, 0)));
  private final ReaderHalt halt =
      new ReaderHalt(
          new ClusterStreams(
              Map.of(),
              (stream, cursor, options) -> new CompletableFuture<>(),
              readers::report,
              (stream, user) -> null),
          new QueueDefinition(new QueueRef(1, 0), "/", "s", true, false, false, null, Map.of()),
          "a\nb");

  private List<String> stay(long offset, int ticks) {
    for (int i = 0; i < ticks; i++) {
      halt.set(offset);
      readers.tick();
    }
    return readers.problems().stream().map(Problem::text).toList();
  }

  @Test
  void aReaderIsStuckOnlyWhileItStaysBeforeTheEnd() {
    assertThat(stay(3, HaltedReaders.STUCK_TICKS - 1)).isEmpty();
    assertThat(stay(4, HaltedReaders.STUCK_TICKS - 1)).isEmpty();
    assertThat(stay(5, 100)).isEmpty();
    nextOffset = 8;
    assertThat(stay(5, HaltedReaders.STUCK_TICKS))
        .singleElement()
        .asString()
        .doesNotContain("\n")
        .endsWith("is stuck at offset 5: 3 messages wait");
    assertThat(stay(ReaderHalt.NONE, 1)).isEmpty();
  }
}
