package io.quorate.raftqueue.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FreePortTest {

  /**
   * Linux chooses among some 7,000 ports, so about 30 of these sockets would get a port that was
   * only freed.
   */
  @Test
  void noOtherSocketGetsAReservedPort() throws IOException {
    List<Integer> reserved = Stream.generate(FreePort::reserve).limit(100).toList();

    assertThat(reserved).doesNotHaveDuplicates();
    for (int i = 0; i < 2_000; i++) {
      try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
        assertThat(other.getLocalPort()).isNotIn(reserved);
      }
    }
  }

  @Test
  void aServerListensOnAReservedPort() throws IOException {
    int port = FreePort.reserve();
    try (ServerSocket server = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      assertThat(server.getLocalPort()).isEqualTo(port);
    }
  }
}
