package io.quorate.node;

import io.quorate.admin.definitions.Definitions;
import io.quorate.admin.definitions.ImportReport;
import io.quorate.node.lifecycle.ExitCode;
import io.quorate.node.lifecycle.StartException;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.RefusedException;
import io.quorate.raftqueue.api.admin.Bridges;
import io.quorate.raftqueue.api.system.TextFile;
import io.quorate.raftqueue.thread.DaemonThreads;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Imports definitions.file: one file, or the JSON files of a directory in the order of names. */
final class DefinitionsFiles {

  private static final Logger LOG = LoggerFactory.getLogger("Node");

  private DefinitionsFiles() {}

  /** Fails with {@link StartException} if a file is at fault, else with the cluster's refusal. */
  static CompletableFuture<Void> importAll(Path path, Broker broker, Bridges bridges) {
    Definitions definitions =
        new Definitions(broker, bridges, task -> DaemonThreads.of(task, "definitions").start());
    CompletableFuture<Void> done = CompletableFuture.completedFuture(null);
    for (Path file : filesAt(path)) {
      done = done.thenCompose(previous -> importOne(file, definitions));
    }
    return done;
  }

  /** A directory without such files is most likely a failed mount, which reading it will say. */
  private static List<Path> filesAt(Path path) {
    if (!Files.isDirectory(path)) {
      return List.of(path);
    }
    try (Stream<Path> all = Files.list(path)) {
      List<Path> files = all.filter(file -> file.toString().endsWith(".json")).sorted().toList();
      return files.isEmpty() ? List.of(path) : files;
    } catch (IOException e) {
      throw invalid(path, TextFile.reason(e));
    }
  }

  private static CompletableFuture<Void> importOne(Path file, Definitions definitions) {
    String content;
    try {
      content = TextFile.read(file);
    } catch (TextFile.UnreadableException e) {
      throw new CompletionException(
          new StartException(ExitCode.CONFIGURATION, "definitions.file " + e.getMessage()));
    }
    return definitions
        .importFrom(new StringReader(content), new Definitions.Options(null, false, false))
        .handle(
            (report, failure) -> {
              check(file, report, failure);
              return null;
            });
  }

  private static void check(Path file, @Nullable ImportReport report, Throwable failure) {
    if (report == null) {
      Throwable cause = RefusedException.cause(failure);
      throw RefusedException.is(cause, RefusedException.Reason.COMMAND_INVALID)
          ? invalid(file, String.valueOf(cause.getMessage()))
          : new CompletionException(cause);
    }
    if (!report.isApplied()) {
      throw invalid(file, "a part of it is refused, see above");
    }
    LOG.info("imported {}", file);
  }

  private static CompletionException invalid(Path file, String problem) {
    return new CompletionException(
        new StartException(
            ExitCode.CONFIGURATION,
            "definitions.file %s cannot be imported: %s".formatted(file, problem)));
  }
}
