package io.quorate.raftqueue.link;

import io.quorate.raftqueue.raft.ratis.stream.StreamNegotiator;
import io.quorate.raftqueue.settings.SettingValues;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandler;

/** A real link server on a port of its own. */
public final class TestLinkServer implements AutoCloseable {

  final AtomicInteger accepted = new AtomicInteger();
  final LinkServer links;
  private final Server server;

  public TestLinkServer(RecordingListener events, SettingValues settings) throws Exception {
    links = new LinkServer(new LinkIdentity("c", 1, 1), () -> events, settings);
    server =
        new StreamNegotiator(TestPort.NO_REPLICAS, 1, null, Map.of(LinkServer.MAGIC, this::accept))
            .serve(NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0)))
            .addService(links.service())
            .build()
            .start();
  }

  private ChannelHandler accept() {
    accepted.incrementAndGet();
    return links.accept();
  }

  public int port() {
    return server.getPort();
  }

  @Override
  public void close() {
    links.close();
    server.shutdownNow();
  }
}
