package io.quorate.frontend.server;

import static io.quorate.testing.Polling.within;

import com.google.protobuf.ByteString;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.quorate.amqp.protocol.method.BasicDeliver;
import io.quorate.raftqueue.api.memory.MemoryBudget;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.channels.ServerSocketChannel;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class SlowReaderTest {

  /** The reads are too small for the kernel to report the socket as writable. */
  @Test
  void each_small_read_counts_as_progress() throws Exception {
    EventLoopGroup group = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    try (ServerSocketChannel server = ServerSocketChannel.open();
        Socket client = new Socket()) {
      server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      client.setReceiveBufferSize(16 << 10);
      client.connect(server.getLocalAddress());
      Channel channel = new NioSocketChannel(server.accept());
      group.register(channel).sync();
      EventLoop loop = channel.eventLoop();
      NettyTransport socket =
          new NettyTransport(
              channel,
              MemoryBudget.UNLIMITED.output(),
              new Heartbeats(loop, () -> {}, () -> {}),
              128 << 10,
              15_000,
              reason -> {},
              () -> {});
      loop.submit(
              () -> {
                socket.writeContent(
                    1,
                    new BasicDeliver("c", 1, false, "", "q"),
                    ByteString.copyFrom(new byte[2]),
                    ByteString.copyFrom(new byte[24 << 20]));
                socket.flush();
              })
          .sync();
      for (int i = 0; i < 4; i++) {
        long before = loop.submit(socket::sentBytes).get();
        client.getInputStream().skipNBytes(200 << 10);
        within(Duration.ofSeconds(20)).until(() -> loop.submit(socket::sentBytes).get() > before);
      }
    } finally {
      group.shutdownGracefully(0, 5, TimeUnit.SECONDS).sync();
    }
  }
}
