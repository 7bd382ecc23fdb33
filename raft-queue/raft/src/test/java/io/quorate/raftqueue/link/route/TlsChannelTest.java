package io.quorate.raftqueue.link.route;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.raftqueue.tls.ClusterKey;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.SocketChannel;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLServerSocket;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.OpenSsl;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.OpenSslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContextBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The other end has Java's TLS, as a node of release 0.1.0 does. */
@Tag("raft")
@Timeout(120)
class TlsChannelTest {
  private final ClusterKey key = ClusterKey.random();
  private SSLServerSocket server;

  @BeforeEach
  void listen() throws IOException {
    server =
        (SSLServerSocket)
            key.context()
                .getServerSocketFactory()
                .createServerSocket(0, 1, InetAddress.getLoopbackAddress());
    server.setNeedClientAuth(true);
    new Thread(this::echo).start();
  }

  private void echo() {
    try (Socket socket = server.accept()) {
      socket.getInputStream().transferTo(socket.getOutputStream());
    } catch (IOException e) {
      // the test has closed its end
    }
  }

  @AfterEach
  void close() throws IOException {
    server.close();
  }

  private ByteChannel connect(SslContext tls) throws IOException {
    return TlsChannel.connect(SocketChannel.open(server.getLocalSocketAddress()), tls);
  }

  @Test
  void theUsualKeyGetsNativeTlsWhereItLoads() throws Exception {
    assertThat(NodeTls.client(key) instanceof OpenSslContext).isEqualTo(OpenSsl.isAvailable());
    assertEchoes(NodeTls.client(key));
  }

  @Test
  void javasTlsWorksToo() throws Exception {
    assertEchoes(
        SslContextBuilder.forClient()
            .sslProvider(SslProvider.JDK)
            .keyManager(key.keyManager())
            .trustManager(key.trustManager())
            .build());
  }

  @Test
  void anotherKeyIsNamedAsTheCause() {
    assertThatThrownBy(() -> connect(NodeTls.client(ClusterKey.random())))
        .hasMessageContaining("the other node has another cluster key");
  }

  private void assertEchoes(SslContext tls) throws Exception {
    byte[] sent = new byte[2 << 20];
    new Random(1).nextBytes(sent);
    try (ByteChannel channel = connect(tls)) {
      CompletableFuture<Void> written = CompletableFuture.runAsync(() -> write(channel, sent));
      ByteBuffer echoed = ByteBuffer.allocate(sent.length);
      while (echoed.hasRemaining()) {
        assertThat(channel.read(echoed)).isPositive();
      }
      written.join();
      assertThat(echoed.array()).isEqualTo(sent);
    }
  }

  private static void write(ByteChannel channel, byte[] bytes) {
    Random random = new Random(2);
    try {
      for (int at = 0; at < bytes.length; ) {
        int count = Math.min(bytes.length - at, 1 + random.nextInt(1 << random.nextInt(19)));
        at += channel.write(ByteBuffer.wrap(bytes, at, count));
      }
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }
}
