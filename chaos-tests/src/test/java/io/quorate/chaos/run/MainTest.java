package io.quorate.chaos.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.quorate.chaos.cluster.Provider;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The runs that options of {@code chaos-tests/run} ask for. */
class MainTest {

  private static List<RunPlan> plans(String line) {
    return Main.plans(line.split(" "));
  }

  @Test
  void nodesAreProcessesByDefault() {
    assertThat(plans("--seed 1")).isEqualTo(plans("--seed 1 --provider processes"));
    assertThat(plans("--seed 1").get(0).clusterOptions().provider()).isEqualTo(Provider.PROCESSES);
  }

  @Test
  void aSuiteContinuesWithTheSameSeeds() {
    List<RunPlan> whole = plans("--suite short --seed 1");
    assertThat(plans("--suite short --seed 1 --from 3")).isEqualTo(whole.subList(2, whole.size()));
  }

  @Test
  void aLongRunOfEverythingHasPartsWithTheirOwnSeeds() {
    List<EverythingRun> parts = Main.parts("--minutes", "120", "--seed", "10", "--from", "9");

    assertThat(parts)
        .map(EverythingRun::command)
        .containsExactly(
            "chaos-tests/run --workload everything --minutes 12.0 --seed 18",
            "chaos-tests/run --workload everything --minutes 12.0 --seed 19");
  }

  @Test
  void everythingRefusesWhatItCannotJudge() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Main.parts("--faults", "all"))
        .withMessageContaining("no fault of clocks");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Main.parts("--provider", "containers"))
        .withMessageContaining("takes only");
  }

  @Test
  void aFolderWithoutARunDoesNotPassARecheck(@TempDir Path folder) {
    assertThat(Main.execute("--recheck", folder.toString())).isEqualTo(2);
  }

  @Test
  void theCommandOfABacklogRunRepeatsIt() {
    BacklogRun run = Main.backlog("--workload", "backlog", "--minutes", "2.5").orElseThrow();

    assertThat(run.incidents()).hasSize(3);
    assertThat(Main.backlog(run.command().replace("chaos-tests/run ", "").split(" ")))
        .contains(run);
  }

  @Test
  void theWorkloadsWithTheirOwnJudgesTakeAMutant() {
    String[] line = {"--workload", "backlog", "--mutant", "trash-kept"};

    assertThat(Main.backlog(line).orElseThrow().command()).endsWith(" --mutant trash-kept");
    assertThat(Main.parts("--mutant", "restored-twice").get(0).command())
        .endsWith(" --mutant restored-twice");
  }

  @Test
  void backlogRefusesTheOptionsOfOtherWorkloads() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Main.backlog("--workload", "backlog", "--faults", "crash"))
        .withMessageContaining("takes only --seed");
  }

  @Test
  void mutantsHaveRunsWithAndWithoutTheirDefects() {
    assertThat(plans("--mutants flag-dropped,control-flag-dropped"))
        .map(RunPlan::mutant)
        .containsExactly("flag-dropped", "");
    assertThat(plans("--mutants control")).map(RunPlan::mutant).containsExactly("", "", "", "");
    assertThat(plans("--mutants all")).hasSize(8);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "--provider clouds | no provider 'clouds'",
        "--provider containers --mutant flag-dropped | containers cannot run the mutant flag-dropped",
        "--provider containers --faults flood | no fault or group of faults 'flood'",
        "--faults flood | no fault or group of faults 'flood'",
        "--suite long --continue | needs the --seed",
        "--from 2 | expected 1 to 1, got 2",
        "--mutants dedup-off | no mutant 'dedup-off'"
      })
  void whatCannotBeDoneIsRefusedByName(String line, String message) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> plans(line))
        .withMessageContaining(message);
  }
}
