package io.quorate.node;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A node runs beside no release before 0.4.0, so only the readers of old data may know one. */
class OldReleasesTest {

  private static final List<String> MODULES =
      List.of(
          "raft-queue/common",
          "raft-queue/api",
          "raft-queue/raft",
          "raft-queue",
          "amqp-frontend",
          "bridges",
          "admin-api",
          "admin-api/cli",
          "node/logins",
          "node");

  private static final Pattern OLD_RELEASE =
      Pattern.compile("(?<![\\d.])0\\.[123]\\.0(?!\\.?\\d)|28e447d");

  private static final Pattern READS_OLD_DATA = Pattern.compile("/legacy/|/Level1Rules\\.java$");

  @Test
  void onlyTheReadersOfOldDataNameAnOldRelease() throws IOException {
    List<Path> naming = new ArrayList<>();
    for (String module : MODULES) {
      try (Stream<Path> files = Files.walk(Path.of("..", module, "src/main"))) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          if (OLD_RELEASE.matcher(Files.readString(file, ISO_8859_1)).find()) {
            naming.add(file);
          }
        }
      }
    }
    assertThat(naming)
        .isNotEmpty()
        .allMatch(file -> READS_OLD_DATA.matcher(file.toString()).find(), "reads old data");
  }
}
