package io.quorate.chaos.everything;

import io.quorate.chaos.check.Verdict;
import io.quorate.chaos.everything.journal.Journal;
import io.quorate.chaos.everything.journal.Step;
import io.quorate.chaos.everything.journal.Verb;
import io.quorate.chaos.everything.judge.Breach;
import io.quorate.chaos.everything.judge.Judge;
import io.quorate.chaos.everything.judge.Tale;
import io.quorate.chaos.everything.judge.TaleCheck;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** What the judge says of all scenarios of a run. */
public final class Findings {
  /** The file in a run's folder that has the story of each breach. */
  public static final String STORIES = "stories.txt";

  /** A run proves little unless its drains have restored entries with each of these causes. */
  private static final List<String> CAUSES =
      List.of(
          "purged",
          "messages_deleted",
          "delivery_limit",
          "dead_letter_unroutable",
          "dead_letter_refused",
          "dead_letter_cycle",
          "new_limit",
          "unroutable");

  private final Map<String, Integer> salvagedEntries = new TreeMap<>();
  private final List<String> headlines = new ArrayList<>();
  private final List<String> stories = new ArrayList<>();
  private final List<String> doubts = new ArrayList<>();
  private int scenarios;
  private long confirmed;
  private long guarded;
  private long restored;
  private long returned;
  private long salvaged;
  private boolean hasRestores;
  private int tales;
  private int wholeTales;

  private Findings() {}

  private Findings(long seed, List<Step> steps) {
    Judge original = new Judge(steps, "");
    scenarios++;
    confirmed += original.confirmed();
    guarded += original.guarded();
    returned += original.returnedFromTrash();
    salvaged += original.salvaged();
    steps.stream()
        .filter(step -> step.verb() == Verb.SALVAGE && step.isOk() && step.backup().isEmpty())
        .forEach(step -> salvagedEntries.merge(step.action().text("cause"), 1, Integer::sum));
    hasRestores = steps.stream().anyMatch(step -> step.verb() == Verb.RESTORE);
    // A backup cannot have what the cluster had lost before.
    if (add("scenario " + seed, original)) {
      for (Step step : steps) {
        if (step.verb() == Verb.BACKUP) {
          Judge judge = new Judge(steps, step.target());
          restored += judge.confirmed();
          add("scenario " + seed + ", restored from " + step.target(), judge);
        }
      }
    }
  }

  /** Judges the journal of a run, and writes the stories beside it. */
  public static Findings judge(Path folder) throws IOException {
    return judge(folder, true);
  }

  /** As {@link #judge(Path)}, for a run that need not have made a backup. */
  public static Findings judge(Path folder, boolean needsBackup) throws IOException {
    Findings findings = new Findings();
    Map<Long, List<Step>> journal = Journal.read(folder);
    List.copyOf(journal.entrySet()).parallelStream()
        .map(scenario -> new Findings(scenario.getKey(), scenario.getValue()))
        .forEachOrdered(findings::add);
    if (findings.guarded == 0 || (needsBackup && findings.restored == 0)) {
      findings.doubts.add("no message had to arrive, or none was confirmed before a backup");
    }
    if (findings.hasRestores && findings.returned == 0) {
      findings.doubts.add("no message was seen to return from the trash");
    }
    List<String> unseen =
        CAUSES.stream().filter(cause -> !findings.salvagedEntries.containsKey(cause)).toList();
    if (findings.hasRestores && !unseen.isEmpty()) {
      findings.doubts.add("no drain has found an entry of the trash with the causes " + unseen);
    }
    for (Tale tale : Tales.read(folder)) {
      findings.add(tale, new TaleCheck(tale, journal.getOrDefault(tale.scenario(), List.of())));
    }
    if (findings.tales > 0 && findings.wholeTales == 0) {
      findings.doubts.add("the records have claimed no story to be whole");
    }
    Files.write(folder.resolve(STORIES), findings.stories);
    return findings;
  }

  private void add(Findings more) {
    headlines.addAll(more.headlines);
    stories.addAll(more.stories);
    doubts.addAll(more.doubts);
    scenarios += more.scenarios;
    confirmed += more.confirmed;
    guarded += more.guarded;
    restored += more.restored;
    returned += more.returned;
    salvaged += more.salvaged;
    more.salvagedEntries.forEach(
        (cause, count) -> salvagedEntries.merge(cause, count, Integer::sum));
    hasRestores |= more.hasRestores;
  }

  private void add(Tale tale, TaleCheck check) {
    tales++;
    wholeTales += check.mustBeWhole() ? 1 : 0;
    for (String problem : check.problems()) {
      String headline =
          "scenario %d: the records of message %d are wrong: %s"
              .formatted(tale.scenario(), tale.message(), problem);
      headlines.add(headline);
      stories.add(
          tale.stories().stream()
              .flatMap(story -> story.steps().stream())
              .map(step -> "\n    " + step.text())
              .collect(Collectors.joining("", headline, "")));
    }
  }

  /** Returns whether the judge has found no breach. */
  private boolean add(String name, Judge judge) {
    if (!judge.isComplete()) {
      doubts.add(name + ": its queues were not drained");
    }
    List<Breach> breaches = judge.breaches();
    for (Breach breach : breaches) {
      String headline =
          "%s: %s (%d in all; probably against \"%s\")"
              .formatted(name, breach.problem(), breach.messages(), breach.rule().text());
      headlines.add(headline);
      stories.add(headline + "\n" + breach.story());
    }
    return breaches.isEmpty();
  }

  public Verdict verdict() {
    return !stories.isEmpty()
        ? Verdict.INVALID
        : doubts.isEmpty() ? Verdict.VALID : Verdict.UNKNOWN;
  }

  /** The shortest story, a line for each breach and doubt, and the size of the run. */
  @Override
  public String toString() {
    List<String> lines = new ArrayList<>();
    stories.stream().min(Comparator.comparingInt(String::length)).ifPresent(lines::add);
    lines.addAll(headlines);
    lines.addAll(doubts);
    if (!salvagedEntries.isEmpty()) {
      lines.add(
          "the drains have restored %d messages from these entries of the trash: %s"
              .formatted(salvaged, salvagedEntries));
    }
    lines.add(
        "%d scenarios, %d confirmed messages, of which no rule could have excused about %d; %d judged again after a restore; %d seen to return from the trash; %d compared with their records, of which %d had to be whole"
            .formatted(scenarios, confirmed, guarded, restored, returned, tales, wholeTales));
    return String.join("\n", lines);
  }
}
