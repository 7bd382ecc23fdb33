package io.quorate.chaos.operate;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ReservedPortTest {

  @Test
  void onlyAServerThatNamesAReservedPortGetsIt() throws Exception {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    List<Integer> reserved = Stream.generate(ReservedPort::next).limit(100).toList();

    // Without the reservation, about ten of these sockets would get one of the ports.
    for (int i = 0; i < 1_000; i++) {
      try (ServerSocket other = new ServerSocket(0, 1, loopback)) {
        assertThat(reserved).doesNotContain(other.getLocalPort());
      }
    }
    try (ServerSocket owner = new ServerSocket(reserved.get(0), 1, loopback)) {
      assertThat(owner.isBound()).isTrue();
    }
  }
}
