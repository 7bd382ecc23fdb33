package io.quorate.admin.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.admin.Json;
import io.quorate.admin.service.BulkyCalls;
import io.quorate.admin.service.CallMemory;
import io.quorate.raftqueue.api.memory.MemoryBudget;
import io.vertx.ext.web.Router;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ResponsesTest {

  /** Below the time after which the server closes any idle connection. */
  private static final Duration LIMIT = Duration.ofSeconds(50);

  @Test
  void aClientThatDoesNotReadItsListMakesWayForOthers() throws Exception {
    BulkyCalls lists = new BulkyCalls(128 << 20);
    CallMemory rows = lists.newMemory();
    rows.holdReply(32 << 20);
    Reply endless =
        Reply.array(() -> completedFuture(List.of(Json.object("name", "n".repeat(1 << 20)))));
    CompletableFuture<String> other =
        lists.run(
            () -> completedFuture("served"), new CompletableFuture<>(), 600_000, Runnable::run);
    assertThat(other).isNotDone();

    try (WebServer server = new WebServer()) {
      Router router = Router.router(server.vertx());
      router
          .route()
          .handler(
              context -> {
                context.addEndHandler(ended -> rows.end());
                Responses.send(context, endless, rows, MemoryBudget.UNLIMITED, Runnable::run);
              });
      try (Socket client =
          new Socket("127.0.0.1", server.listen("127.0.0.1", 0, null, 10, router))) {
        client.getOutputStream().write("GET / HTTP/1.1\r\nHost: node\r\n\r\n".getBytes(UTF_8));

        assertThat(other).succeedsWithin(LIMIT).isEqualTo("served");
      }
    }
  }
}
