package io.quorate.node;

import io.quorate.node.Way.Login;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/**
 * The ways in which the broker itself carries messages from one queue into another. Each returns
 * when it has carried all, and throws with the reason if it cannot go on.
 */
enum Carrier {
  MESSAGE_MOVE {
    @Override
    void carry(Login login, String from, String to) throws Exception {
      login.command(List.of("message", "move", from, to, "--all"));
    }
  },
  MOVE_MESSAGES {
    @Override
    void carry(Login login, String from, String to) throws Exception {
      login.http("POST", "quorate/v1/queues/%2F/" + from + "/move", Map.of("to", to));
      awaitEnd(login, "Move%20from%20" + from);
    }
  },
  /** Its source is a stream. */
  REPLAY {
    @Override
    void carry(Login login, String from, String to) throws Exception {
      login.command(List.of("stream", "replay", from, to, "--from", "first"));
    }
  },
  SHOVEL {
    @Override
    void carry(Login login, String from, String to) throws Exception {
      login.http(
          "PUT",
          "parameters/shovel/%2F/" + from,
          Map.of(
              "value",
              Map.of(
                  "src-uri",
                  "amqp://",
                  "src-queue",
                  from,
                  "src-delete-after",
                  "queue-length",
                  "dest-uri",
                  "amqp://",
                  "dest-queue",
                  to)));
      awaitEnd(login, from);
    }
  };

  abstract void carry(Login login, String from, String to) throws Exception;

  /** Deletes a shovel that cannot go on. */
  static void awaitEnd(Login login, String shovel) throws Exception {
    ApiCalls api =
        new ApiCalls("http://127.0.0.1:" + login.node().apiPort() + "/api/", "guest:guest");
    while (api.status("GET", "parameters/shovel/%2F/" + shovel) != 404) {
      String status = api.send("GET", "shovels/vhost/%2F/" + shovel, "").body();
      if (status.contains(":\"blocked\"") || status.contains(":\"terminated\"")) {
        api.succeed("DELETE", "parameters/shovel/%2F/" + shovel, "");
        throw new IOException(status);
      }
      Thread.sleep(20); // the test has a timeout
    }
  }
}
