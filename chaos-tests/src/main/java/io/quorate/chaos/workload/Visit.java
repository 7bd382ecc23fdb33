package io.quorate.chaos.workload;

import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.EventType;
import io.quorate.chaos.history.HistoryWriter;
import io.quorate.chaos.history.Kind;
import io.quorate.chaos.history.Message;
import io.quorate.chaos.history.Value;
import java.io.IOException;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/** A connection of another protocol than AMQP 0-9-1. In the history it is a channel. */
record Visit(HistoryWriter history, String process, int node, int channel) {

  static Visit of(Client.Identity client, int node) {
    return new Visit(client.history(), client.name(), node, client.history().nextChannel());
  }

  Event begin(Kind kind, @Nullable String target) {
    return Event.of(EventType.INVOKE, kind, history.nextOperation())
        .by(process, node, channel)
        .on(target);
  }

  Event beginPublish(String stream, Message message, byte[] body) {
    return begin(Kind.PUBLISH, stream).value(new Value(message, Body.checksum(body)));
  }

  /** Makes a request and records it. After an exception its outcome is unknown. */
  <T> T call(Event begin, Callable<T> request) throws IOException {
    history.record(begin);
    try {
      T answer = request.call();
      history.record(begin.then(EventType.OK));
      return answer;
    } catch (Exception e) {
      history.record(begin.then(EventType.INFO).detail(e.toString()));
      throw new IOException(e);
    }
  }

  void recordRead(String stream, long offset, byte[] body) {
    history.record(
        begin(Kind.READ, stream).then(EventType.OK).value(Body.parse(body)).count(offset));
  }
}
