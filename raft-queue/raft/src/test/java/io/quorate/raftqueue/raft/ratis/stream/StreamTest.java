package io.quorate.raftqueue.raft.ratis.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.raftqueue.thread.DaemonThreads;
import io.quorate.raftqueue.tls.ClusterKey;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Both ends of a stream over a real socket, on a port that also speaks gRPC. */
class StreamTest {

  private static final int MAX_FRAME = 4 << 20;

  /** Replies with the call number and the number of received bytes. */
  private static final class Follower implements AppendService {
    volatile CompletableFuture<Void> gate = CompletableFuture.completedFuture(null);
    volatile boolean maySend = true;

    @Override
    public CompletableFuture<AppendEntriesReplyProto> append(AppendEntriesRequestProto request)
        throws IOException {
      if (request.getLeaderTerm() == 13) {
        throw new IOException("not in this term");
      }
      int bytes =
          request.getEntriesList().stream()
              .mapToInt(entry -> entry.getStateMachineLogEntry().getLogData().size())
              .sum();
      return gate.thenApply(
          open ->
              AppendEntriesReplyProto.newBuilder()
                  .setServerReply(
                      RaftRpcReplyProto.newBuilder()
                          .setCallId(request.getServerRequest().getCallId()))
                  .setMatchIndex(bytes)
                  .build());
    }

    @Override
    public AppendEntriesReplyProto release(
        AppendEntriesRequestProto request, AppendEntriesReplyProto reply) {
      return maySend ? reply : null;
    }

    @Override
    public InstallSnapshotReplyProto install(InstallSnapshotRequestProto request) {
      return InstallSnapshotReplyProto.newBuilder()
          .setRequestIndex(request.getSnapshotChunk().getRequestIndex())
          .build();
    }
  }

  private static final class Answers implements LeaderStream.Listener {
    final BlockingQueue<AppendEntriesReplyProto> appends = new LinkedBlockingQueue<>();
    final BlockingQueue<InstallSnapshotReplyProto> pieces = new LinkedBlockingQueue<>();
    final CompletableFuture<IOException> end = new CompletableFuture<>();

    @Override
    public void onReply(LeaderStream stream, AppendEntriesReplyProto reply) {
      appends.add(reply);
    }

    @Override
    public void onReply(LeaderStream stream, InstallSnapshotReplyProto reply) {
      pieces.add(reply);
    }

    @Override
    public void onEnd(LeaderStream stream, IOException cause) {
      end.complete(cause);
    }

    AppendEntriesReplyProto next() throws InterruptedException {
      AppendEntriesReplyProto reply = appends.poll(10, TimeUnit.SECONDS);
      assertThat(reply).isNotNull();
      return reply;
    }

    IOException awaitEnd() throws Exception {
      return end.get(10, TimeUnit.SECONDS);
    }
  }

  private static final int HANDSHAKE_TIMEOUT_MS = 120_000;

  private final Follower follower = new Follower();
  private Answers answers = new Answers();
  private StreamNegotiator negotiator;
  private Server server;

  @BeforeEach
  void start() throws IOException {
    listen(HANDSHAKE_TIMEOUT_MS);
  }

  private void listen(int handshakeTimeoutMs) throws IOException {
    negotiator = new StreamNegotiator(follower, MAX_FRAME, key(), Map.of());
    server =
        negotiator
            .serve(NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0)))
            .handshakeTimeout(handshakeTimeoutMs, TimeUnit.MILLISECONDS)
            .build()
            .start();
  }

  @AfterEach
  void stop() {
    server.shutdownNow();
    negotiator.close();
  }

  InetSocketAddress address() {
    return new InetSocketAddress("127.0.0.1", server.getPort());
  }

  /** {@link EncryptedStreamTest} has one. */
  @Nullable ClusterKey key() {
    return null;
  }

  LeaderStream open() throws IOException {
    return LeaderStream.open(address(), key(), "answers", answers);
  }

  Socket connect() throws IOException {
    return new Socket("127.0.0.1", server.getPort());
  }

  NettyChannelBuilder channel(NettyChannelBuilder builder) throws IOException {
    return builder.usePlaintext();
  }

  private static AppendEntriesRequestProto request(long call, int... sizes) {
    AppendEntriesRequestProto.Builder request =
        AppendEntriesRequestProto.newBuilder()
            .setServerRequest(RaftRpcRequestProto.newBuilder().setCallId(call));
    for (int size : sizes) {
      request.addEntries(
          LogEntryProto.newBuilder()
              .setStateMachineLogEntry(
                  StateMachineLogEntryProto.newBuilder()
                      .setLogData(ByteString.copyFrom(new byte[size]))));
    }
    return request.build();
  }

  @Test
  void repliesCarryTheirCallNumbers() throws Exception {
    try (LeaderStream stream = open()) {
      for (int call = 0; call < 1_000; call++) {
        stream.send(request(call, call, 3));
      }
      for (int call = 0; call < 1_000; call++) {
        AppendEntriesReplyProto reply = answers.next();
        assertThat(reply.getServerReply().getCallId()).isEqualTo(call);
        assertThat(reply.getMatchIndex()).isEqualTo(call + 3);
      }
    }
    assertThat(answers.awaitEnd()).isNotNull();
  }

  @Test
  void largeAndSmallFramesAlternate() throws Exception {
    try (LeaderStream stream = open()) {
      for (int size : new int[] {3 << 20, 0, 70_000, 1, 2 << 20, 5}) {
        stream.send(request(7, size));
        assertThat(answers.next().getMatchIndex()).isEqualTo(size);
      }
    }
  }

  @Test
  void eachSnapshotChunkHasAReply() throws Exception {
    try (LeaderStream stream = open()) {
      for (int piece = 0; piece < 5; piece++) {
        InstallSnapshotRequestProto.Builder request = InstallSnapshotRequestProto.newBuilder();
        request.getSnapshotChunkBuilder().setRequestIndex(piece);
        stream.send(request.build());
      }
      for (int piece = 0; piece < 5; piece++) {
        InstallSnapshotReplyProto reply = answers.pieces.poll(10, TimeUnit.SECONDS);
        assertThat(reply).isNotNull();
        assertThat(reply.getRequestIndex()).isEqualTo(piece);
      }
      stream.send(request(1, 10));
      assertThat(answers.next().getMatchIndex()).isEqualTo(10);
    }
  }

  /** gRPC closed each stream after its handshake timeout: no snapshot could take longer. */
  @Test
  void aStreamOutlivesTheHandshakeTimeout() throws Exception {
    try (LeaderStream stream = openWithAShortHandshakeTimeout();
        Socket silent = new Socket("127.0.0.1", server.getPort())) {
      assertThat(silent.getInputStream().readAllBytes()).isEmpty(); // until the timeout
      stream.send(request(2, 2));
      assertThat(answers.next().getMatchIndex()).isEqualTo(2);
    }
  }

  /** Returns a stream that has had a reply. Doubles the timeout until a handshake fits into it. */
  private LeaderStream openWithAShortHandshakeTimeout() throws Exception {
    for (int timeoutMs = 500; ; timeoutMs *= 2) {
      stop();
      listen(timeoutMs);
      answers = new Answers();
      try {
        LeaderStream stream = open();
        stream.send(request(1, 1));
        while (answers.appends.poll(10, TimeUnit.MILLISECONDS) == null) {
          if (answers.end.isDone()) {
            throw answers.end.get();
          }
        }
        return stream;
      } catch (IOException e) {
        if (timeoutMs > 30_000) {
          throw e;
        }
      }
    }
  }

  /**
   * Ratis stops an appender with an interrupt. An interrupt during the encryption of a write
   * blocked both threads forever. Each round has a good chance to meet that moment.
   */
  @Test
  void anInterruptEndsASendAtAnyMoment() throws Exception {
    AppendEntriesRequestProto request = request(1, 64 << 10);
    for (int round = 0; round < 10; round++) {
      answers = new Answers();
      try (LeaderStream stream = open()) {
        Thread sender = startUntilFailure(() -> stream.send(request));
        answers.next();
        assertThatAnInterruptEnds(sender);
      }
    }
  }

  /** With a key the follower never answers the handshake. Without a key it never reads. */
  @Test
  void anInterruptEndsTheWaitForASilentFollower() throws Exception {
    try (ServerSocket silent = new ServerSocket()) {
      silent.bind(new InetSocketAddress("127.0.0.1", 0));
      InetSocketAddress address = new InetSocketAddress("127.0.0.1", silent.getLocalPort());
      Thread sender =
          startUntilFailure(
              () -> {
                try (LeaderStream stream = LeaderStream.open(address, key(), "answers", answers)) {
                  while (true) {
                    stream.send(request(1, 1 << 20));
                  }
                }
              });
      silent.setSoTimeout(30_000);
      try (Socket accepted = silent.accept()) {
        assertThat(accepted.getInputStream().read()).isNotNegative();
        assertThatAnInterruptEnds(sender);
      }
    }
  }

  private interface Step {
    void run() throws IOException;
  }

  private static Thread startUntilFailure(Step step) {
    Thread thread =
        DaemonThreads.of(
            () -> {
              try {
                while (true) {
                  step.run();
                }
              } catch (IOException expected) {
                // the stream has ended
              }
            },
            "sender");
    thread.start();
    return thread;
  }

  /** Interrupts on another thread, because the interrupt itself may block. */
  private static void assertThatAnInterruptEnds(Thread sender) throws InterruptedException {
    Thread stopper = DaemonThreads.of(sender::interrupt, "stopper");
    stopper.start();
    sender.join(8_000); // less than the leader waits for a handshake
    assertThat(sender.isAlive()).as("the sender still runs").isFalse();
    stopper.join(8_000);
    assertThat(stopper.isAlive()).as("the interrupt still blocks").isFalse();
  }

  @Test
  void aRejectedAppendEndsTheStreamWithAReason() throws Exception {
    open().send(request(1).toBuilder().setLeaderTerm(13).build());
    assertThat(answers.awaitEnd()).hasMessageContaining("not in this term");
  }

  @Test
  void aReplyThatMayNotBeSentEndsTheStream() throws Exception {
    follower.maySend = false;
    open().send(request(1, 1));
    answers.awaitEnd();
    assertThat(answers.appends).isEmpty();
  }

  @Test
  void aFrameThatIsTooLargeIsRejectedBeforeItIsReceived() throws Exception {
    byte[] header = ByteBuffer.allocate(5).putInt(MAX_FRAME + 2).put(StreamProtocol.APPEND).array();
    assertThat(sendAndReadReply(header)).contains("expected at most " + MAX_FRAME + " bytes");
  }

  @Test
  void anUnknownFrameKindEndsTheStream() throws Exception {
    assertThat(sendAndReadReply(ByteBuffer.allocate(5).putInt(1).put((byte) 99).array()))
        .contains("unknown frame kind 99");
  }

  @Test
  void anInvalidMessageEndsTheStream() throws Exception {
    byte[] frame = ByteBuffer.allocate(9).putInt(5).put(StreamProtocol.APPEND).putInt(-1).array();
    assertThat(sendAndReadReply(frame)).isNotEmpty();
  }

  /** Returns all bytes that the follower sends until it closes the connection. */
  private String sendAndReadReply(byte[] frame) throws IOException {
    try (Socket socket = connect()) {
      socket.setSoTimeout(10_000);
      socket.getOutputStream().write(StreamProtocol.MAGIC.getBytes(StandardCharsets.ISO_8859_1));
      socket.getOutputStream().write(frame);
      InputStream in = socket.getInputStream();
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  @Test
  void theFirstBytesMayArriveOneByOne() throws Exception {
    try (Socket socket = connect()) {
      socket.setTcpNoDelay(true);
      for (byte next : StreamProtocol.MAGIC.getBytes(StandardCharsets.ISO_8859_1)) {
        socket.getOutputStream().write(next);
        Thread.sleep(2);
      }
      byte[] append = request(42, 8).toByteArray();
      socket
          .getOutputStream()
          .write(
              ByteBuffer.allocate(StreamProtocol.HEADER + append.length)
                  .putInt(append.length + 1)
                  .put(StreamProtocol.APPEND)
                  .put(append)
                  .array());
      socket.setSoTimeout(10_000);
      byte[] header = socket.getInputStream().readNBytes(StreamProtocol.HEADER);
      assertThat(header[4]).isEqualTo(StreamProtocol.APPEND_REPLY);
    }
  }

  @Test
  void grpcWorksOnTheSamePort() throws Exception {
    ManagedChannel channel =
        channel(NettyChannelBuilder.forAddress("127.0.0.1", server.getPort())).build();
    try {
      assertThatThrownBy(
              () ->
                  RaftServerProtocolServiceGrpc.newBlockingStub(channel)
                      .withDeadlineAfter(10, TimeUnit.SECONDS)
                      .requestVote(RequestVoteRequestProto.getDefaultInstance()))
          .isInstanceOfSatisfying(
              StatusRuntimeException.class,
              e -> assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.UNIMPLEMENTED));
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void closingEndsABlockedSend() throws Exception {
    follower.gate = new CompletableFuture<>();
    try (ServerSocket stalled = new ServerSocket()) {
      stalled.bind(new InetSocketAddress("127.0.0.1", 0));
      LeaderStream stream =
          LeaderStream.open(
              new InetSocketAddress("127.0.0.1", stalled.getLocalPort()), null, "answers", answers);
      CompletableFuture<Void> sending =
          CompletableFuture.runAsync(
              () -> {
                try {
                  for (int i = 0; i < 100; i++) {
                    stream.send(request(i, 1 << 20));
                  }
                } catch (IOException e) {
                  throw new IllegalStateException(e);
                }
              });
      // Until the network buffers are full.
      while (stream.stalledNanos() < 200_000_000) {
        assertThat(sending).isNotDone();
        Thread.onSpinWait();
      }
      stream.close();
      assertThatThrownBy(() -> sending.get(10, TimeUnit.SECONDS))
          .hasRootCauseInstanceOf(IOException.class);
      answers.awaitEnd();
    }
  }

  @Test
  void idleConnectionsPushEachOtherOutAndLeaveStreamsAlone() throws Exception {
    List<SocketChannel> idle = new ArrayList<>();
    try (LeaderStream stream = open();
        Selector closed = Selector.open()) {
      stream.send(request(1, 1));
      assertThat(answers.appends.poll(30, TimeUnit.SECONDS)).isNotNull();
      for (int i = 0; i <= UnknownConnections.LEAST_LIMIT; i++) {
        SocketChannel next = SocketChannel.open(address());
        idle.add(next);
        next.configureBlocking(false).register(closed, SelectionKey.OP_READ);
      }
      assertThat(closed.select(30_000)).isPositive();
      stream.send(request(2, 1));
      assertThat(answers.appends.poll(30, TimeUnit.SECONDS)).isNotNull();
    } finally {
      for (SocketChannel one : idle) {
        one.close();
      }
    }
  }
}
