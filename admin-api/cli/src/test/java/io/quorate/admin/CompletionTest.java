package io.quorate.admin;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The scripts of {@code quorate completion}. */
class CompletionTest {

  /** Asks for the words that may follow, as the shell does when the user presses the tab key. */
  private static final String ASK =
      """
      source "$1"
      compopt() { :; }
      shift
      COMP_WORDS=("$@") COMP_CWORD=$(($# - 1)) COMP_LINE="$*"
      COMP_POINT=${#COMP_LINE}
      _complete_quorate "$1" "${@: -1}" "${@: -2:1}"
      echo "${COMPREPLY[*]}"
      """;

  @TempDir Path directory;

  @Test
  void bashCompletesCommandsAndOptions() throws Exception {
    Path script = directory.resolve("quorate");
    Files.writeString(script, TestCluster.run(Map.of(), "completion", "bash").out());
    assertThat(ask(script, "quorate", "queue", "p")).isEqualTo("pause peek problems purge");
    assertThat(ask(script, "quorate", "queue", "peek", "--fr")).isEqualTo("--from");
    assertThat(ask(script, "quorate", "queue", "list", "--output", "")).isEqualTo("table json");
  }

  private static String ask(Path script, String... words) throws IOException, InterruptedException {
    String[] command = new String[words.length + 5];
    System.arraycopy(new String[] {"bash", "-c", ASK, "bash", script.toString()}, 0, command, 0, 5);
    System.arraycopy(words, 0, command, 5, words.length);
    Process bash = new ProcessBuilder(command).redirectErrorStream(true).start();
    String out = new String(bash.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(bash.waitFor()).as(out).isZero();
    return out.strip();
  }

  @Test
  void fishHasEachCommandAndOption() {
    assertThat(TestCluster.run(Map.of(), "completion", "fish").out())
        .contains(
            "complete -c quorate -l output -x -a 'table json' -d 'Output format'\n",
            "complete -c quorate -n '__quorate_at quorate queue' -a peek -d 'Read messages without"
                + " taking them'\n",
            "complete -c quorate -n '__quorate_in quorate message publish' -l file -r -F -d ");
  }
}
