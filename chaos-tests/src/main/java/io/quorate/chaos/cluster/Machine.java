package io.quorate.chaos.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The programs and privileges that this machine has. */
public final class Machine {

  private static final List<String> SYSTEM_DIRECTORIES = List.of("/usr/sbin", "/sbin");

  /** Debian's packages of programs with another name. */
  private static final Map<String, String> PACKAGES =
      Map.ofEntries(
          Map.entry("amqp-publish", "amqp-tools"),
          Map.entry("docker", "docker.io"),
          Map.entry("ip", "iproute2"),
          Map.entry("tc", "iproute2"),
          Map.entry("mkfs.ext4", "e2fsprogs"),
          Map.entry("node", "nodejs"),
          Map.entry("promtool", "prometheus"),
          Map.entry("umount", "mount"),
          Map.entry("nsenter", "util-linux"),
          Map.entry("fallocate", "util-linux"),
          Map.entry("fsfreeze", "util-linux"),
          Map.entry("mosquitto_pub", "mosquitto-clients"));

  /** CAP_NET_ADMIN and CAP_SYS_ADMIN, see capability.h. */
  private static final long ADMINISTRATION = 1L << 12 | 1L << 21;

  private Machine() {}

  /** Which programs are missing, and the packages that have them; empty if none is. */
  public static Optional<String> obstacle(String... programs) {
    List<String> missing = Stream.of(programs).filter(program -> !has(program)).toList();
    if (missing.isEmpty()) {
      return Optional.empty();
    }
    String packages =
        missing.stream()
            .map(program -> PACKAGES.getOrDefault(program, program))
            .distinct()
            .collect(Collectors.joining(" "));
    return Optional.of("needs " + String.join(", ", missing) + ": apt-get install " + packages);
  }

  /**
   * The command of a broker, as the launcher runs it. Linux may divide the processors between
   * sessions first, and then between their threads. In a shared session, the one thread of a broker
   * that starts would compete with all threads of the others. The process keeps its id.
   */
  public static List<String> inOwnSession(List<String> command) {
    return has("setsid") ? Stream.concat(Stream.of("setsid"), command.stream()).toList() : command;
  }

  /** As {@link #obstacle}, for something that takes root as well. */
  static Optional<String> obstacleAsRoot(String... programs) {
    return isAdministrator()
        ? obstacle(programs)
        : Optional.of("needs root with the capabilities CAP_NET_ADMIN and CAP_SYS_ADMIN");
  }

  /** Root may make namespaces and mount file systems, but not in an ordinary container. */
  private static boolean isAdministrator() {
    try (Stream<String> status = Files.lines(Path.of("/proc/self/status"))) {
      return status
          .filter(line -> line.startsWith("CapEff:"))
          .mapToLong(line -> Long.parseUnsignedLong(line.substring(7).trim(), 16))
          .anyMatch(held -> (held & ADMINISTRATION) == ADMINISTRATION);
    } catch (IOException e) {
      return false;
    }
  }

  private static boolean has(String program) {
    List<String> directories = new ArrayList<>(SYSTEM_DIRECTORIES);
    directories.addAll(List.of(System.getenv().getOrDefault("PATH", "").split(":")));
    return directories.stream()
        .anyMatch(directory -> Files.isExecutable(Path.of(directory).resolve(program)));
  }
}
