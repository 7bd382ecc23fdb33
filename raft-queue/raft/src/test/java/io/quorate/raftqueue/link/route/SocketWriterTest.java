package io.quorate.raftqueue.link.route;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.link.TestPort;
import io.quorate.raftqueue.tls.ClusterKey;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInboundHandlerAdapter;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelOption;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.OpenSsl;
import org.apache.ratis.thirdparty.io.netty.util.ReferenceCountUtil;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
class SocketWriterTest {

  private static final String MAGIC = "frames..";

  private final CompletableFuture<SocketWriter> accepted = new CompletableFuture<>();

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void framesKeepTheirOrderWhenTheSocketFillsAndEmpties(boolean hasKey) throws Exception {
    ClusterKey key = hasKey ? ClusterKey.random() : null;
    boolean hasDirectWrites = !hasKey || OpenSsl.isAvailable();
    try (TestPort port = new TestPort(key, Map.of(MAGIC, Acceptor::new));
        SocketChannel socket = SocketChannel.open(new InetSocketAddress("127.0.0.1", port.port()));
        ByteChannel reader = Route.direct("127.0.0.1", port.port()).enter(socket, key)) {
      reader.write(StandardCharsets.ISO_8859_1.encode(MAGIC));
      SocketWriter writer = accepted.get();
      Random sent = new Random(1);
      Random expected = new Random(1);
      assertThat(writer.send(frame(sent))).as("the first frame is direct").isFalse();
      assertNext(reader, frame(expected));
      for (int round = 0; round < 5; round++) {
        TestPort.await(() -> writer.isFree() == hasDirectWrites);
        int direct = 0;
        while (writer.send(frame(sent))) {
          direct++;
        }
        assertThat(direct > 0).isEqualTo(hasDirectWrites);
        for (int i = 0; i < 200; i++) {
          writer.send(frame(sent));
          assertNext(reader, frame(expected));
        }
        for (int i = 0; i <= direct; i++) {
          assertNext(reader, frame(expected));
        }
      }
      socket.shutdownOutput(); // the other end closes then
      assertThat(reader.read(ByteBuffer.allocate(1))).isNegative();
      TestPort.await(() -> !writer.trySend(new byte[1]));
    }
  }

  private static byte[] frame(Random random) {
    int most = SocketWriter.DIRECT_BYTES;
    byte[] frame = new byte[random.nextBoolean() ? most : 1 + random.nextInt(most)];
    random.nextBytes(frame);
    return frame;
  }

  private static void assertNext(ByteChannel reader, byte[] frame) throws Exception {
    ByteBuffer read = ByteBuffer.allocate(frame.length);
    while (read.hasRemaining()) {
      assertThat(reader.read(read)).isPositive();
    }
    assertThat(read.array()).isEqualTo(frame);
  }

  private final class Acceptor extends ChannelInboundHandlerAdapter {
    @Override
    public void handlerAdded(ChannelHandlerContext context) {
      context.channel().config().setOption(ChannelOption.SO_SNDBUF, 128 << 10);
      accepted.complete(new SocketWriter(context));
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      ReferenceCountUtil.release(message);
    }
  }
}
