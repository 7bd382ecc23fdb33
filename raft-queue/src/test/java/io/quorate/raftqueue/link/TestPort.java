package io.quorate.raftqueue.link;

import io.quorate.raftqueue.api.tls.ClusterKey;
import io.quorate.raftqueue.raft.ratis.stream.AppendService;
import io.quorate.raftqueue.raft.ratis.stream.StreamNegotiator;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandler;

/** A Raft port without replicas. */
public final class TestPort implements AutoCloseable {

  static final AppendService NO_REPLICAS =
      (AppendService)
          Proxy.newProxyInstance(
              AppendService.class.getClassLoader(),
              new Class<?>[] {AppendService.class},
              (proxy, method, arguments) -> {
                throw new IOException("no replicas");
              });

  private final Server server;

  public TestPort(ClusterKey key, Map<String, Supplier<ChannelHandler>> protocols)
      throws IOException {
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .protocolNegotiator(new StreamNegotiator(NO_REPLICAS, 1, key, protocols))
            .build()
            .start();
  }

  public static void await(BooleanSupplier condition) throws InterruptedException {
    long end = System.nanoTime() + Duration.ofSeconds(60).toNanos();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - end > 0) {
        throw new AssertionError("waited too long");
      }
      Thread.sleep(10);
    }
  }

  public int port() {
    return server.getPort();
  }

  @Override
  public void close() {
    server.shutdownNow();
  }
}
