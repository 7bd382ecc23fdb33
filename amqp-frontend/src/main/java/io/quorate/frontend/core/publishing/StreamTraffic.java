package io.quorate.frontend.core.publishing;

import io.quorate.frontend.core.connection.ClientEndpoint;
import io.quorate.frontend.core.connection.FrontendContext;
import io.quorate.frontend.core.connection.InboundFlowControl;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.message.AppendedEntries;
import io.quorate.raftqueue.api.message.Completion;
import io.quorate.raftqueue.api.message.ConsumerHandle;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.stats.MessageCounts;
import io.quorate.raftqueue.api.stats.MessageEvent;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Flow control and figures for a connection that writes and reads streams in whole batches, as
 * {@link Publishing} and {@code Subscription} have them for single messages. The caller has checked
 * the rights. For the connection's thread.
 */
public final class StreamTraffic {

  /** What an operation holds in memory beside its data. */
  private static final int OPERATION_BYTES = 256;

  private final ClientEndpoint.Protocol connection;
  private final FrontendContext context;
  private final InboundFlowControl flowControl;
  private final MessageCounts.OfVhost counts;

  public StreamTraffic(ClientEndpoint.Protocol connection) {
    this.connection = connection;
    this.context = connection.context();
    this.flowControl = connection.flowControl();
    this.counts = context.broker().messageCounts().of(connection.owner().vhost());
  }

  /**
   * @param then runs on the connection's thread. After UNKNOWN the connection ends instead
   */
  public void append(QueueDefinition stream, AppendedEntries entries, Consumer<Outcome> then) {
    int records = entries.records();
    long startNanos = context.nanoClock().getAsLong();
    context.metrics().appended(records);
    counts.add(MessageEvent.PUBLISH, records, System.nanoTime());
    flowControl.pauseIfBrokerIsFull();
    Completion answer =
        holding(
            entries.data().size() + (long) Long.BYTES * entries.entries(),
            outcome -> {
              context.metrics().publishAnswered(context.nanoClock().getAsLong() - startNanos);
              if (outcome == Outcome.ACCEPTED) {
                context.metrics().appendConfirmed(records);
                counts.add(MessageEvent.CONFIRM, records, System.nanoTime());
              } else {
                context.metrics().refused(records);
              }
              then.accept(outcome);
            });
    context.broker().streams().append(stream.ref(), entries, answer);
    flowControl.charge(entries, stream);
  }

  /** Also during an alarm: a consumer must be able to go on. */
  public void storeOffset(QueueDefinition stream, String name, long offset) {
    context
        .broker()
        .streams()
        .storeOffset(stream.ref(), name, offset, false, holding(0, any -> {}));
  }

  /** Counts an operation against the unconfirmed bytes of the connection, until its answer. */
  private Completion holding(long dataBytes, Consumer<Outcome> then) {
    long bytes = OPERATION_BYTES + dataBytes;
    flowControl.onPublish(bytes);
    return outcome ->
        connection
            .events()
            .post(
                () -> {
                  flowControl.onPublishAnswered(bytes);
                  if (outcome == Outcome.UNKNOWN) {
                    connection.endpoint().shutDown();
                  } else {
                    then.accept(outcome);
                  }
                });
  }

  /** Lets a reader count as a consumer of its stream, until it cancels the handle. */
  public CompletableFuture<ConsumerHandle> registerReader(
      QueueDefinition stream, Runnable onDeleted) {
    return context
        .broker()
        .consume(
            stream.ref(),
            new ConsumerOptions(false, false, 0, 0),
            connection.events().listener(none -> {}, onDeleted));
  }

  public void onDelivered(int records) {
    context.metrics().deliveredInChunk(records);
    counts.add(MessageEvent.DELIVER_NO_ACK, records, System.nanoTime());
  }
}
