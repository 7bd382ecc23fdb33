package io.quorate.node.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.quorate.node.config.Port;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import org.junit.jupiter.api.Test;

class PortCheckTest {

  @Test
  void reportsAllPortsInUse() throws Exception {
    try (ServerSocket one = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"));
        ServerSocket two = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
      List<Port> ports =
          List.of(
              new Port("amqp.port", "127.0.0.1", one.getLocalPort()),
              new Port("free", "127.0.0.1", 0),
              new Port("http.port", "127.0.0.1", two.getLocalPort()));
      StartException failure =
          catchThrowableOfType(StartException.class, () -> PortCheck.run(ports));
      assertThat(failure.exitCode()).isEqualTo(ExitCode.PORT);
      assertThat(failure)
          .hasMessageContaining("127.0.0.1:" + one.getLocalPort() + " (amqp.port)")
          .hasMessageContaining("127.0.0.1:" + two.getLocalPort() + " (http.port)");
      assertThat(failure.getMessage()).doesNotContain("free");
    }
  }

  @Test
  void freePortsPass() throws Exception {
    PortCheck.run(List.of(new Port("amqp.port", "127.0.0.1", 0)));
  }
}
