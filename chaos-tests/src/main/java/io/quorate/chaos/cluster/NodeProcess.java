package io.quorate.chaos.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The process of one node, which may end and be started again. Thread-safe. */
final class NodeProcess {

  private final ProcessBuilder builder;
  private final String name;
  private final Supplier<List<String>> command;
  private @Nullable Process process;

  /**
   * A process that was not started yet.
   *
   * @param command is read at each start
   * @param log gets all that it prints
   */
  NodeProcess(
      String name, Supplier<List<String>> command, Map<String, String> environment, Path log) {
    this.name = name;
    this.command = command;
    this.builder =
        new ProcessBuilder()
            .redirectInput(ProcessBuilder.Redirect.from(Path.of("/dev/null").toFile()))
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
    builder.environment().putAll(environment);
  }

  /** Starts it unless it runs. */
  synchronized void start() {
    if (!isRunning()) {
      try {
        process = builder.command(command.get()).start();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /** Whether it is there, frozen or not. */
  synchronized boolean isRunning() {
    return process != null && process.isAlive();
  }

  /** The id of the running process. */
  synchronized long pid() {
    if (process == null || !process.isAlive()) {
      throw new IllegalStateException(name + " does not run");
    }
    return process.pid();
  }

  /** What it returned; empty if it runs or was never started. */
  synchronized OptionalInt exitCode() {
    return process == null || process.isAlive()
        ? OptionalInt.empty()
        : OptionalInt.of(process.exitValue());
  }
}
