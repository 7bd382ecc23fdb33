package io.quorate.node.lifecycle;

import ch.qos.logback.classic.ClassicConstants;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.bridge.SLF4JBridgeHandler;

/**
 * Configures the log of a process that is a node: names logback's configuration file, sets the
 * properties that it reads, and redirects java.util.logging and uncaught exceptions. Must be called
 * before the first logger is created. A node in another program ({@code QuorateBroker}) uses the
 * log of that program.
 */
public final class NodeLogging {

  /** Not named logback.xml, with which it would configure every program that has it in a jar. */
  private static final String FILE = "io/quorate/node/logback.xml";

  private NodeLogging() {}

  /** Chooses {@code text} or {@code json}, before {@link #configure}. */
  public static void setFormat(String format) {
    System.setProperty("quorate.log.format", format);
  }

  /**
   * Configures the log of this process.
   *
   * @param level error, warn, info, debug or trace
   * @param file log file in addition to the console, or empty
   * @param auditFile file of the audit log, or empty: then it is in the log
   * @throws StartException if one of the files cannot be written
   */
  public static void configure(String level, String file, String auditFile) throws StartException {
    requireWritable("log.file", file);
    requireWritable("audit.file", auditFile);
    if (System.getProperty(ClassicConstants.CONFIG_FILE_PROPERTY) == null) {
      System.setProperty(ClassicConstants.CONFIG_FILE_PROPERTY, FILE);
    }
    if (!auditFile.isEmpty()) {
      System.setProperty("quorate.audit.file", Path.of(auditFile).toAbsolutePath().toString());
      System.setProperty("quorate.audit.to", "file");
    }
    System.setProperty("quorate.log.level", level);
    if (!file.isEmpty()) {
      warnUnlessRollable(Path.of(file).toAbsolutePath());
      System.setProperty("quorate.log.file", Path.of(file).toAbsolutePath().toString());
      System.setProperty("quorate.log.to", "file");
    }
    SLF4JBridgeHandler.removeHandlersForRootLogger();
    SLF4JBridgeHandler.install();
    Thread.setDefaultUncaughtExceptionHandler(
        (thread, cause) ->
            LoggerFactory.getLogger("Node")
                .error("thread {} has thrown an uncaught exception", thread.getName(), cause));
  }

  /** Changes the level, unless the node is in a program with a log of its own. */
  public static void setLevel(String level) {
    if (System.getProperty("quorate.log.level") != null
        && LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
      context.getLogger(Logger.ROOT_LOGGER_NAME).setLevel(Level.toLevel(level));
    }
  }

  /** A device, or a link such as /dev/stdout, is in a directory that the node need not write to. */
  private static void warnUnlessRollable(Path file) {
    Path directory = Objects.requireNonNullElse(file.getParent(), file);
    if (Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS) && !Files.isWritable(directory)) {
      System.err.println(
          "quorate-node: log.file %s cannot be rolled over: its directory is not writable"
              .formatted(file));
    }
  }

  /** Logback would go on without the file. */
  private static void requireWritable(String setting, String file) throws StartException {
    if (file.isEmpty()) {
      return;
    }
    try {
      Path path = Path.of(file);
      FollowedFile.create(path);
      Files.newOutputStream(path, StandardOpenOption.CREATE, StandardOpenOption.APPEND).close();
    } catch (IOException | InvalidPathException e) {
      String reason = e instanceof IOException io ? StartFailures.describe(io) : e.getMessage();
      throw new StartException(
          ExitCode.CONFIGURATION, "%s %s cannot be written: %s".formatted(setting, file, reason));
    }
  }
}
