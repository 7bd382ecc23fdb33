package io.quorate.streams;

import io.quorate.frontend.core.Refusals;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.streams.protocol.Code;
import io.quorate.streams.protocol.Command;
import io.quorate.streams.protocol.FrameWriter;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A request of the client, which gets one response. */
record Request(StreamConnection connection, Command command, int correlationId) {

  /** Begins the response, up to the correlation id. */
  FrameWriter begin() {
    return connection.frame(command.key() | Command.RESPONSE).int32(correlationId);
  }

  /** Begins the response of a success, whose other fields follow. */
  FrameWriter accept() {
    return begin().code(Code.OK);
  }

  /** Clients read the other fields of a response whatever its code, so they are there, empty. */
  void answer(Code code) {
    FrameWriter out = begin().code(code);
    switch (command) {
      case QUERY_PUBLISHER_SEQUENCE, QUERY_OFFSET -> out.int64(0).end();
      case ROUTE, PARTITIONS, STREAM_STATS -> out.int32(0).end();
      case RESOLVE_OFFSET_SPEC -> out.uint16(Offsets.BY_NUMBER).int64(0).end();
      default -> out.end();
    }
  }

  /** A response has no text, so the log tells the cause unless the code says all. */
  void refuse(RefusedException refusal) {
    if (!Failures.isOfRequest(refusal)) {
      throw refusal;
    }
    if (refusal.reason() != RefusedException.Reason.NOT_FOUND) {
      connection.log(command + " refused: " + refusal.getMessage());
    }
    answer(Failures.code(refusal.reason()));
  }

  /** Goes on with the broker's answer, or passes its refusal to the client. Later input waits. */
  <T> void await(CompletableFuture<T> answer, Consumer<T> then) {
    await(answer, then, () -> {});
  }

  <T> void await(CompletableFuture<T> answer, Consumer<T> then, Runnable onRefused) {
    connection
        .endpoint()
        .awaitOutcome(
            answer,
            (value, error) -> {
              if (value == null) {
                onRefused.run();
                refuse(Refusals.of(error));
              } else {
                then.accept(value);
              }
            });
  }
}
