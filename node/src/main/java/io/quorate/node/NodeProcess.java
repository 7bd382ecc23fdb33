package io.quorate.node;

import ch.qos.logback.classic.LoggerContext;
import io.quorate.node.config.Configuration;
import io.quorate.node.config.NodeSettings;
import io.quorate.node.lifecycle.ExitCode;
import io.quorate.node.lifecycle.MemoryRelease;
import io.quorate.node.lifecycle.StartException;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.thread.DaemonThreads;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a node until a signal or a failure of its disk. The main thread starts and stops the node;
 * the shutdown hook requests the stop and waits.
 */
final class NodeProcess {

  private static final Logger LOG = LoggerFactory.getLogger("Node");

  private final Configuration configuration;
  private final CompletableFuture<ExitCode> stop = new CompletableFuture<>();
  private final CountDownLatch ended = new CountDownLatch(1);
  private volatile ExitCode result = ExitCode.FAILED;

  NodeProcess(Configuration configuration) {
    this.configuration = configuration;
  }

  /** Blocks until the node has stopped. */
  ExitCode run() {
    Runtime.getRuntime().addShutdownHook(new Thread(this::onSignal, "stop"));
    Thread main = Thread.currentThread();
    stop.thenAccept(code -> watchStop(main, code, configuration.get(NodeSettings.STOP_TIMEOUT)));
    LOG.info(
        "quorate-node {} on Java {}, process {}",
        Release.THIS.version(),
        Runtime.version(),
        ProcessHandle.current().pid());
    configuration.describe().forEach(line -> LOG.info("  {}", line));
    configuration.warnings().forEach(line -> LOG.warn("{}", line));
    SecretFiles.warnings(configuration).forEach(line -> LOG.warn("{}", line));
    warnOfUnusedCache();
    MemoryRelease.start();
    try {
      result = NodeAssembly.run(configuration, stop);
      LOG.info("stopped: {}", result.description());
    } catch (StartException e) {
      LOG.error("{}", configuration.withLines(String.valueOf(e.getMessage())));
      result = e.exitCode();
      // The description of a code names only its usual causes, and the error has the true one.
      LOG.info("stopped: exit code {}, because of the error above", result.number());
    } catch (RuntimeException e) {
      LOG.error("unexpected error", e);
      result = ExitCode.FAILED;
      LOG.info("stopped: {}", result.description());
    }
    ended.countDown();
    return result;
  }

  /** Exits with the code of the stop; the JVM would exit with 143 after SIGTERM. */
  private void onSignal() {
    stop.complete(ExitCode.STOPPED);
    try {
      ended.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    halt(result);
  }

  private void watchStop(Thread main, ExitCode cause, Duration timeout) {
    DaemonThreads.of(
            () -> {
              try {
                if (!ended.await(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
                  Throwable place = new TimeoutException("the stop was waiting here");
                  place.setStackTrace(main.getStackTrace());
                  LOG.error("the node did not stop within stop.timeout; the process exits", place);
                  // A disk that hangs also keeps the node from stopping.
                  halt(cause == ExitCode.DISK ? cause : ExitCode.STOP_TIMEOUT);
                }
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
            },
            "stop-timeout")
        .start();
  }

  private static void halt(ExitCode code) {
    if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
      context.stop();
    }
    Runtime.getRuntime().halt(code.number());
  }

  /** The start script turns off Java's own warning, which would break a log in JSON. */
  private static void warnOfUnusedCache() {
    String cache = System.getProperty("quorate.aot.cache");
    if (cache != null && !System.getProperty("java.vm.info", "").contains("sharing")) {
      LOG.warn(
          "Java cannot use the AOT cache {}, so this node starts slowly. The usual causes are"
              + " -XX:+UseZGC and a heap above 30 GiB, which QUORATE_HEAP can lower",
          cache);
    }
  }
}
