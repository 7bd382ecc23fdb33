package io.quorate.bridge.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class HttpSocketsTest {
  @Test
  void requestsBeyondTheLimitWaitInTurn() {
    HttpSockets sockets = new HttpSockets(4);
    Map<String, CompletableFuture<String>> started = new LinkedHashMap<>();
    for (String owner : List.of("a", "b", "stopped", "c", "d")) {
      sockets.run(owner, () -> started.computeIfAbsent(owner, any -> new CompletableFuture<>()));
    }
    sockets.forget("stopped");
    assertThat(started.keySet()).containsExactly("a", "b");
    started.get("b").complete("");
    assertThat(started.keySet()).containsExactly("a", "b", "c");
    started.get("a").completeExceptionally(new IllegalStateException());
    assertThat(started.keySet()).containsExactly("a", "b", "c", "d");
  }
}
