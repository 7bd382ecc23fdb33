package io.quorate.admin.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.handler.timeout.IdleStateEvent;
import io.netty.handler.timeout.IdleStateHandler;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.impl.ConnectionBase;
import java.net.Socket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The test ends the idle timeout itself, so it waits for no clock. */
class BusyConnectionTest {

  @Test
  @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void theIdleTimeoutClosesAConnectionOnlyAfterItsReply() throws Exception {
    Vertx vertx = Vertx.vertx();
    try {
      int port =
          vertx
              .createHttpServer(
                  new HttpServerOptions().setHttp2ClearTextEnabled(false).setIdleTimeout(3_600))
              .requestHandler(
                  request -> {
                    Runnable endBusy = BusyConnection.begin(request.connection());
                    endIdleTimeout(request);
                    vertx.runOnContext(
                        later -> {
                          endBusy.run();
                          request.response().end("done").onComplete(x -> endIdleTimeout(request));
                        });
                  })
              .listen(0, "127.0.0.1")
              .await()
              .actualPort();
      try (Socket client = new Socket("127.0.0.1", port)) {
        client.getOutputStream().write("GET / HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(US_ASCII));

        assertThat(new String(client.getInputStream().readAllBytes(), US_ASCII)).endsWith("done");
      }
    } finally {
      vertx.close().await();
    }
  }

  private static void endIdleTimeout(HttpServerRequest request) {
    ((ConnectionBase) request.connection())
        .channel()
        .pipeline()
        .context(IdleStateHandler.class)
        .fireUserEventTriggered(IdleStateEvent.ALL_IDLE_STATE_EVENT);
  }
}
