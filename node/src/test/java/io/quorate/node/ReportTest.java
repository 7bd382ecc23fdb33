package io.quorate.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("admin")
@Timeout(180)
class ReportTest {

  /** Runs {@code quorate report}, and returns the texts of its files. */
  static Map<String, String> collect(int adminPort, Path data) throws IOException {
    return collect(adminPort, data, true);
  }

  private static Map<String, String> collect(int adminPort, Path data, boolean isWhole)
      throws IOException {
    Path file = data.resolveSibling("report.zip");
    CommandCalls.run(
        adminPort, "report " + file + " --key " + data.resolve(NodeAssembly.OPERATOR_KEY), isWhole);
    Map<String, String> texts = new HashMap<>();
    try (ZipFile zip = new ZipFile(file.toFile())) {
      for (ZipEntry entry : zip.stream().toList()) {
        texts.put(entry.getName(), new String(zip.getInputStream(entry).readAllBytes(), UTF_8));
      }
    }
    return texts;
  }

  @Test
  void itHasEachNodeThatAnswersAlsoWithoutAMajority(@TempDir Path directory) throws Exception {
    try (TestNodes nodes = TestNodes.startSteady(directory, Map.of())) {
      new CommandCalls(nodes.node(2)).succeed("queue declare orders");
      Map<String, String> whole = collect(nodes.node(1).adminPort(), directory.resolve("node-1"));
      nodes.node(2).close();
      nodes.node(3).close();
      Map<String, String> alone =
          collect(nodes.node(1).adminPort(), directory.resolve("node-1"), false);

      assertThat(whole).hasSize(3 + 3 * 5);
      assertThat(whole.get("node-3/settings.txt")).contains("node.id = 3");
      assertThat(whole.get("node-2/metrics.txt")).contains("quorate_disk_free_bytes");
      assertThat(alone).containsKeys("status.json", "shards.json", "node-1/versions.txt");
      assertThat(alone.get("node-1/threads.txt")).contains("itHasEachNodeThatAnswers");
      assertThat(alone.get("definitions.json")).contains("orders");
      assertThat(alone.get("gaps.txt"))
          .contains("node 2 has not answered", "node 3 has not answered");
    }
  }
}
