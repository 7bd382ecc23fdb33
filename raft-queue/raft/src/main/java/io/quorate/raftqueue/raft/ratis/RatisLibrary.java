package io.quorate.raftqueue.raft.ratis;

import io.quorate.raftqueue.api.cluster.ClassPathException;
import java.net.URL;
import java.security.CodeSource;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;
import org.apache.ratis.util.ExitUtils;
import org.apache.ratis.util.PureJavaCrc32C;

/** Prepares what Ratis shares with the whole JVM, which may be that of an application's test. */
final class RatisLibrary {

  /** The classes of Ratis that this module replaces; see decisions 0024 and 0037. */
  private static final List<Class<?>> REPLACED =
      List.of(PureJavaCrc32C.class, SegmentedRaftLogOutputStream.class);

  private RatisLibrary() {}

  /**
   * @throws ClassPathException if Ratis's own classes hide those that replace them
   */
  static synchronized void prepare() {
    List<String> originals = findOriginals();
    if (!originals.isEmpty()) {
      throw new ClassPathException(
          "the class path has the wrong order, so a lost write to the Raft log could go unnoticed:"
              + " expected raft-queue-raft before the jars of Ratis, got Ratis's own "
              + String.join(" and ", originals));
    }
    // By default Ratis exits the process when the port is in use. The first use of ExitUtils also
    // replaces the JVM's handler of uncaught exceptions.
    Thread.UncaughtExceptionHandler handler = Thread.getDefaultUncaughtExceptionHandler();
    ExitUtils.disableSystemExit();
    Thread.setDefaultUncaughtExceptionHandler(handler);
  }

  /** The names of the replaced classes that the JVM has loaded from Ratis all the same. */
  private static List<String> findOriginals() {
    return REPLACED.stream()
        .filter(type -> !jarOf(type).equals(jarOf(RatisLibrary.class)))
        .map(Class::getSimpleName)
        .toList();
  }

  private static Optional<String> jarOf(Class<?> type) {
    return Optional.ofNullable(type.getProtectionDomain().getCodeSource())
        .map(CodeSource::getLocation)
        .map(URL::toString);
  }
}
