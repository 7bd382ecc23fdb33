package io.quorate.chaos.client;

import io.quorate.chaos.cluster.Command;
import io.quorate.chaos.cluster.Machine;
import io.quorate.chaos.cluster.Repository;
import io.quorate.chaos.cluster.Requirements;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A client that npm fetches, in the versions that its {@code package-lock.json} names, and programs
 * that use it: {@code src/test/resources/NAME}. They run in {@code target/NAME}.
 */
public final class NpmClient {

  private final Path directory;

  private NpmClient(Path directory) {
    this.directory = directory;
  }

  /** Installs a client unless that was done before; fails if it can't be had. */
  public static NpmClient install(String name) {
    return install(Repository.module().resolve("e2e/src/test/resources").resolve(name));
  }

  /** As {@link #install(String)}, with programs of another directory. */
  static NpmClient install(Path source) {
    Requirements.check(Machine.obstacle("node", "npm"));
    NpmClient client =
        new NpmClient(Repository.module().resolve("target").resolve(source.getFileName()));
    // Test classes in other processes may install the same client.
    try (FileChannel file =
        FileChannel.open(
            Path.of(client.directory + ".lock"),
            StandardOpenOption.CREATE,
            StandardOpenOption.WRITE)) {
      file.lock();
      client.copyPrograms(source);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return client;
  }

  private void copyPrograms(Path source) throws IOException {
    Files.createDirectories(directory);
    Path lock = directory.resolve("package-lock.json");
    boolean installed =
        Files.isDirectory(directory.resolve("node_modules"))
            && Files.exists(lock)
            && Files.mismatch(source.resolve("package-lock.json"), lock) < 0;
    try (Stream<Path> files = Files.walk(source)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        Path relative = source.relativize(file);
        Path copy = directory.resolve(relative);
        if (!relative.startsWith("node_modules")
            && !(Files.exists(copy) && Files.mismatch(file, copy) < 0)) {
          Files.createDirectories(copy.getParent());
          Files.copy(file, copy, StandardCopyOption.REPLACE_EXISTING);
        }
      }
    }
    if (!installed) {
      Command.Result result =
          Command.of("npm", "ci", "--no-audit", "--no-fund", "--prefer-offline", "--ignore-scripts")
              .withDirectory(directory)
              .withTimeout(Duration.ofMinutes(2))
              .run();
      Requirements.check(
          result.exitCode() == 0,
          "npm could not install " + directory.getFileName() + "\n" + result.output());
    }
  }

  Path directory() {
    return directory;
  }

  /** A program of this client. */
  public Command program(String file, String... arguments) {
    List<String> line = new ArrayList<>(List.of("node", file));
    line.addAll(List.of(arguments));
    return Command.of(line).withDirectory(directory);
  }

  /** Another program that uses it; it is copied to where the client is. */
  Command script(String file, String source, String... arguments) {
    try {
      Files.writeString(directory.resolve(file), source);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return program(file, arguments);
  }
}
