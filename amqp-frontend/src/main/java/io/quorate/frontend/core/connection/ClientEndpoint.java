package io.quorate.frontend.core.connection;

import io.quorate.frontend.core.AmqpSettings;
import io.quorate.frontend.core.Refusals;
import io.quorate.frontend.core.events.EventExchange;
import io.quorate.frontend.core.socket.ClientSocket;
import io.quorate.frontend.core.socket.EventQueue;
import io.quorate.frontend.core.socket.KeptMemory;
import io.quorate.frontend.core.socket.OutputMemory;
import io.quorate.frontend.core.socket.Peer;
import io.quorate.frontend.wire.Decoder;
import io.quorate.frontend.wire.OctetText;
import io.quorate.raftqueue.api.admin.ClientConnections.ClientChannel;
import io.quorate.raftqueue.api.admin.ClientConnections.ClientConnection;
import io.quorate.raftqueue.api.admin.ClientConnections.ClientConsumer;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.rights.AnswerPendingException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A connection of a client, whatever its protocol: what it has, how it waits for the broker, and
 * how it ends. {@link Protocol} has the differences.
 *
 * <pre>
 * HANDSHAKE        ->  OPEN      the client has logged in and chosen a virtual host
 * HANDSHAKE, OPEN  ->  LEAVING   the client closes: its channels and queues are released
 * LEAVING          ->  CLOSED    they are released, or time is up: the client gets its answer
 * HANDSHAKE, OPEN  ->  CLOSING   an error, or the node stops: the client is notified
 * CLOSING          ->  CLOSED    the client has answered, or time is up
 * any              ->  CLOSED    the socket is closed, or is about to be
 * </pre>
 *
 * All calls are made on the connection's thread. Invariant: a connection that ends requeues the
 * deliveries of its channels and deletes its exclusive queues, once.
 */
public final class ClientEndpoint {

  public enum State {
    HANDSHAKE,
    OPEN,
    LEAVING,
    CLOSING,
    CLOSED
  }

  /**
   * What protocols do differently. {@code toString} names the client, with its address, for logs.
   */
  public interface Protocol extends Decoder.Receiver {

    ClientEndpoint endpoint();

    @Override
    default boolean isWaiting() {
      return endpoint().isWaiting();
    }

    default FrontendContext context() {
      return endpoint().context;
    }

    default EventQueue events() {
      return endpoint().events;
    }

    default InboundFlowControl flowControl() {
      return endpoint().flowControl;
    }

    default OutputMemory outputMemory() {
      return endpoint().outputMemory;
    }

    default KeptMemory keptMemory() {
      return endpoint().keptMemory;
    }

    default ConnectionQueues queues() {
      return endpoint().queues;
    }

    /** Null once it is deleted. */
    default @Nullable VhostDefinition vhostDefinition() {
      return context().broker().catalog().vhost(owner().vhost());
    }

    /** See {@link AmqpSettings#maxBodyBytes}. */
    default int maxBodyBytes() {
      return AmqpSettings.maxBodyBytes(context().settings(), vhostDefinition());
    }

    default ConnectionUser owner() {
      return endpoint().owner;
    }

    /** The broker has answered: reads the input that had to wait. */
    void resumeInput();

    /** The socket can be written to again. */
    void onWritable();

    /** The rights of the user may have changed. */
    void onAccessChanged();

    /**
     * Notifies a client that supports it.
     *
     * @param reason why a publisher waits for the broker; null when it waits no more
     */
    default void notifyBlocked(@Nullable String reason) {}

    /** For administration; called while the connection is open. */
    ClientConnection describe();

    /** Closes the connection because of an error, which can be an internal one. */
    void onFailure(RuntimeException failure);

    void closeByOperator(String reason);

    void onTokenExpired();

    /** Such as {@code AMQP 0-9-1}. */
    String protocolName();

    /** Ends the channels. The future completes when their deliveries are requeued. */
    CompletableFuture<?> release();
  }

  private static final Logger log = LoggerFactory.getLogger(ClientEndpoint.class);

  /** How long the input of a closed socket may still wait for the catalog or a turn. */
  private static final long HELD_INPUT_MS = 1_000;

  /** How long the last input of a client may take. A backend is asked about each routing key. */
  private static final long LAST_STEPS_MS = 60_000;

  /** Shorter reads, such as acks and heartbeats, wait for no turn. */
  private static final int LONG_READ_BYTES = 512;

  private static final int MAX_GIVEN_NAME_BYTES = 100;

  private final FrontendContext context;
  private final ClientSocket socket;
  private final Peer peer;
  private final Protocol protocol;
  private final EventQueue events;
  private final InboundFlowControl flowControl;
  private final OutputMemory outputMemory;
  private final KeptMemory keptMemory;
  private final ConnectionQueues queues;
  private final ConnectionUser owner;
  private final ClientLogin login;
  private final CatalogGate gate = new CatalogGate(this);
  private final @Nullable ClientEvents reports;
  private final List<Runnable> flushRequests = new ArrayList<>();
  private final Map<Integer, MessageTap> taps = new HashMap<>(2);

  private State state = State.HANDSHAKE;

  // null until a channel has asked for it
  private @Nullable String givenName;
  // null until it is open
  private @Nullable CostlyWork inputWork;
  private boolean isAccessCheckDue;

  /** Answers of the broker that later input waits for. */
  private int awaited;

  /** Messages that wait for their turn at costly routing. */
  private int unrouted;

  /** Steps that the end of the connection waits for, see {@link #beginStep}. */
  private int unfinished;

  /** The client's close, while steps that it has sent before are {@link #unfinished}. */
  private @Nullable Runnable deferredLeave;

  public ClientEndpoint(
      FrontendContext context, ClientSocket socket, Peer peer, Protocol protocol) {
    this.context = context;
    this.socket = socket;
    this.peer = peer;
    this.protocol = protocol;
    this.events =
        new EventQueue(socket, task -> socket.scheduleBeyondClose(0, task), this::onEvents);
    this.flowControl =
        new InboundFlowControl(
            context,
            socket,
            events,
            protocol::notifyBlocked,
            protocol::resumeInput,
            this::closeByOperator);
    this.outputMemory =
        new OutputMemory(
            context.broker().memory().output(),
            socket,
            events,
            context.settings().millis(AmqpSettings.SEND_TIMEOUT) / 3);
    this.keptMemory =
        new KeptMemory(context.keptBytes(), context.broker().memory().output().limitBytes());
    this.owner = new ConnectionUser(context, peer, socket, this::onTokenExpired);
    this.queues = new ConnectionQueues(context, owner, socket);
    this.login = new ClientLogin(this, context, peer);
    EventExchange exchange = context.monitoring().events();
    this.reports = exchange == null ? null : new ClientEvents(exchange, this);
    socket.schedule(
        context.settings().millis(AmqpSettings.HANDSHAKE_TIMEOUT), this::onHandshakeTimeout);
  }

  public FrontendContext context() {
    return context;
  }

  String name() {
    return socket.figures().name();
  }

  String protocolName() {
    return protocol.protocolName();
  }

  /** What the client calls itself; empty if it has no such name. */
  String givenName() {
    if (givenName == null) {
      Map<String, @Nullable Object> told =
          isOpen() ? protocol.describe().clientProperties() : Map.of();
      givenName =
          told.getOrDefault("connection_name", told.get("client_id")) instanceof String name
              ? OctetText.truncate(name, MAX_GIVEN_NAME_BYTES)
              : "";
    }
    return givenName;
  }

  /**
   * @param channel its number, or 1 in a protocol without channels
   */
  public MessageTap tap(int channel) {
    MessageTap tap = taps.computeIfAbsent(channel, number -> new MessageTap(this, number));
    if (!isReceiving()) {
      tap.close();
    }
    return tap;
  }

  public Peer peer() {
    return peer;
  }

  public ConnectionUser owner() {
    return owner;
  }

  public ClientLogin login() {
    return login;
  }

  public CatalogGate gate() {
    return gate;
  }

  public State state() {
    return state;
  }

  public boolean isOpen() {
    return state == State.OPEN;
  }

  /** Whether input still counts. */
  public boolean isReceiving() {
    return state == State.HANDSHAKE || state == State.OPEN;
  }

  // ---- handshake

  /** The client speaks another protocol, on the same socket: this connection does nothing more. */
  public void abandon() {
    state = State.CLOSED;
    flowControl.stop(); // it may have memory for a read that has waited for its turn
  }

  /** The handshake is complete. */
  public void onOpened() {
    state = State.OPEN;
    inputWork = CostlyWork.of(protocol, CostlyWork.Kind.INPUT);
    log.info("connection {} opened: user '{}', vhost '{}'", protocol, owner.name(), owner.vhost());
    if (reports != null) {
      reports.onOpened(protocol.describe());
    }
  }

  void onLoginChecked(String user, boolean isAccepted) {
    if (reports != null) {
      reports.onLogin(user, isAccepted, protocol.protocolName(), socket.figures());
    }
  }

  /**
   * Tells of a consumer that its queue has accepted. Returns what tells of its end.
   *
   * @param channel its number, in a protocol that has channels
   */
  public Runnable reportConsumer(int channel, ClientConsumer consumer) {
    return reports == null ? () -> {} : reports.onConsumerStarted(channel, consumer);
  }

  private void onHandshakeTimeout() {
    if (state == State.HANDSHAKE) {
      log.warn("connection {}: not open in time, closing it", protocol);
      drop();
    }
  }

  // ---- waiting for the broker

  /** Whether later input has to wait; {@link Protocol#resumeInput} follows. */
  public boolean isWaiting() {
    return (awaited > 0 || flowControl.isAwaitingTurn()) && isReceiving();
  }

  /** Goes on with the broker's answer, unless the connection has ended. Later input waits. */
  public <T> void await(CompletableFuture<T> answer, Consumer<? super T> then) {
    awaitOutcome(
        answer,
        (value, error) -> {
          if (value == null) {
            throw Refusals.of(error);
          }
          then.accept(value);
        });
  }

  /** {@link #await} that passes an error to {@code then} too. */
  public <T> void awaitOutcome(
      CompletableFuture<T> answer,
      BiConsumer<? super @Nullable T, ? super @Nullable Throwable> then) {
    awaited++;
    flowControl.pause(InboundFlowControl.Reason.AWAITED_ANSWER);
    events.post(
        answer,
        (value, error) -> {
          awaited--;
          if (isReceiving()) {
            then.accept(value, error);
          }
          if (awaited == 0 && isReceiving()) {
            gate.resume();
          }
          if (awaited == 0 && isReceiving()) {
            flowControl.resume(InboundFlowControl.Reason.AWAITED_ANSWER);
            protocol.resumeInput();
          }
        });
  }

  /** Keeps later input, and the close of the connection, behind a message that awaits its turn. */
  public void awaitRouting(CompletableFuture<Boolean> routed) {
    unrouted++;
    await(routed, done -> unrouted--);
  }

  /** For an answer that needs the broker only now and then. */
  <T> void awaitUnlessDone(CompletableFuture<T> answer, Consumer<? super T> then) {
    if (answer.isDone()) {
      then.accept(answer.join());
    } else {
      await(answer, then);
    }
  }

  /** Counts a channel or a session, then opens it. The connection fails if a limit is reached. */
  public void addChannel(int number, Runnable open) {
    awaitUnlessDone(
        owner.reserveChannel(),
        isWithinLimit -> {
          owner.addChannel(isWithinLimit);
          if (reports != null) {
            reports.onChannelOpened(number);
          }
          open.run();
        });
  }

  public void removeChannel(int number) {
    owner.removeChannel();
    MessageTap tap = taps.remove(number);
    if (tap != null) {
      tap.close();
    }
    if (reports != null) {
      reports.onChannelClosed(number);
    }
  }

  // ---- waiting for a backend that decides rights

  /**
   * Completes when the step that has thrown can be repeated. A close of the client waits for the
   * step.
   */
  public CompletableFuture<Boolean> awaitArrival(AnswerPendingException pending) {
    CompletableFuture<Boolean> arrived = new CompletableFuture<>();
    beginStep();
    events.post(
        pending.arrival(),
        (done, error) -> {
          arrived.complete(true);
          endStep();
        });
    return arrived;
  }

  /**
   * Runs a step that checks rights first, and again after each answer that it needs. Later input
   * waits.
   */
  public void runChecked(Runnable step) {
    try {
      step.run();
    } catch (AnswerPendingException pending) {
      await(awaitArrival(pending), arrived -> runChecked(step));
    }
  }

  /**
   * As {@link #runChecked} for one name after the other: there may be more than answers are kept.
   */
  public <T> void checkEach(List<T> names, Consumer<T> check, Runnable then) {
    Queue<T> left = new ArrayDeque<>(names);
    runChecked(
        () -> {
          while (!left.isEmpty()) {
            check.accept(left.element());
            left.remove();
          }
          then.run();
        });
  }

  // ---- bursts

  /**
   * Passes a read to the decoder, which keeps it for later if the thread has had enough of them.
   */
  public void onRead(ByteBuffer octets, Consumer<ByteBuffer> decoder) {
    gate.onRead();
    CostlyWork work = inputWork;
    if (work == null || octets.remaining() < LONG_READ_BYTES) {
      decoder.accept(octets);
    } else {
      if (!work.admits(() -> work.run(this::onTurnOfInput))) {
        flowControl.pause(InboundFlowControl.Reason.AWAITED_THREAD);
      }
      work.run(() -> decoder.accept(octets));
    }
    updateInputMemory();
  }

  /**
   * Decodes a read of a WebSocket, now or in its turn. It can hold thousands of frames, each of
   * which is too short for a turn in {@link #onRead}, or never gets there.
   */
  public void onReadOfFrames(int bytes, Runnable decoder) {
    if (bytes < LONG_READ_BYTES) {
      decoder.run();
      return;
    }
    CostlyWork work = CostlyWork.of(protocol, CostlyWork.Kind.FRAMES, Runnable::run);
    if (work.hasTime()) {
      work.run(decoder);
    } else {
      flowControl.pause(InboundFlowControl.Reason.AWAITED_FRAMES);
      work.awaitTurn(
          () -> {
            flowControl.resume(InboundFlowControl.Reason.AWAITED_FRAMES);
            work.run(decoder);
          });
    }
  }

  private void onTurnOfInput() {
    flowControl.resume(InboundFlowControl.Reason.AWAITED_THREAD);
    protocol.resumeInput();
  }

  /** Runs a task once at the end of the current burst. */
  public void requestFlush(Runnable flush) {
    flushRequests.add(flush);
  }

  /** All input that was read is handled: sends what it caused. */
  public void onReadComplete() {
    endBurst();
    flowControl.onReadComplete();
  }

  /** The socket can be written to again. */
  public void onWritable() {
    flowControl.onWritable();
    outputMemory.onWritable();
    run(protocol::onWritable);
    endBurst();
  }

  private void onEvents() {
    events.handleAll(protocol::onFailure);
    endBurst();
  }

  private void endBurst() {
    // a flush may request another one
    for (int i = 0; i < flushRequests.size(); i++) {
      run(flushRequests.get(i));
    }
    flushRequests.clear();
    socket.flush();
    outputMemory.update();
    flowControl.onFlushed();
    updateInputMemory();
  }

  /** After each read from the socket: decides whether the node has memory for another one. */
  public void updateInputMemory() {
    // A frame that waits for the broker has left its decoder, and must keep its memory.
    if (awaited == 0 || !isReceiving()) {
      flowControl.updateMemory();
    }
  }

  private void run(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException e) {
      protocol.onFailure(e);
    }
  }

  // ---- for administrators

  /** Null if the connection is not open. */
  public @Nullable ClientConnection describe() {
    return isOpen() ? protocol.describe() : null;
  }

  /** Adds what connections of all protocols have. */
  public ClientConnection describe(
      int channelMax,
      int frameMax,
      int heartbeatSeconds,
      Map<String, @Nullable Object> clientProperties,
      List<ClientChannel> channels) {
    ClientSocket.SocketFigures figures = socket.figures();
    return new ClientConnection(
        figures.name(),
        owner.name(),
        owner.vhost(),
        flowControl.isBlocked() ? "blocked" : "running",
        protocol.protocolName(),
        login.mechanism(),
        peer.encrypted(),
        figures.host(),
        figures.port(),
        figures.peerHost(),
        figures.peerPort(),
        figures.connectedAtMs(),
        channelMax,
        frameMax,
        heartbeatSeconds,
        clientProperties,
        figures.receivedBytes(),
        figures.sentBytes(),
        channels);
  }

  public void closeByOperator(String reason) {
    protocol.closeByOperator(reason);
    endBurst();
  }

  /** Users or virtual hosts have changed. */
  public void onAccessChanged() {
    if (!isAccessCheckDue) {
      isAccessCheckDue = true;
      inTurn(this::checkAccess);
    }
  }

  /** For what can happen to thousands of connections at once. */
  public void inTurn(Runnable task) {
    if (!isOpen()) {
      task.run();
      return;
    }
    CostlyWork work = CostlyWork.of(protocol, CostlyWork.Kind.UPKEEP);
    if (work.hasTime()) {
      work.run(task);
    } else {
      work.awaitTurn(() -> work.run(task));
    }
  }

  private void checkAccess() {
    isAccessCheckDue = false;
    if (isOpen()) {
      run(
          () -> {
            owner.access();
            if (!owner.isExternal()) {
              protocol.onAccessChanged();
            }
          });
      endBurst();
    }
  }

  private void onTokenExpired() {
    protocol.onTokenExpired();
    endBurst();
  }

  // ---- the end

  /** Keeps the client's close, and the end of its socket, waiting until {@link #endStep}. */
  public void beginStep() {
    unfinished++;
  }

  public void endStep() {
    events.post(
        () -> { // behind the step, which may have to wait again
          if (--unfinished == 0 && deferredLeave != null) {
            deferredLeave.run();
          }
        });
  }

  /**
   * The client closes: answered when deliveries are requeued and exclusive queues deleted.
   *
   * @param reason for the log
   */
  public void leave(String reason, Runnable answer) {
    if (unfinished == 0) {
      leaveNow(reason, answer);
    } else if (deferredLeave == null) {
      Runnable later = () -> leaveNow(reason, answer);
      deferredLeave = later;
      socket.schedule(LAST_STEPS_MS, () -> events.post(later));
    }
  }

  private void leaveNow(String reason, Runnable answer) {
    if (isReceiving()) {
      events.post(release(State.LEAVING), (done, error) -> answerClose(reason, answer));
      socket.schedule(closeTimeoutMs(), () -> answerClose(reason, answer));
    }
  }

  private void answerClose(String reason, Runnable answer) {
    if (state == State.LEAVING) {
      log.info("connection {} closed by the client: {}", protocol, reason);
      answer.run();
      state = State.CLOSED;
      // as in RabbitMQ: several threads of a client may close at once, and each awaits its answer
      socket.closeAfterPeer(closeTimeoutMs());
    }
  }

  /**
   * Ends the connection because of an error, or since the node stops.
   *
   * @param reason for the log
   * @param notice writes the reason, and returns whether the client is going to answer. {@link
   *     #drop} follows then
   */
  public void close(String reason, BooleanSupplier notice) {
    if (isReceiving()) {
      log.warn("connection {} closed: {}", protocol, reason);
      if (notice.getAsBoolean()) {
        release(State.CLOSING);
        socket.schedule(closeTimeoutMs(), this::drop);
      } else {
        drop();
      }
    }
  }

  /** Closes the socket after what was written is sent. */
  public void drop() {
    if (state != State.CLOSED) {
      release(State.CLOSED);
      socket.close();
    }
  }

  /** The node stops. */
  public void shutDown() {
    if (state == State.CLOSED) {
      socket.close();
    } else {
      protocol.onFailure(Refusals.shuttingDown());
    }
    endBurst();
  }

  /**
   * The socket is closed.
   *
   * @param reason for the log
   */
  public void onDisconnected(String reason) {
    outputMemory.close();
    inTurn(() -> endAfterInput(reason));
  }

  private void endAfterInput(String reason) {
    if (!isHoldingInput()) {
      finishInput();
    }
    if (isHoldingInput()) {
      // A WebSocket closes although it is not read, and so can overtake its last messages.
      endAfterHeldInput(reason, LAST_STEPS_MS);
    } else {
      endDisconnected(reason);
    }
  }

  private void endAfterHeldInput(String reason, long leftMs) {
    socket.scheduleBeyondClose(
        HELD_INPUT_MS,
        () -> {
          if (isOpen() && unfinished > 0 && leftMs > HELD_INPUT_MS) {
            endAfterHeldInput(reason, leftMs - HELD_INPUT_MS);
          } else {
            endDisconnected(reason);
          }
        });
  }

  private boolean isHoldingInput() {
    return isOpen() && (gate.isHolding() || unfinished > 0 || unrouted > 0);
  }

  private void finishInput() {
    if (flowControl.isAwaitingTurn()) { // what was read counts: acks, or a last DISCONNECT
      flowControl.stop();
      run(protocol::resumeInput);
    }
  }

  private void endDisconnected(String reason) {
    finishInput();
    switch (state) {
      case HANDSHAKE -> log.debug("connection {}: {} before it was open", protocol, reason);
      case OPEN, LEAVING -> log.warn("connection {}: {}", protocol, reason);
      case CLOSING, CLOSED -> {
        // the end is logged already
      }
    }
    release(State.CLOSED);
  }

  /** Releases what the connection has, unless it was done before. */
  private CompletableFuture<?> release(State next) {
    boolean isFirst = isReceiving();
    state = next;
    if (!isFirst) {
      return CompletableFuture.completedFuture(null);
    }
    flowControl.stop();
    CompletableFuture<?> released = protocol.release();
    taps.values().forEach(MessageTap::close);
    keptMemory.close();
    owner.release();
    if (reports != null) {
      reports.onClosed();
    }
    return CompletableFuture.allOf(released, queues.deleteExclusive());
  }

  private int closeTimeoutMs() {
    return context.settings().millis(AmqpSettings.CLOSE_TIMEOUT);
  }
}
