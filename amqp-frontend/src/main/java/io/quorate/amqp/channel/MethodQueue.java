package io.quorate.amqp.channel;

import io.quorate.amqp.Errors;
import io.quorate.amqp.connection.Connection;
import io.quorate.amqp.protocol.Method;
import io.quorate.amqp.protocol.ProtocolException;
import io.quorate.amqp.protocol.method.BasicConsume;
import io.quorate.amqp.protocol.method.BasicPublish;
import io.quorate.amqp.protocol.method.ExchangeBind;
import io.quorate.amqp.protocol.method.ExchangeDeclare;
import io.quorate.amqp.protocol.method.ExchangeUnbind;
import io.quorate.amqp.protocol.method.QueueBind;
import io.quorate.amqp.protocol.method.QueueDeclare;
import io.quorate.amqp.protocol.method.QueueUnbind;
import io.quorate.frontend.core.connection.ClientEndpoint;
import io.quorate.frontend.core.connection.InboundFlowControl;
import io.quorate.frontend.core.consuming.AckSender;
import io.quorate.frontend.core.socket.EventQueue;
import io.quorate.frontend.message.DecodedSize;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.rights.AnswerPendingException;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the methods of a channel one after the other. While one waits for the broker, later ones of
 * this channel are queued; other channels continue.
 *
 * <p>Invariant: a synchronous method is answered only when all earlier acks of the channel are
 * replicated.
 */
final class MethodQueue {

  /** Decoded arguments up to this size are covered by the limit on the number of methods. */
  private static final int FREE_ARGUMENT_BYTES = 2 << 10;

  private record Queued(Method method, int bytes, Runnable command) {}

  private record PendingReply(Runnable write, Runnable onClosed) {}

  private final ClientEndpoint endpoint;
  private final EventQueue events;
  private final InboundFlowControl flowControl;
  private final ChannelOutput output;
  private final AckSender acks;
  private final Consumer<ProtocolException> onError;
  private final ArrayDeque<Queued> queued = new ArrayDeque<>();
  // the method that runs or waits; named in errors
  private @Nullable Method current;
  private boolean isWaiting;
  // what the arguments of the current method count while it waits
  private int currentBytes;
  // answers the current method when earlier acks are replicated
  private @Nullable PendingReply pendingReply;
  private boolean isClosed;
  // nothing tells a client to wait for a queued message before it closes its connection
  private boolean holdsMessages;

  /**
   * @param onError receives what a method throws
   */
  MethodQueue(
      Connection connection,
      ChannelOutput output,
      AckSender acks,
      Consumer<ProtocolException> onError) {
    this.endpoint = connection.endpoint();
    this.events = connection.events();
    this.flowControl = connection.flowControl();
    this.output = output;
    this.acks = acks;
    this.onError = onError;
  }

  /**
   * Runs a method after those before it.
   *
   * @param frameBytes what the method counts while it is queued; 0 for a published message, which
   *     has a limit of its own
   */
  void submit(Method method, int frameBytes, Runnable command) {
    if (isWaiting || !queued.isEmpty()) {
      int bytes = Math.max(frameBytes, argumentBytes(method));
      queued.add(new Queued(method, bytes, command));
      flowControl.onMethodQueued(bytes);
      if (method instanceof BasicPublish && !holdsMessages && !isClosed) {
        holdsMessages = true;
        endpoint.beginStep();
      }
    } else {
      current = method;
      run(command);
    }
  }

  private void run(Runnable command) {
    try {
      command.run();
    } catch (AnswerPendingException pending) {
      awaitDone(endpoint.awaitArrival(pending), command);
    } catch (ProtocolException e) {
      fail(e);
    } catch (RefusedException | CompletionException e) {
      fail(Errors.fromBroker(e));
    }
    countCurrent(isWaiting && !isClosed ? argumentBytes(current) : 0);
  }

  private void countCurrent(int bytes) {
    if (bytes != currentBytes) {
      flowControl.addQueuedBytes(bytes - currentBytes);
      currentBytes = bytes;
    }
  }

  /** A table of small values takes many times the size of its frame. */
  private static int argumentBytes(@Nullable Method method) {
    Map<String, ?> arguments = argumentsOf(method);
    return arguments.isEmpty()
        ? 0
        : (int) Math.max(0, DecodedSize.of(arguments) - FREE_ARGUMENT_BYTES);
  }

  private static Map<String, ?> argumentsOf(@Nullable Method method) {
    if (method instanceof QueueDeclare one) {
      return one.arguments();
    } else if (method instanceof QueueBind one) {
      return one.arguments();
    } else if (method instanceof QueueUnbind one) {
      return one.arguments();
    } else if (method instanceof ExchangeDeclare one) {
      return one.arguments();
    } else if (method instanceof ExchangeBind one) {
      return one.arguments();
    } else if (method instanceof ExchangeUnbind one) {
      return one.arguments();
    } else if (method instanceof BasicConsume one) {
      return one.arguments();
    }
    return Map.of();
  }

  private void fail(ProtocolException error) {
    Method method = current;
    onError.accept(method == null ? error : error.at(method.methodType()));
  }

  /** Continues the current method, then runs the queued ones until one waits. */
  private void resume(Runnable command) {
    isWaiting = false;
    run(command);
    while (!isWaiting && !isClosed) {
      Queued next = queued.poll();
      if (next == null) {
        onEmptied();
        break;
      }
      flowControl.onMethodDequeued(next.bytes());
      current = next.method();
      run(next.command());
    }
  }

  /** The channel is closed: drops the queued methods. */
  void close() {
    isClosed = true;
    PendingReply unsent = pendingReply;
    pendingReply = null;
    if (unsent != null) {
      unsent.onClosed().run();
    }
    queued.forEach(method -> flowControl.onMethodDequeued(method.bytes()));
    countCurrent(0);
    queued.clear();
    onEmptied();
  }

  private void onEmptied() {
    if (holdsMessages) {
      holdsMessages = false;
      endpoint.endStep();
    }
  }

  // ---- waiting for the broker

  /** Continues the current method with the broker's answer; a refusal closes the channel. */
  <T> void await(CompletableFuture<T> answer, Consumer<? super T> then) {
    if (answer.isCompletedExceptionally()) {
      answer.join(); // throws: the client gets this error before the answer to a later frame
    }
    awaitOutcome(
        answer,
        (value, error) -> {
          if (error != null) {
            throw Errors.fromBroker(error);
          }
          then.accept(Objects.requireNonNull(value));
        },
        late -> {});
  }

  /** As {@link #await}, but goes on at once if this node knows the answer. */
  <T> void find(CompletableFuture<T> lookup, Consumer<? super T> then) {
    if (lookup.isDone()) {
      then.accept(lookup.join());
    } else {
      await(lookup, then);
    }
  }

  /** {@link #await} for an answer without a value. */
  void awaitDone(CompletableFuture<?> answer, Runnable then) {
    await(answer.thenApply(nothing -> Boolean.TRUE), done -> then.run());
  }

  /**
   * {@link #await} that passes a refusal to {@code then} too.
   *
   * @param onLate receives the answer if the channel is closed by then
   */
  <T> void awaitOutcome(
      CompletableFuture<T> answer,
      BiConsumer<? super @Nullable T, ? super @Nullable Throwable> then,
      Consumer<? super T> onLate) {
    isWaiting = true;
    events.post(
        answer,
        (value, error) -> {
          if (!isClosed) {
            resume(() -> then.accept(value, error));
          } else if (value != null) {
            onLate.accept(value);
          }
        });
  }

  // ---- replies

  /** Answers the current method when all earlier acks are replicated. */
  void reply(Method method) {
    reply(() -> output.write(method));
  }

  /** {@link #reply(Method)}, unless the client wants no answer. */
  void replyUnless(boolean noWait, Method method) {
    if (!noWait) {
      reply(method);
    }
  }

  /** Runs {@code write} when all earlier acks are replicated; later methods wait until then. */
  void reply(Runnable write) {
    reply(write, () -> {});
  }

  /** As {@link #reply(Runnable)}; runs {@code onClosed} instead if the channel is closed first. */
  void reply(Runnable write, Runnable onClosed) {
    if (acks.isDone()) {
      write.run();
    } else {
      acks.flush(true);
      isWaiting = true;
      pendingReply = new PendingReply(write, onClosed);
    }
  }

  /** The broker has answered acks. */
  void onAckAnswered() {
    PendingReply reply = pendingReply;
    if (reply != null && acks.isDone()) {
      pendingReply = null;
      resume(reply.write());
    }
  }
}
