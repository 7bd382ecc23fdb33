package io.quorate.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.quorate.admin.definitions.Definitions;
import io.quorate.admin.definitions.DefinitionsText;
import io.quorate.admin.definitions.ImportReport;
import io.quorate.node.lifecycle.ExitCode;
import io.quorate.node.lifecycle.StartException;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.admin.Bridges;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.system.TextFile;
import io.quorate.raftqueue.thread.DaemonThreads;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Imports definitions.file: one file, or the JSON files of a directory in the order of names. */
final class DefinitionsFiles {

  private static final Logger LOG = LoggerFactory.getLogger("Node");

  /**
   * The parameter with the digest of the last import. It is replicated, so a new node knows it too.
   */
  private static final String COMPONENT = "definitions-file";

  private static final String NAME = "imported";

  private DefinitionsFiles() {}

  /** Fails with {@link StartException} if a file is at fault, else with the cluster's refusal. */
  static CompletableFuture<Void> importAll(
      Path path, boolean skipsUnchanged, Broker broker, Bridges bridges) {
    Map<Path, String> contents = new LinkedHashMap<>();
    filesAt(path).forEach(file -> contents.put(file, read(file)));
    List<String> digest = List.of(digest(contents.values()));
    ParameterDefinition last = broker.catalog().parameter("", COMPONENT, NAME);
    if (skipsUnchanged && last != null && last.value().equals(digest)) {
      LOG.info("{} is not imported, since it has not changed", path);
      return CompletableFuture.completedFuture(null);
    }
    Definitions definitions =
        new Definitions(broker, bridges, task -> DaemonThreads.of(task, "definitions").start());
    CompletableFuture<Void> done = CompletableFuture.completedFuture(null);
    for (Map.Entry<Path, String> file : contents.entrySet()) {
      done = done.thenCompose(previous -> importOne(file.getKey(), file.getValue(), definitions));
    }
    return skipsUnchanged || last != null
        ? done.thenCompose(imported -> remember(digest, broker))
        : done;
  }

  private static CompletableFuture<Void> remember(List<String> digest, Broker broker) {
    ParameterDefinition imported =
        new ParameterDefinition("", COMPONENT, NAME, digest, "", false, ParameterDefinition.ANY);
    return broker.changeCatalog(new CatalogChange.PutParameter(imported)).thenRun(() -> {});
  }

  private static String digest(Collection<String> contents) {
    Hasher sha = Hashing.sha256().newHasher();
    contents.forEach(content -> sha.putString(content, UTF_8));
    return sha.hash().toString();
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

  private static String read(Path file) {
    try {
      return DefinitionsText.decode(TextFile.readBytes(file));
    } catch (RefusedException e) {
      throw invalid(file, String.valueOf(e.getMessage()));
    } catch (TextFile.UnreadableException e) {
      throw new CompletionException(
          new StartException(ExitCode.CONFIGURATION, "definitions.file " + e.getMessage()));
    }
  }

  private static CompletableFuture<Void> importOne(
      Path file, String content, Definitions definitions) {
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
    if (report.omitted().isEmpty()) {
      LOG.info("imported {}", file);
    } else { // the node starts as RabbitMQ does, since its queues must be served
      LOG.warn("{} is imported only in part: the cluster differs from it, see above", file);
    }
  }

  private static CompletionException invalid(Path file, String problem) {
    return new CompletionException(
        new StartException(
            ExitCode.CONFIGURATION,
            "definitions.file %s cannot be imported: %s".formatted(file, problem)));
  }
}
