package io.quorate.amqp.channel;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.quorate.amqp.connection.Connection;
import io.quorate.amqp.connection.Transport;
import io.quorate.amqp.protocol.FrameDecoder;
import io.quorate.amqp.protocol.FrameWriter;
import io.quorate.amqp.protocol.Method;
import io.quorate.amqp.protocol.ProtocolConstants;
import io.quorate.amqp.protocol.method.BasicPublish;
import io.quorate.amqp.protocol.method.BasicQos;
import io.quorate.amqp.protocol.method.ChannelOpen;
import io.quorate.amqp.protocol.method.ConnectionOpen;
import io.quorate.amqp.protocol.method.ConnectionStartOk;
import io.quorate.amqp.protocol.method.ConnectionTuneOk;
import io.quorate.frontend.core.connection.ClientEndpoint;
import io.quorate.frontend.core.connection.FrontendContext;
import io.quorate.frontend.core.connection.UsageCounts;
import io.quorate.frontend.core.events.Monitoring;
import io.quorate.frontend.core.metrics.FrontendMetrics;
import io.quorate.frontend.core.socket.ClientSocket;
import io.quorate.frontend.core.socket.Peer;
import io.quorate.frontend.transform.Transformations;
import io.quorate.frontend.wire.ByteArrayWriter;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.login.Login;
import io.quorate.raftqueue.api.memory.MemoryBudget;
import io.quorate.raftqueue.api.memory.PublisherBudget;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.api.stats.MessageCounts;
import io.quorate.raftqueue.api.stats.QueueStats;
import io.quorate.raftqueue.settings.SettingValues;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A connection with its channel 1 open, a broker whose answers a test controls, and a socket whose
 * timers a test runs: no test waits for time to pass.
 */
final class StubbedConnection {

  /** A timer of the connection. */
  record Scheduled(long delayMs, Runnable task) {}

  private static final int FRAME_MAX = 131_072;
  private static final UserDefinition USER =
      new UserDefinition("user", null, Set.of(), Map.of("/", Permissions.ALL), Map.of(), 1);

  final List<Method> written = new ArrayList<>();
  final List<Scheduled> scheduled = new ArrayList<>();
  PublisherBudget budget = PublisherBudget.UNLIMITED;
  final MemoryBudget memory = new MemoryBudget(Long.MAX_VALUE, 1L << 40);
  boolean reading = true;
  int contents;
  long unsentBytes;
  boolean isWritable = true;

  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
  private final FrameDecoder decoder = FrameDecoder.forClient(FRAME_MAX);
  private final Connection connection;

  /** With a client that supports {@code connection.blocked}. */
  StubbedConnection(SettingValues config, InvocationHandler ofBroker, InvocationHandler ofCatalog) {
    this(config, Map.of("connection.blocked", true), ofBroker, ofCatalog);
  }

  /**
   * The handlers answer the calls of the broker and of its catalog.
   *
   * @param capabilities that the client announces
   */
  StubbedConnection(
      SettingValues config,
      Map<String, Object> capabilities,
      InvocationHandler ofBroker,
      InvocationHandler ofCatalog) {
    Catalog catalog =
        stub(
            Catalog.class,
            (proxy, method, arguments) ->
                switch (method.getName()) {
                  case "vhost" -> new VhostDefinition("/", Map.of());
                  case "user" -> USER;
                  case "membership" -> Membership.NONE;
                  case "accessVersion" -> 1L;
                  default -> ofCatalog.invoke(proxy, method, arguments);
                });
    Broker broker =
        stub(
            Broker.class,
            (proxy, method, arguments) ->
                switch (method.getName()) {
                  case "clusterName" -> "test";
                  case "catalog" -> catalog;
                  case "messageCounts" -> new MessageCounts(catalog);
                  case "memory" -> memory;
                  case "find", "withoutLost", "isCatalogCurrent", "records" ->
                      InvocationHandler.invokeDefault(proxy, method, arguments);
                  case "newPublisherBudget" -> budget;
                  case "authenticate" ->
                      CompletableFuture.completedFuture(new Login(USER, Login.NEVER));
                  default -> ofBroker.invoke(proxy, method, arguments);
                });
    FrontendContext context =
        new FrontendContext(
            config,
            broker,
            new FrontendMetrics(new SimpleMeterRegistry()),
            System::nanoTime,
            prefix -> prefix + "1",
            new UsageCounts(),
            new Transformations(1_000),
            Monitoring.NONE);
    connection =
        new Connection(
            context,
            stub(Transport.class, (proxy, method, arguments) -> onTransport(method, arguments)),
            new Peer("", "test", () -> true, false, () -> null),
            decoder,
            Channel::new);
    login(capabilities);
  }

  private @Nullable Object onTransport(
      java.lang.reflect.Method method, @Nullable Object @Nullable [] arguments) {
    switch (method.getName()) {
      case "execute" -> tasks.add((Runnable) arguments[0]);
      case "schedule", "scheduleBeyondClose" ->
          scheduled.add(new Scheduled((long) arguments[0], (Runnable) arguments[1]));
      case "setReading" -> reading = (boolean) arguments[0];
      case "writeMethod" -> written.add((Method) arguments[1]);
      case "writeContent" -> contents++;
      case "isWritable" -> {
        return isWritable;
      }
      case "figures" -> {
        QueueStats.Traffic none = new QueueStats.Traffic(0, 0);
        return new ClientSocket.SocketFigures("node", 5672, "client", 40_000, 0, none, none);
      }
      case "unsentBytes" -> {
        return unsentBytes;
      }
      default -> {
        // of no interest to any test
      }
    }
    Class<?> result = method.getReturnType();
    return result == boolean.class ? (Object) true : result == long.class ? 0L : null;
  }

  private void login(Map<String, Object> capabilities) {
    connection.onProtocolHeader();
    byte[] login = "\0user\0password".getBytes(StandardCharsets.UTF_8);
    send(0, new ConnectionStartOk(Map.of("capabilities", capabilities), "PLAIN", login, "en_US"));
    send(0, new ConnectionTuneOk(10, FRAME_MAX, 0));
    send(0, new ConnectionOpen("/"));
    send(1, new ChannelOpen());
    written.clear();
    scheduled.clear();
  }

  @SuppressWarnings("unchecked")
  private static <T> T stub(Class<T> type, InvocationHandler handler) {
    return (T) Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler);
  }

  void send(int channel, Method method) {
    ByteArrayWriter out = new ByteArrayWriter();
    FrameWriter.method(out, channel, method);
    FrameDecoder.forClient(FRAME_MAX).feed(ByteBuffer.wrap(out.toByteArray()), connection);
    runTasks();
  }

  /** A content header without properties, of an empty body. */
  void sendEmptyContent(int channel) {
    ByteBuffer header =
        ByteBuffer.allocate(14).putShort((short) ProtocolConstants.CLASS_BASIC).rewind();
    connection.onFrame(ProtocolConstants.FRAME_HEADER, channel, header);
    runTasks();
  }

  /** Publishes empty messages that arrive in one read. */
  void sendInOneRead(int messages) {
    decoder.feed(encode(messages), connection);
    runTasks();
  }

  void requestInOneRead(int count) {
    ByteArrayWriter out = new ByteArrayWriter();
    for (int i = 0; i < count; i++) {
      FrameWriter.method(out, 1, new BasicQos(0, 1, false));
    }
    decoder.feed(ByteBuffer.wrap(out.toByteArray()), connection);
    runTasks();
  }

  /** As {@link #sendInOneRead}, but the real time of the work counts. */
  void sendInTurn(int messages) {
    connection.endpoint().onRead(encode(messages), octets -> decoder.feed(octets, connection));
    runTasks();
  }

  /** As {@link #sendInTurn}, with each octet in a WebSocket frame of its own. */
  void sendInTinyFrames(int messages) {
    ByteBuffer all = encode(messages);
    ClientEndpoint endpoint = connection.endpoint();
    endpoint.onReadOfFrames(
        all.limit(),
        () -> {
          for (int i = 0; i < all.limit(); i++) {
            endpoint.onRead(all.slice(i, 1), octets -> decoder.feed(octets, connection));
          }
        });
    runTasks();
  }

  private static ByteBuffer encode(int messages) {
    ByteArrayWriter out = new ByteArrayWriter();
    for (int i = 0; i < messages; i++) {
      FrameWriter.content(
          out,
          1,
          new BasicPublish("", "q", false, false),
          ByteBuffer.allocate(2),
          ByteBuffer.allocate(0),
          FRAME_MAX);
    }
    return ByteBuffer.wrap(out.toByteArray());
  }

  void onReturned(long bytes) {
    connection.flowControl().onReturned(bytes);
  }

  /** Work such as the end of a lost connection. */
  void keepUp(Runnable task) {
    connection.endpoint().inTurn(task);
  }

  void disconnect() {
    connection.endpoint().onDisconnected("gone");
  }

  /** Ends a read from the socket, while the client has not read {@code bytes} of the output. */
  void completeRead(long bytes) {
    unsentBytes = bytes;
    connection.endpoint().onReadComplete();
  }

  /** The client has read all output. */
  void drainOutput() {
    unsentBytes = 0;
    isWritable = true;
    connection.endpoint().onWritable();
  }

  /** Runs the tasks of the connection's thread. */
  void runTasks() {
    Runnable task;
    while ((task = tasks.poll()) != null) {
      task.run();
    }
  }

  boolean isClosed() {
    return connection.endpoint().state() == ClientEndpoint.State.CLOSED;
  }

  /** Runs timers and tasks. The pause after a costly message has a real timer. */
  void runUntil(BooleanSupplier condition) throws InterruptedException {
    while (!condition.getAsBoolean()) {
      if (!scheduled.isEmpty()) {
        scheduled.remove(0).task().run();
      }
      runTasks();
      Thread.sleep(1);
    }
  }
}
