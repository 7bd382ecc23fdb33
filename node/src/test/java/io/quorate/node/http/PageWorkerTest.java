package io.quorate.node.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class PageWorkerTest {
  private static final Page MADE = Page.text(200, "made");
  private static final Page STUCK = Page.text(503, "stuck");

  @Test
  void aPageThatHangsIsReplacedAndNoneQueuesBehindIt() {
    CompletableFuture<Page> held = new CompletableFuture<>();
    AtomicInteger calls = new AtomicInteger();
    try (PageWorker worker =
        new PageWorker(Duration.ofMillis(1), () -> held.isDone() ? null : STUCK)) {
      PageSource page =
          worker.guard(
              query -> {
                calls.incrementAndGet();
                return held.join();
              });
      for (int i = 0; i < 5; i++) {
        assertThat(page.create(Map.of())).isEqualTo(STUCK);
      }
      held.complete(MADE);
      assertThat(page.create(Map.of())).isEqualTo(MADE);
      assertThat(calls).hasValue(2);
    }
  }
}
