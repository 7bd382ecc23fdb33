package io.quorate.chaos.operate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.cluster.Repository;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;

/** Runs {@code celery/moving.py} in a virtual host that has the name of its order of moves. */
final class MovingCelery implements AutoCloseable {
  private final Process process;
  private final BufferedReader out;
  private final Path log;

  MovingCelery(String order, ManagedBroker from, ManagedBroker to, Path folder) throws Exception {
    from.addVhost(order);
    log = folder.resolve(order + ".log");
    Path script = Repository.module().resolve("e2e/src/test/resources/celery/moving.py");
    process =
        new ProcessBuilder(
                "/usr/bin/python3", "-B", script.toString(), order, from.uri(order), to.uri(order))
            .redirectError(log.toFile())
            .start();
    out = process.inputReader(UTF_8);
  }

  /**
   * Returns the program's next line, which must contain this. The program has its own time limits.
   */
  String await(String words) {
    try {
      String line = out.readLine();
      assertThat(line).as("see %s", log).contains(words);
      return line;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void proceed() {
    try {
      process.getOutputStream().write('\n');
      process.getOutputStream().flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    process.descendants().toList().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly().onExit().join();
  }
}
