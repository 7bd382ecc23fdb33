package io.quorate.admin.cli.client;

import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tells whether the program at a port of this machine may get a login. Any user can listen on the
 * default ports while no node does, so the owner of the socket decides.
 *
 * @param tables the directory with Linux's tables of sockets
 * @param trustedUsers their numbers
 * @param hasSecret whether the login is more than the well-known one of guest
 */
record LocalListeners(Path tables, Set<Integer> trustedUsers, boolean hasSecret) {

  /** The users of the service and of the container images. */
  private static final Set<String> NODE_USERS = Set.of("quorate", "rabbitmq");

  private static final String LISTENING = "0A";

  private record Socket(boolean isListening, int user) {}

  /**
   * Trusts root, the caller, the users of nodes, and the user of a container's first process.
   *
   * @param key an operator key, whose owner runs a node; null without one
   */
  static LocalListeners ofThisMachine(@Nullable Path key, boolean hasSecret) {
    Set<Integer> users = new HashSet<>(Set.of(0));
    addOwner(Path.of("/proc/self"), users);
    addOwner(Path.of("/proc/1"), users);
    if (key != null) {
      addOwner(key, users);
    }
    addNodeUsers(users);
    return new LocalListeners(Path.of("/proc/net"), users, hasSecret);
  }

  private static void addOwner(Path file, Set<Integer> users) {
    try {
      users.add((Integer) Files.getAttribute(file, "unix:uid"));
    } catch (IOException | UnsupportedOperationException e) {
      // An owner who is hidden is not trusted.
    }
  }

  private static void addNodeUsers(Set<Integer> users) {
    try {
      for (String line : Files.readAllLines(Path.of("/etc/passwd"), StandardCharsets.ISO_8859_1)) {
        String[] fields = line.split(":", -1);
        if (fields.length > 2 && NODE_USERS.contains(fields[0])) {
          users.add(Integer.parseUnsignedInt(fields[2]));
        }
      }
    } catch (IOException | NumberFormatException e) {
      // Without their entries, these users are not trusted.
    }
  }

  /** Returns why nothing must be sent to the endpoint now; null if a call may go there. */
  @Nullable String findObstacle(Endpoint endpoint) {
    List<Socket> sockets = new ArrayList<>();
    try {
      read(tables.resolve("tcp"), endpoint, sockets);
      if (Files.exists(tables.resolve("tcp6"))) {
        read(tables.resolve("tcp6"), endpoint, sockets);
      }
    } catch (IOException e) {
      return hasSecret
          ? "gets no login, because this system does not tell who listens there"
          : null;
    }
    // Accepted connections count too, since they outlive their listener.
    for (Socket socket : sockets) {
      if (!trustedUsers.contains(socket.user())) {
        return "gets no login, because it belongs to another user of this machine (uid %s)"
            .formatted(Integer.toUnsignedString(socket.user()));
      }
    }
    return sockets.stream().anyMatch(Socket::isListening) ? null : "has no listener";
  }

  private static void read(Path table, Endpoint endpoint, List<Socket> sockets) throws IOException {
    InetAddress wanted = InetAddress.getByName(endpoint.host());
    String port = ":%04X".formatted(endpoint.port());
    try (BufferedReader lines = Files.newBufferedReader(table)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        if (line.contains(port)) {
          // number, local address, remote address, state, queues, timer, retransmissions, user
          String[] fields = line.strip().split(" +", -1);
          if (fields[1].endsWith(port)) {
            InetAddress address = parseAddress(fields[1].replace(port, ""));
            if (address.isAnyLocalAddress() || address.equals(wanted)) {
              sockets.add(
                  new Socket(fields[3].equals(LISTENING), Integer.parseUnsignedInt(fields[7])));
            }
          }
        }
      }
    }
  }

  /** Linux prints each four bytes of an address as a number of the processor. */
  private static InetAddress parseAddress(String hex) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(hex.length() / 2).order(ByteOrder.nativeOrder());
    for (int from = 0; from < hex.length(); from += 8) {
      bytes.putInt(Integer.parseUnsignedInt(hex, from, from + 8, 16));
    }
    return InetAddress.getByAddress(bytes.array());
  }
}
