package io.quorate.chaos.run;

import io.quorate.chaos.backlog.Incident;
import io.quorate.chaos.backlog.IncidentPlayer;
import io.quorate.chaos.backlog.Reordering;
import io.quorate.chaos.backlog.ReorderingPlayer;
import io.quorate.chaos.backlog.judge.BacklogJudge;
import io.quorate.chaos.backlog.judge.Evidence;
import io.quorate.chaos.cluster.Capability;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterOptions;
import io.quorate.chaos.cluster.Repository;
import io.quorate.chaos.fault.FaultLog;
import io.quorate.chaos.history.HistoryWriter;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** One run of the workload {@code backlog}. The mutant is empty for nodes without a defect. */
record BacklogRun(long seed, List<Incident> incidents, String mutant) {
  static final String NAME = "backlog";
  static final String DESCRIPTION =
      "drawn incidents with stopped consumers, small disks and other orders; health and space must return";
  static final Duration USUAL_TIME = Duration.ofMinutes(2);

  /** Draws one incident for each minute that has begun. */
  static BacklogRun draw(long seed, Duration time, String mutant) {
    return new BacklogRun(
        seed, Incident.draw(seed, (int) time.minusMillis(1).toMinutes() + 1), mutant);
  }

  /** Two follow for each incident, so that a run of the usual time has all their kinds. */
  List<Reordering> reorderings() {
    return Reordering.draw(seed, 2 * incidents.size());
  }

  /** The command that draws the same incidents again. */
  String command() {
    return "chaos-tests/run --workload %s --minutes %d --seed %d"
            .formatted(NAME, incidents.size(), seed)
        + (mutant.isEmpty() ? "" : " --mutant " + mutant);
  }

  /**
   * Runs, prints its steps, and leaves the evidence and the nodes' logs in the folder.
   *
   * @throws IllegalArgumentException if this machine cannot give each node a disk
   */
  RunResult run(Path folder) throws IOException {
    Optional<String> obstacle = Capability.DISK.obstacle();
    if (obstacle.isPresent()) {
      throw new IllegalArgumentException("the workload " + NAME + " " + obstacle.get());
    }
    ClusterOptions options =
        ClusterOptions.named(NAME)
            .withCapabilities(Set.of(Capability.DISK))
            .with(IncidentPlayer.SETTINGS);
    Evidence evidence = new Evidence();
    try (HistoryWriter history = new HistoryWriter(folder);
        Cluster cluster = Cluster.start(mutant.isEmpty() ? options : options.withMutant(mutant))) {
      FaultLog log = new FaultLog(folder, history, true);
      log.say("the cluster of " + Repository.distribution() + " is ready for " + command());
      try {
        play(cluster, evidence, log);
        evidence.write(folder);
      } finally {
        cluster.copyLogs(folder.resolve("logs"));
      }
    }
    return judge(folder);
  }

  /** Ends at the first incident that cannot be played to its end. */
  private void play(Cluster cluster, Evidence evidence, FaultLog log) {
    for (int i = 0; i < incidents.size(); i++) {
      String name = "incident-" + (i + 1);
      if (!new IncidentPlayer(cluster, evidence, log::say, name, incidents.get(i)).play()) {
        return;
      }
    }
    List<Reordering> reorderings = reorderings();
    for (int i = 0; i < reorderings.size(); i++) {
      String name = "reordering-" + (i + 1);
      if (!new ReorderingPlayer(cluster, evidence, log::say, name, reorderings.get(i)).play()) {
        return;
      }
    }
  }

  /** Judges a run by its folder alone. */
  static RunResult judge(Path folder) throws IOException {
    BacklogJudge judge = new BacklogJudge(Evidence.read(folder));
    return new RunResult(judge.verdict(), String.join("\n", judge.findings()))
        .withChecksOfNodes(folder);
  }
}
