package io.quorate.node.lifecycle;

import io.quorate.node.config.Port;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;

/** Checks that all ports of a node are free, before it starts and joins its cluster. */
public final class PortCheck {

  private PortCheck() {}

  /**
   * Checks all ports.
   *
   * @throws StartException with all ports that are not available
   */
  public static void run(List<Port> ports) throws StartException {
    List<String> problems =
        ports.stream().map(PortCheck::problem).filter(text -> !text.isEmpty()).toList();
    if (!problems.isEmpty()) {
      throw new StartException(ExitCode.PORT, String.join("; ", problems));
    }
  }

  private static String problem(Port port) {
    try (ServerSocket socket = new ServerSocket()) {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(port.host(), port.number()));
      return "";
    } catch (IOException e) {
      return "cannot listen on %s:%d (%s): %s"
          .formatted(port.host(), port.number(), port.setting(), e.getMessage());
    }
  }
}
