package io.quorate.raftqueue.raft.ratis.stream;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.raftqueue.tls.ClusterKey;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcSslContexts;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContextBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The tests of {@link StreamTest} with a cluster key, and what happens without it. */
@Tag("raft")
class EncryptedStreamTest extends StreamTest {

  private final ClusterKey key = newKey();

  private static ClusterKey newKey() {
    try {
      Path file = Files.createTempFile("cluster", ".pem");
      Files.writeString(file, ClusterKey.create());
      ClusterKey key = ClusterKey.read(file);
      Files.delete(file);
      return key;
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  @Override
  ClusterKey key() {
    return key;
  }

  @Override
  Socket connect() throws IOException {
    return key.context()
        .getSocketFactory()
        .createSocket(address().getAddress(), address().getPort());
  }

  @Override
  NettyChannelBuilder channel(NettyChannelBuilder builder) throws IOException {
    return builder.sslContext(
        GrpcSslContexts.configure(
                SslContextBuilder.forClient()
                    .keyManager(key.keyManager())
                    .trustManager(key.trustManager()),
                SslProvider.JDK)
            .build());
  }

  /** Before there were keys, everyone who reached the port could append to each log. */
  @Test
  void aStrangerCannotAppend() throws Exception {
    try (Socket socket = new Socket(address().getAddress(), address().getPort())) {
      socket.setSoTimeout(20_000);
      socket.getOutputStream().write(StreamProtocol.MAGIC.getBytes(StandardCharsets.ISO_8859_1));
      socket.getOutputStream().write(new byte[64]);
      InputStream in = socket.getInputStream();
      while (in.read() >= 0) {
        // an alert of TLS, then the end
      }
    } catch (java.net.SocketException e) {
      // closed at once
    }
    assertThatThrownBy(
            () -> {
              try (LeaderStream stream =
                  LeaderStream.open(address(), newKey(), "stranger", new Ignored())) {
                for (int i = 0; i < 1_000; i++) { // TLS 1.3 refuses a client after its first bytes
                  stream.send(
                      org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto
                          .getDefaultInstance());
                  Thread.sleep(5);
                }
              }
            })
        .isInstanceOf(IOException.class);
  }

  private static final class Ignored implements LeaderStream.Listener {
    @Override
    public void onReply(
        LeaderStream stream, org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto reply) {
      throw new AssertionError("a stranger got a reply: " + reply);
    }

    @Override
    public void onReply(
        LeaderStream stream, org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto reply) {
      throw new AssertionError("a stranger got a reply: " + reply);
    }

    @Override
    public void onEnd(LeaderStream stream, IOException cause) {}
  }
}
