package io.quorate.chaos.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** A program that is run to its end, without input. Immutable. */
public record Command(
    List<String> arguments, Map<String, String> environment, Duration timeout, Path directory) {

  /** How it ended, with all that it printed. */
  public record Result(int exitCode, String out, String err) {

    /** Both outputs, for messages. */
    public String output() {
      return out + (err.isEmpty() ? "" : "\n[stderr]\n" + err);
    }
  }

  /** A command that may take two minutes. */
  public static Command of(String... arguments) {
    return of(List.of(arguments));
  }

  /** A command that may take two minutes. */
  public static Command of(List<String> arguments) {
    return new Command(
        List.copyOf(arguments), Map.of(), Duration.ofMinutes(2), Path.of("").toAbsolutePath());
  }

  public Command withTimeout(Duration limit) {
    return new Command(arguments, environment, limit, directory);
  }

  public Command withEnvironment(Map<String, String> variables) {
    Map<String, String> all = new HashMap<>(environment);
    all.putAll(variables);
    return new Command(arguments, Map.copyOf(all), timeout, directory);
  }

  public Command withDirectory(Path where) {
    return new Command(arguments, environment, timeout, where);
  }

  /**
   * Runs it.
   *
   * @throws AssertionError if it does not end in time; it and its children are killed then
   */
  public Result run() {
    try {
      // Files, not pipes: a child that outlives the command would keep a pipe open.
      Path out = Files.createTempFile("quorate-command", ".out");
      Path err = Files.createTempFile("quorate-command", ".err");
      try {
        return run(out, err);
      } finally {
        Files.deleteIfExists(out);
        Files.deleteIfExists(err);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while running " + arguments, e);
    }
  }

  private Result run(Path out, Path err) throws IOException, InterruptedException {
    ProcessBuilder builder =
        new ProcessBuilder(arguments)
            .directory(directory.toFile())
            .redirectInput(ProcessBuilder.Redirect.from(Path.of("/dev/null").toFile()))
            .redirectOutput(out.toFile())
            .redirectError(err.toFile());
    builder.environment().putAll(environment);
    Process process = builder.start();
    boolean ended = process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS);
    if (!ended) {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly().waitFor(10, TimeUnit.SECONDS);
    }
    Result result = new Result(ended ? process.exitValue() : -1, read(out), read(err));
    if (!ended) {
      throw failure("did not end within " + timeout, result);
    }
    return result;
  }

  /**
   * Runs it and expects exit code 0.
   *
   * @throws AssertionError with its output if it ends otherwise
   */
  public Result runSuccessfully() {
    Result result = run();
    if (result.exitCode() != 0) {
      throw failure("ended with " + result.exitCode(), result);
    }
    return result;
  }

  private AssertionError failure(String what, Result result) {
    return new AssertionError(String.join(" ", arguments) + " " + what + "\n" + result.output());
  }

  private static String read(Path file) throws IOException {
    return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
  }
}
