package io.quorate.node.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.core.read.ListAppender;
import ch.qos.logback.core.spi.FilterReply;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcHttp2ConnectionHandler;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandler;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInitializer;
import org.apache.ratis.thirdparty.io.netty.channel.nio.NioEventLoop;
import org.apache.ratis.thirdparty.io.netty.channel.nio.NioEventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.socket.nio.NioServerSocketChannel;
import org.apache.ratis.thirdparty.io.netty.util.AsciiString;
import org.apache.ratis.thirdparty.io.netty.util.IllegalReferenceCountException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

class ExpectedRaftErrorFilterTest {

  private final ExpectedRaftErrorFilter filter = new ExpectedRaftErrorFilter();

  private FilterReply decide(Throwable failure) {
    return filter.decide(
        null, new LoggerContext().getLogger("any"), Level.ERROR, "failed", null, failure);
  }

  @Test
  void dropsErrorsOfEveryStop() {
    ServerNotReadyException closing = new ServerNotReadyException("CLOSING");
    assertThat(decide(closing)).isEqualTo(FilterReply.DENY);
    assertThat(decide(new CompletionException(closing))).isEqualTo(FilterReply.DENY);
    assertThat(
            decide(
                new IllegalStateException(
                    "n1@group-SegmentedRaftLog is expected to be opened but it is CLOSED")))
        .isEqualTo(FilterReply.DENY);
  }

  @Test
  void findsTheThrowableAmongTheArguments() {
    Logger logger = new LoggerContext().getLogger("any");
    Object[] arguments = {"group", "request", new ServerNotReadyException("CLOSING")};

    assertThat(filter.decide(null, logger, Level.ERROR, "{}: failed {}", arguments, null))
        .isEqualTo(FilterReply.DENY);
    assertThat(filter.decide(null, logger, Level.ERROR, "{}", new Object[] {"x"}, null))
        .isEqualTo(FilterReply.NEUTRAL);
    assertThat(filter.decide(null, logger, Level.ERROR, "x", new Object[0], null))
        .isEqualTo(FilterReply.NEUTRAL);
  }

  @Test
  void dropsTheStackTraceOfAFailedTransfer() throws Exception {
    Class<?> transfers = Class.forName("org.apache.ratis.server.impl.TransferLeadership");
    Logger logger = new LoggerContext().getLogger(transfers);
    Object[] arguments = {"n1@group", new IOException("UNAVAILABLE: io exception")};

    assertThat(filter.decide(null, logger, Level.WARN, "{}: Failed", arguments, null))
        .isEqualTo(FilterReply.DENY);
    assertThat(filter.decide(null, logger, Level.INFO, "{}: begins {}", new Object[] {1, 2}, null))
        .isEqualTo(FilterReply.NEUTRAL);
  }

  /** Seen on a full disk. The same error of a defect has another class and stays. */
  @Test
  void dropsTheStackTraceOfAnUnwrittenVote() throws Exception {
    Class<?> elections = Class.forName("org.apache.ratis.server.impl.LeaderElection");
    Logger logger = new LoggerContext().getLogger(elections);
    Object[] full = {"n1@group", "RUNNING", new IOException("No space left on device")};
    Object[] defect = {"n1@group", "RUNNING", new IllegalStateException("a defect")};

    assertThat(filter.decide(null, logger, Level.ERROR, "{}: Failed, state={}", full, null))
        .isEqualTo(FilterReply.DENY);
    assertThat(filter.decide(null, logger, Level.ERROR, "{}: Failed, state={}", defect, null))
        .isEqualTo(FilterReply.NEUTRAL);
  }

  /** Seen in the chaos suite: large messages, the leader's power cut, seed 5. */
  @Test
  void dropsTheErrorOfAReplyWhileTheLeaderStepsDown() {
    IllegalStateException tooMany = new IllegalStateException("available = -1 < 0");
    assertThat(decide(tooMany)).isEqualTo(FilterReply.NEUTRAL);
    tooMany.setStackTrace(
        new StackTraceElement[] {
          new StackTraceElement(
              "org.apache.ratis.util.ResourceSemaphore", "release", "ResourceSemaphore.java", 1),
          new StackTraceElement(
              "org.apache.ratis.server.impl.PendingRequests$RequestLimits",
              "release",
              "PendingRequests.java",
              1)
        });
    assertThat(decide(tooMany)).isEqualTo(FilterReply.DENY);
  }

  @Test
  @Timeout(30)
  void dropsTheStackTraceOfAConnectionThatMeetsTheStop() throws Exception {
    Logger logger = (Logger) LoggerFactory.getLogger(ChannelInitializer.class);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.addAppender(log);
    logger.setLevel(Level.WARN);
    try {
      stopAServerWhileItAccepts();
    } finally {
      logger.setLevel(null);
      logger.detachAppender(log);
    }

    assertThat(log.list)
        .extracting(event -> decide(((ThrowableProxy) event.getThrowableProxy()).getThrowable()))
        .containsExactly(FilterReply.DENY);
  }

  /**
   * A server closes its negotiator when it has released its resources, and still counts as running.
   */
  private static void stopAServerWhileItAccepts() throws Exception {
    NioEventLoopGroup acceptor = new NioEventLoopGroup(1);
    NioEventLoopGroup workers = new NioEventLoopGroup(1);
    CompletableFuture<Void> isStopping = new CompletableFuture<>();
    try (Socket client = new Socket()) {
      ProtocolNegotiator negotiator =
          new ProtocolNegotiator() {
            @Override
            public AsciiString scheme() {
              return AsciiString.of("http");
            }

            @Override
            public ChannelHandler newHandler(GrpcHttp2ConnectionHandler handler) {
              return handler;
            }

            @Override
            public void close() {
              isStopping.complete(null);
              workers.submit(() -> {}).syncUninterruptibly();
            }
          };
      Server server =
          NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
              .channelType(NioServerSocketChannel.class)
              .bossEventLoopGroup(acceptor)
              .workerEventLoopGroup(workers)
              .protocolNegotiator(negotiator)
              .build()
              .start();
      NioEventLoop worker = (NioEventLoop) workers.next();
      worker.execute(isStopping::join);
      awaitPendingTasks(worker, 0);
      client.connect(server.getListenSockets().get(0));
      awaitPendingTasks(worker, 1);
      server.shutdown().awaitTermination();
      assertThat(client.getInputStream().read()).as("the connection is closed").isEqualTo(-1);
    } finally {
      isStopping.complete(null);
      acceptor.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
      workers.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
    }
  }

  private static void awaitPendingTasks(NioEventLoop loop, int count) throws InterruptedException {
    while (loop.pendingTasks() != count) {
      Thread.sleep(1);
    }
  }

  @Test
  void keepsEverythingElse() {
    assertThat(decide(new IllegalReferenceCountException(0, 1))).isEqualTo(FilterReply.NEUTRAL);
    assertThat(decide(new IllegalStateException("a defect"))).isEqualTo(FilterReply.NEUTRAL);
    assertThat(decide(null)).isEqualTo(FilterReply.NEUTRAL);
  }
}
