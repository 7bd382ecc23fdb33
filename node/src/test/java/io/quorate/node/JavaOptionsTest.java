package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The options that the scripts of the distribution give to Java. */
class JavaOptionsTest {

  @TempDir Path home;

  @Test
  void java25KeepsMachineCodeOutOfTheCacheSoThatItFitsOlderProcessors() throws Exception {
    Process script = start("512m");
    List<String> options = List.of(script.inputReader().readLine().split(" "));
    assertThat(script.waitFor()).isZero();
    assertThat(options)
        .containsSubsequence("-XX:+UnlockDiagnosticVMOptions", "-XX:-AOTAdapterCaching");
  }

  @Test
  void java25ProfilesEarlyWhatTheTrainingRunHasHardlyUsed() throws Exception {
    Process script = start("512m");
    List<String> options = List.of(script.inputReader().readLine().split(" "));
    assertThat(script.waitFor()).isZero();
    assertThat(options)
        .containsSubsequence("-XX:+UnlockDiagnosticVMOptions", "-XX:Tier2ProfileDelayFactor=10");
  }

  @ParameterizedTest
  @ValueSource(strings = {"16m", "512", "2GB", "1.5g", "512Mi"})
  void aHeapThatJavaWouldRefuseIsNamedByItsVariable(String heap) throws Exception {
    Process script = start(heap);
    assertThat(script.inputReader().lines())
        .singleElement()
        .asString()
        .contains("QUORATE_HEAP: expected a size of at least 32m", "got '" + heap + "'");
    assertThat(script.waitFor()).isEqualTo(2);
  }

  @ParameterizedTest
  @CsvSource({
    "QUORATE_JAVA_OPTS, -XX:+UseZGC, UseZGC, true",
    "JAVA_TOOL_OPTIONS, -XX:+UseSerialGC, UseSerialGC, true",
    "JAVA_TOOL_OPTIONS, -Xms512m, InitialHeapSize, 536870912",
    "JDK_JAVA_OPTIONS, -XX:GCTimeRatio=9, GCTimeRatio, 9",
    "JAVA_TOOL_OPTIONS, -XX:-ExitOnOutOfMemoryError, ExitOnOutOfMemoryError, false",
    "JAVA_TOOL_OPTIONS, -XX:MaxMetaspaceSize=1g, MetaspaceSize, 134217728",
  })
  void theOptionsOfTheUserWin(String variable, String option, String flag, String value)
      throws Exception {
    assertThat(flagsOfRealJava("quorate-node", variable, option))
        .anyMatch(line -> line.matches(".* " + flag + " += " + value + " .*"));
  }

  @ParameterizedTest
  @CsvSource({"QUORATE_JAVA_OPTS, @", "JAVA_TOOL_OPTIONS, -XX:VMOptionsFile="})
  void theOptionsInAFileWinToo(String variable, String prefix) throws Exception {
    Path file = Files.writeString(home.resolve("options"), "-XX:+UseSerialGC\n");
    theOptionsOfTheUserWin(variable, prefix + file, "UseSerialGC", "true");
  }

  @ParameterizedTest
  @ValueSource(strings = {"-Xshare:off", "-XX:SharedArchiveFile=own.jsa"})
  void theCacheGivesWayToTheUsersClassSharing(String option) throws Exception {
    Path cache = Files.writeString(home.resolve("cache.aot"), "of an earlier start");
    String script =
        "QUORATE_HOME=src/main/dist; . $QUORATE_HOME/bin/run-java.sh;"
            + " choose_java; AOT_CACHE=$0; run_java -version";
    ProcessBuilder builder = new ProcessBuilder("sh", "-euc", script, cache.toString());
    builder.environment().putAll(Map.of("QUORATE_AOT_CACHE", "off", "JAVA_TOOL_OPTIONS", option));
    assertThat(builder.start().waitFor()).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"C", "xx_XX.UTF-8"})
  void argumentsAndFileNamesAreUtf8WithoutALocale(String locale) throws Exception {
    assertThat(
            flagsOfRealJava(
                "quorate",
                "JDK_JAVA_OPTIONS",
                "-XshowSettings:properties",
                Map.of("LC_ALL", locale)))
        .anyMatch(line -> line.endsWith("sun.jnu.encoding = UTF-8"));
  }

  @Test
  void aNodeLearnsItsHostNameOutsideOfContainers() throws Exception {
    Files.writeString(home.resolve("release"), "JAVA_VERSION=\"17.0.1\"\n");
    Path java = Files.createDirectory(home.resolve("bin")).resolve("java");
    Files.writeString(java, "#!/bin/sh\ntest \"$(printenv HOSTNAME)\" = \"$(uname -n)\"\n");
    assertThat(java.toFile().setExecutable(true)).isTrue();
    ProcessBuilder builder = new ProcessBuilder("sh", "src/main/dist/bin/quorate-node");
    builder.environment().remove("HOSTNAME");
    builder.environment().putAll(Map.of("QUORATE_AOT_CACHE", "off", "JAVA_HOME", home.toString()));
    assertThat(builder.start().waitFor()).isZero();
  }

  @Test
  void theCommandLineStartsWithTheOptionsOfANode() throws Exception {
    assertThat(flagsOfRealJava("quorate", "JAVA_TOOL_OPTIONS", "-Xms512m -XX:+UseSerialGC"))
        .anyMatch(line -> line.matches(".* MaxHeapSize += 134217728 .*"));
  }

  @ParameterizedTest
  @CsvSource({
    "backup list monday, 536870912",
    "--endpoint node1 backup restore monday invoices, 536870912",
    "cluster backup monday, 536870912",
  })
  void aCommandThatReadsABackupGetsTheHeapOfANode(String command, String bytes) throws Exception {
    assertThat(flagsOfRealJava("quorate " + command, "JAVA_TOOL_OPTIONS", "-Xmx512m"))
        .anyMatch(line -> line.matches(".* MaxHeapSize += " + bytes + " .*"));
  }

  @Test
  void aBackupRunsInASmallHeap() throws Exception {
    assertThat(flagsOfRealJava("quorate cluster backup monday", "JAVA_TOOL_OPTIONS", "-Xms512m"))
        .anyMatch(line -> line.matches(".* MaxHeapSize += 268435456 .*"));
  }

  @ParameterizedTest
  @CsvSource({"-Xms64m, 268435456", "-Xms320m, 335544320"})
  void anInitialHeapDoesNotLowerTheMaximumOnASmallMachine(String option, String bytes)
      throws Exception {
    Path real = Path.of(System.getProperty("java.home"));
    Files.writeString(home.resolve("release"), "JAVA_VERSION=\"17.0.1\"\n");
    Path java = Files.createDirectory(home.resolve("bin")).resolve("java");
    Files.writeString(java, "#!/bin/sh\nexec '" + real + "/bin/java' -XX:MaxRAM=512m \"$@\"\n");
    assertThat(java.toFile().setExecutable(true)).isTrue();

    assertThat(
            flagsOfRealJava(
                "quorate-node", "JAVA_TOOL_OPTIONS", option, Map.of("JAVA_HOME", home.toString())))
        .anyMatch(line -> line.matches(".* MaxHeapSize += " + bytes + " .*"));
  }

  private static List<String> flagsOfRealJava(String script, String variable, String options)
      throws Exception {
    return flagsOfRealJava(script, variable, options, Map.of());
  }

  /** The JVM prints its flags before it finds that these sources have no jars. */
  private static List<String> flagsOfRealJava(
      String script, String variable, String options, Map<String, String> environment)
      throws Exception {
    ProcessBuilder builder = new ProcessBuilder(("sh src/main/dist/bin/" + script).split(" "));
    builder.environment().remove("QUORATE_HEAP");
    builder.environment().putAll(environment);
    builder
        .environment()
        .putAll(Map.of("QUORATE_AOT_CACHE", "off", variable, options + " -XX:+PrintFlagsFinal"));
    return builder.redirectErrorStream(true).start().inputReader().lines().toList();
  }

  /** One MiB is in use, and one more is wanted. */
  @ParameterizedTest
  @CsvSource({
    "9999, 0::/pod/node, pod/memory.max, max, 0",
    "1000, 0::/pod/node, pod/memory.max, max, 1",
    "9999, 0::/pod/node, pod/memory.max, 2097152, 0",
    "9999, 0::/pod/node, pod/memory.max, 2097151, 1",
    "9999, 0::/, memory.max, 2097151, 1",
    "9999, 4:memory:/docker/a, memory/memory.limit_in_bytes, 2097151, 1",
    "9999, 4:memory:/a, memory/a/memory.limit_in_bytes, 9223372036854771712, 0",
  })
  void theTrainingRunNeedsRoomBelowEachLimit(
      int freeKib, String group, String file, String limit, int exitCode) throws Exception {
    Files.createDirectories(home.resolve("proc/self"));
    Files.writeString(home.resolve("proc/meminfo"), "MemAvailable:  " + freeKib + " kB\n");
    Files.writeString(home.resolve("proc/self/cgroup"), "1:cpu:/\n" + group + "\n");
    Path limitFile = home.resolve("sys/fs/cgroup").resolve(file);
    Files.createDirectories(limitFile.resolveSibling(""));
    Files.writeString(limitFile, limit + "\n");
    Files.writeString(limitFile.resolveSibling("memory.stat"), "anon 1048576\ntotal_rss 1048576\n");
    String script = ". src/main/dist/bin/system.sh; has_memory 1 \"$0\"";
    assertThat(new ProcessBuilder("sh", "-euc", script, home.toString()).start().waitFor())
        .isEqualTo(exitCode);
  }

  private Process start(String heap) throws Exception {
    Files.writeString(home.resolve("release"), "JAVA_VERSION=\"25.0.3\"\n");
    Path java = Files.createDirectory(home.resolve("bin")).resolve("java");
    Files.createSymbolicLink(java, Path.of("/bin/echo"));
    ProcessBuilder builder = new ProcessBuilder("sh", "src/main/dist/bin/quorate-node");
    builder.environment().put("JAVA_HOME", home.toString());
    builder.environment().put("QUORATE_AOT_CACHE", "off");
    builder.environment().put("QUORATE_HEAP", heap);
    return builder.redirectErrorStream(true).start();
  }
}
