package io.quorate.streams;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.stream.StreamStart;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Hides the offset -1, which rewinds a consumer to the start, from RabbitMQ's Java client. That
 * client takes -1 for the highest offset, and so would store no other. It is told that there is no
 * offset, and the node begins its subscription at the start. Other clients get the -1, because they
 * do not name their subscriptions, and without an offset they might begin at the end.
 */
final class Rewinds {

  private static final OptionalLong REWOUND = OptionalLong.of(-1);

  private final StreamConnection connection;

  Rewinds(StreamConnection connection) {
    this.connection = connection;
  }

  private boolean isJavaClient() {
    Map<String, String> client = connection.terms().clientProperties();
    return "RabbitMQ Stream".equals(client.get("product")) && "Java".equals(client.get("platform"));
  }

  boolean isHidden(OptionalLong stored) {
    return stored.equals(REWOUND) && isJavaClient();
  }

  /** Where a subscription begins that asks for {@code wanted}. */
  StreamStart start(OptionalLong stored, StreamStart wanted) {
    return isHidden(stored) ? StreamStart.FIRST : wanted;
  }

  /** As {@link #start}, for a subscription whose name may be empty. */
  CompletableFuture<StreamStart> findStart(QueueRef stream, String name, StreamStart wanted) {
    return name.isEmpty() || !isJavaClient()
        ? completedFuture(wanted)
        : connection
            .streams()
            .storedOffset(stream, name)
            .thenApply(stored -> start(stored, wanted));
  }

  /**
   * Whether an offset is to be stored. Manual tracking stores 0 by itself if it finds no offset,
   * which would end the rewind although no message was processed.
   */
  CompletableFuture<Boolean> allowsStoring(QueueRef stream, String name, long offset) {
    return offset != 0 || !isJavaClient()
        ? completedFuture(true)
        : connection.streams().storedOffset(stream, name).thenApply(stored -> !isHidden(stored));
  }
}
