package io.quorate.raftqueue.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.raftqueue.api.cluster.ClassPathException;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.apache.ratis.server.impl.ServerImplUtils;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.ExitUtils;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;

class RatisLibraryTest {

  @Test
  void refusesEveryReplacedClassThatComesFromRatis() throws Exception {
    assertThatThrownBy(() -> prepareWithFirst(ExitUtils.class, ServerImplUtils.class))
        .cause()
        .hasMessageContaining("expected raft-queue-raft before the jars of Ratis")
        .hasMessageContainingAll(replacedClasses().toArray(String[]::new));
  }

  @Test
  void keepsTheHandlerOfUncaughtExceptions() throws Exception {
    Thread.UncaughtExceptionHandler before = Thread.getDefaultUncaughtExceptionHandler();

    prepareWithFirst(RatisLibrary.class);

    assertThat(Thread.getDefaultUncaughtExceptionHandler()).isSameAs(before);
  }

  /** Our classes in the packages of Ratis, as far as Ratis has one of the same name. */
  private static List<String> replacedClasses() throws IOException {
    Path sources = Path.of("src/main/java");
    try (Stream<Path> files = Files.walk(sources.resolve("org/apache/ratis"))) {
      return files
          .filter(Files::isRegularFile)
          .filter(file -> isInRatis(sources.relativize(file)))
          .map(file -> file.getFileName().toString().replace(".java", ""))
          .toList();
    }
  }

  private static boolean isInRatis(Path source) {
    String name = source.toString().replace(File.separatorChar, '/').replace(".java", ".class");
    return RatisLibrary.class
        .getClassLoader()
        .resources(name)
        .anyMatch(url -> url.getPath().matches(".*/ratis-[^/]*\\.jar!.*"));
  }

  /** Puts the jars of some classes first. A new class loader initializes Ratis's classes again. */
  private static void prepareWithFirst(Class<?>... first) throws Exception {
    Stream<Class<?>> all =
        Stream.of(
            RatisLibrary.class,
            ClassPathException.class,
            ExitUtils.class,
            ServerImplUtils.class,
            ByteString.class,
            Logger.class);
    URL[] jars =
        Stream.concat(Stream.of(first), all)
            .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
            .toArray(URL[]::new);
    try (URLClassLoader loader = new URLClassLoader(jars, ClassLoader.getPlatformClassLoader())) {
      Method method = loader.loadClass(RatisLibrary.class.getName()).getDeclaredMethod("prepare");
      method.setAccessible(true);
      method.invoke(null);
    }
  }
}
