package io.quorate.chaos.run;

import io.quorate.chaos.check.Checks;
import io.quorate.chaos.check.Report;
import io.quorate.chaos.check.Verdict;
import java.nio.file.Path;

/** What came of a workload that has its own judge, and the reasons in words. */
record RunResult(Verdict verdict, String text) {

  /** Adds what the logs of the nodes show, and a last line with the verdict and the folder. */
  RunResult withChecksOfNodes(Path folder) {
    Verdict worst = verdict;
    StringBuilder reasons = new StringBuilder(text);
    for (Report report : Checks.checkNodes(folder)) {
      worst = worst.and(report.verdict());
      if (report.verdict() != Verdict.VALID) {
        reasons.append('\n').append(report);
      }
    }
    return new RunResult(worst, reasons + "\n" + worst + ": " + folder);
  }
}
