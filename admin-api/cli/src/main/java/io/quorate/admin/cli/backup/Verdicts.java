package io.quorate.admin.cli.backup;

import static io.quorate.admin.cli.text.Words.count;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.quorate.admin.cli.backup.BackupFormat.Verdict;
import io.quorate.admin.cli.client.AdminException;
import io.quorate.admin.cli.command.RootCommand;
import io.quorate.admin.cli.text.ProtoJson;
import io.quorate.raftqueue.system.PlainText;
import java.io.PrintWriter;
import java.util.List;

/** The output of {@code quorate backup verify}. */
final class Verdicts {

  private static final int MAX_SHOWN_PROBLEMS = 20;

  private Verdicts() {}

  /** Fails the command if a backup is damaged. */
  static void print(RootCommand root, List<Verdict> verdicts) {
    root.print(
        out -> verdicts.forEach(verdict -> print(verdict, out)),
        () -> ProtoJson.listOf("backups", verdicts.stream().map(Verdicts::json)));
    long damaged = verdicts.stream().filter(verdict -> !verdict.problems().isEmpty()).count();
    if (damaged > 0) {
      throw AdminException.failed(
          "found damage in %d of %s; delete the damaged files and make a new backup, which would otherwise share them"
              .formatted(damaged, count(verdicts.size(), "backup")));
    }
  }

  private static void print(Verdict verdict, PrintWriter out) {
    List<String> problems = verdict.problems();
    out.printf(
        "The backup of %s %s%n",
        verdict.time(),
        problems.isEmpty() ? "is intact." : "has " + count(problems.size(), "problem") + ":");
    problems.stream()
        .limit(MAX_SHOWN_PROBLEMS)
        .forEach(problem -> out.println("  " + PlainText.printable(problem)));
    if (problems.size() > MAX_SHOWN_PROBLEMS) {
      out.println("  --output json lists all of them");
    }
  }

  private static JsonObject json(Verdict verdict) {
    JsonObject object = new JsonObject();
    JsonArray problems = new JsonArray();
    verdict.problems().forEach(problems::add);
    object.addProperty("time", verdict.time().toString());
    object.add("problems", problems);
    return object;
  }
}
