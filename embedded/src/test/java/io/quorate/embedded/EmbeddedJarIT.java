package io.quorate.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.system.FreePort;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import javax.tools.ToolProvider;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EmbeddedJarIT {

  private static final String JAR = System.getProperty("embedded.jar");
  private static final Path SPRING_BOOT = Path.of("spring-boot/target/lib");

  @Test
  void allClassesAndServicesAreInOurPackage() throws IOException {
    try (ZipFile jar = new ZipFile(JAR)) {
      List<String> names =
          jar.stream().filter(entry -> !entry.isDirectory()).map(ZipEntry::getName).toList();
      assertThat(names.contains("io/quorate/node/QuorateBroker.class")).isTrue();
      assertThat(
              names.stream()
                  .filter(name -> name.endsWith(".class") || name.startsWith("META-INF/services/"))
                  .filter(name -> !name.matches("(META-INF/services/)?io.quorate.*")))
          .as("expected a relocation in pom.xml for each library")
          .isEmpty();
    }
  }

  /** Spring Boot has an older protobuf than the one that has generated our messages. */
  @Test
  void servesAnApplicationWithTheLibrariesOfSpringBoot(@TempDir Path directory) throws Exception {
    String classPath = classPath(directory);
    String[] options = {
      "-proc:none", "-cp", classPath, "-d", directory.toString(), "spring-boot/Application.java"
    };
    assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, options)).isZero();

    Path output = directory.resolve("output");
    Process application =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx512m",
                "-XX:TieredStopAtLevel=1",
                "-Djava.io.tmpdir=" + directory,
                "-cp",
                classPath,
                "example.Application",
                "--logging.level.io.quorate.shaded=error",
                "--admin=" + FreePort.reserve(),
                "--http=" + FreePort.reserve())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      boolean hasEnded = application.waitFor(3, TimeUnit.MINUTES);
      String printed = Files.readString(output);
      assertThat(hasEnded).as(printed).isTrue();
      assertThat(application.exitValue()).as(printed).isZero();
      assertThat(printed)
          .contains(
              "received: {\"id\":2}",
              "\"name\":\"orders\"",
              "# TYPE quorate_",
              "command line: 0",
              "own handler: expected");
    } finally {
      application.destroyForcibly().waitFor();
    }
  }

  /** The libraries of the application come first. */
  private static String classPath(Path classes) throws Exception {
    assertThat(SPRING_BOOT).as("the build of embedded/spring-boot gathers it").isDirectory();
    List<String> entries = new ArrayList<>();
    try (Stream<Path> libraries = Files.list(SPRING_BOOT)) {
      libraries.sorted().forEach(library -> entries.add(library.toString()));
    }
    URI thirdParty = ByteString.class.getProtectionDomain().getCodeSource().getLocation().toURI();
    entries.addAll(List.of(JAR, Path.of(thirdParty).toString(), classes.toString()));
    return String.join(File.pathSeparator, entries);
  }
}
