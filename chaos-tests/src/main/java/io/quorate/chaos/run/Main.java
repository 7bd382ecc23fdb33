package io.quorate.chaos.run;

import io.quorate.chaos.backlog.judge.Evidence;
import io.quorate.chaos.check.Verdict;
import io.quorate.chaos.cluster.Capability;
import io.quorate.chaos.cluster.Provider;
import io.quorate.chaos.cluster.Repository;
import io.quorate.chaos.everything.journal.Journal;
import io.quorate.chaos.fault.Fault;
import io.quorate.chaos.history.HistoryWriter;
import io.quorate.chaos.partial.PartialSuite;
import io.quorate.chaos.report.ReportWriter;
import io.quorate.chaos.report.SummaryWriter;
import io.quorate.chaos.workload.Workloads;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDateTime;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command {@code chaos-tests/run}. */
@Command(
    name = "run",
    mixinStandardHelpOptions = true,
    usageHelpWidth = 110,
    description = {
      "Runs workloads on a cluster of three nodes, injects faults, and judges what the clients saw.",
      ""
    },
    footer = {
      "",
      "Exit codes: 0 all guarantees held; 1 one was broken; 2 invalid command line; 3 the run proves nothing."
    })
public final class Main implements Callable<Integer> {

  private static final int USAGE = 2;
  private static final String USUAL_FAULTS = "network,pause,crash";

  @Option(names = "--list", description = "shows providers, workloads and faults")
  private boolean list;

  @Option(
      names = "--provider",
      defaultValue = "processes",
      description =
          "what the nodes run in: processes, containers or rabbitmq; default: ${DEFAULT-VALUE}")
  private String provider = "";

  @Option(
      names = "--workload",
      defaultValue = "queue",
      description =
          "the workload, or several with commas between them, one run each, or all;"
              + " default: ${DEFAULT-VALUE}")
  private String workloads = "";

  @Option(
      names = "--faults",
      description =
          "faults or groups of them with commas between, all, or none; default: "
              + USUAL_FAULTS
              + ", and all with --suite partial")
  private @Nullable String faults;

  @Option(
      names = "--minutes",
      description =
          "how long faults are injected in random order in each run;"
              + " default: 2, 0 with --each-fault, or that of the suite")
  private @Nullable Double minutes;

  @Option(
      names = "--each-fault",
      description = "first injects each fault once, in the order given, as the long suite does")
  private boolean injectsEach;

  @Option(
      names = "--default-settings",
      description = "does not make snapshots and paging frequent, as in the long suite")
  private boolean hasDefaultSettings;

  @Option(
      names = "--seed",
      description = "gives the same schedule and the same clients again; default: random")
  private @Nullable Long seed;

  @Option(
      names = "--rate",
      defaultValue = "" + RunPlan.USUAL_RATE,
      description = "messages per second of all publishers together; default: ${DEFAULT-VALUE}")
  private int rate;

  @Option(
      names = "--moves",
      description =
          "queues move between shards all the time; the faults go on until so many have arrived")
  private int moves;

  @Option(
      names = "--output",
      description = "the directory for the folders of runs; default: chaos-tests/target/runs")
  private @Nullable Path output;

  @Option(
      names = "--suite",
      description =
          "runs of many workloads and faults: short, partial, long, or its parts long-1 to long-10")
  private @Nullable String suite;

  @Option(
      names = "--from",
      defaultValue = "1",
      description = "the number of the first run to do, to continue a suite that was stopped")
  private int from;

  @Option(
      names = "--continue",
      description =
          "leaves out the runs that have a verdict in the output directory, and counts their latest"
              + " verdicts; needs --seed")
  private boolean continues;

  @Option(
      names = "--recheck",
      paramLabel = "FOLDER",
      description = "judges an old run again, or all runs in a directory")
  private @Nullable Path recheck;

  @Option(
      names = "--mutant",
      paramLabel = "NAME",
      defaultValue = "",
      description = "gives the nodes a defect on purpose: the run has to end with exit code 1")
  private String mutant = "";

  @Option(
      names = "--mutants",
      paramLabel = "NAMES",
      description =
          "runs mutants with the faults that show them, and ends with exit code 0 if each is found:"
              + " names with commas between them, control for the same runs without defects, or all")
  private @Nullable String mutants;

  @Option(
      names = "--earlier",
      paramLabel = "ARCHIVE",
      description = "node 1 runs this archive of an earlier release; give its absolute path")
  private @Nullable Path earlier;

  @Option(
      names = "--dist",
      paramLabel = "ARCHIVE",
      description =
          "all nodes run this archive instead of the newest build; give its absolute path")
  private @Nullable Path distribution;

  private Main() {}

  /** The runs that a command line asks for. */
  static List<RunPlan> plans(String... arguments) {
    return CommandLine.populateCommand(new Main(), arguments).plans();
  }

  /** As {@link #plans(String...)}, for the workload {@code everything}. */
  static List<EverythingRun> parts(String... arguments) {
    return CommandLine.populateCommand(new Main(), arguments).parts();
  }

  /** As {@link #plans(String...)}, for the workload {@code backlog}. */
  static Optional<BacklogRun> backlog(String... arguments) {
    return CommandLine.populateCommand(new Main(), arguments).backlog();
  }

  /** Runs it and ends this process. */
  public static void main(String[] arguments) {
    System.exit(execute(arguments));
  }

  /** Runs it and returns the exit code. */
  static int execute(String... arguments) {
    CommandLine line = new CommandLine(new Main());
    line.setExecutionExceptionHandler(
        (exception, command, result) -> {
          System.err.println("run: " + exception.getMessage());
          if (exception instanceof IllegalArgumentException) {
            return USAGE;
          }
          exception.printStackTrace();
          return exitCode(Verdict.UNKNOWN);
        });
    return line.execute(arguments);
  }

  @Override
  public Integer call() throws IOException {
    if (list) {
      printList();
      return 0;
    }
    if (distribution != null) {
      System.setProperty("quorate.dist", distribution.toString());
    }
    if (workloads.equals(EverythingRun.NAME) && recheck == null) {
      return exitCode(runEverything());
    }
    Optional<BacklogRun> backlog = backlog();
    if (backlog.isPresent()) {
      return exitCode(runBacklog(backlog.get()));
    }
    if ("partial".equals(suite)) {
      return exitCode(runPartial());
    }
    return exitCode(recheck == null ? runAll(plans()) : recheck(recheck));
  }

  private static int exitCode(Verdict verdict) {
    return switch (verdict) {
      case VALID -> 0;
      case INVALID -> 1;
      case UNKNOWN -> 3;
    };
  }

  private static void printList() {
    System.out.println("Providers");
    for (Provider each : Provider.values()) {
      print(each.text(), each.description() + notHere(each.obstacle()));
    }
    System.out.println("\nWorkloads");
    for (Workloads workload : Workloads.values()) {
      print(workload.text(), workload.description());
    }
    print(EverythingRun.NAME, EverythingRun.DESCRIPTION);
    print(BacklogRun.NAME, BacklogRun.DESCRIPTION + notHere(Capability.DISK.obstacle()));
    Fault.Group group = null;
    for (Fault fault : Fault.values()) {
      if (fault.group() != group) {
        group = fault.group();
        System.out.println("\nFaults of the group " + group.text());
      }
      print(fault.text(), fault.description() + notHere(fault.obstacle()));
    }
    System.out.println(
        "\nFaults of the suite partial\n  " + String.join(", ", PartialSuite.faults()));
  }

  private static String notHere(Optional<String> obstacle) {
    return obstacle.map(reason -> " [not here: " + reason + "]").orElse("");
  }

  private static void print(String name, String description) {
    System.out.printf("  %-24s %s%n", name, description);
  }

  private List<RunPlan> plans() {
    if (continues && seed == null) {
      throw new IllegalArgumentException("--continue needs the --seed of the earlier runs");
    }
    long first = firstSeed();
    Provider chosen = Provider.named(provider);
    List<RunPlan> plans =
        mutants == null ? workloadPlans(first, chosen) : MutantTable.plans(mutants, first);
    List<RunPlan> remaining = remaining(plans);
    remaining.forEach(RunPlan::requirePossible); // or a later run would find out
    return remaining;
  }

  private long firstSeed() {
    return seed == null ? new Random().nextInt(1_000_000) : seed;
  }

  private <T> List<T> remaining(List<T> runs) {
    if (from < 1 || from > runs.size()) {
      throw new IllegalArgumentException(
          "invalid --from: expected 1 to %d, got %d".formatted(runs.size(), from));
    }
    return runs.subList(from - 1, runs.size());
  }

  private List<RunPlan> workloadPlans(long first, Provider chosen) {
    String faultList = faults == null ? USUAL_FAULTS : faults;
    List<Suite> entries = new ArrayList<>();
    if (suite != null) {
      entries.addAll(Suite.named(suite));
    } else {
      Duration time = Duration.ofMinutes(injectsEach ? 0 : 2);
      for (String name : workloads.split(",")) {
        if (name.equals("all")) {
          Stream.of(Workloads.values())
              .forEach(one -> entries.add(new Suite(one, faultList, time)));
        } else {
          entries.add(new Suite(Workloads.named(name), faultList, time));
        }
      }
    }
    boolean isLong = suite != null && suite.startsWith("long");
    // A run has the same seed in its part as in the whole suite.
    int runsBefore = isLong ? LongSuite.all().indexOf(entries.get(0)) : 0;
    List<RunPlan> plans = new ArrayList<>();
    for (Suite entry : entries) {
      Duration time = timeOr(entry.time());
      long next = first + (suite == null ? 0 : runsBefore + plans.size());
      plans.add(
          new RunPlan(
              entry.workload(),
              entry.faults(),
              time,
              next,
              rate,
              mutant,
              chosen,
              earlier,
              moves,
              isLong || injectsEach,
              isLong || hasDefaultSettings));
    }
    return plans;
  }

  private Path directory() {
    return output == null ? Repository.module().resolve("target/runs") : output.toAbsolutePath();
  }

  private static String stamp() {
    return DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss").format(LocalDateTime.now());
  }

  private Duration timeOr(Duration usual) {
    return minutes == null ? usual : Duration.ofMillis((long) (minutes * 60_000));
  }

  /** Whether an option is given that no workload with its own judge takes. */
  private boolean hasOptionOfPlans() {
    return suite != null
        || earlier != null
        || mutants != null
        || moves != 0
        || injectsEach
        || continues
        || rate != RunPlan.USUAL_RATE
        || Provider.named(provider) != Provider.PROCESSES;
  }

  private Optional<BacklogRun> backlog() {
    if (!workloads.equals(BacklogRun.NAME) || recheck != null) {
      return Optional.empty();
    }
    if (hasOptionOfPlans() || faults != null || hasDefaultSettings || from != 1) {
      throw new IllegalArgumentException(
          "the workload backlog takes only --seed, --minutes, --mutant, --dist and --output");
    }
    return Optional.of(BacklogRun.draw(firstSeed(), timeOr(BacklogRun.USUAL_TIME), mutant));
  }

  private Verdict runBacklog(BacklogRun run) throws IOException {
    System.out.println(run.command());
    try {
      return print(run.run(directory().resolve(stamp() + "-backlog-" + run.seed())));
    } catch (AssertionError e) {
      System.err.println("this run has no verdict: " + e);
      return Verdict.UNKNOWN;
    }
  }

  private List<EverythingRun> parts() {
    if (hasOptionOfPlans()) {
      throw new IllegalArgumentException(
          "the workload everything takes only --faults, --minutes, --seed, --from, --mutant, --dist and --output");
    }
    return remaining(
        EverythingRun.parts(
            faults == null ? EverythingRun.USUAL_FAULTS : faults,
            timeOr(EverythingRun.USUAL_TIME),
            firstSeed(),
            mutant));
  }

  private Verdict runEverything() throws IOException {
    Verdict worst = Verdict.VALID;
    for (EverythingRun part : parts()) {
      System.out.println(part.command());
      try {
        worst =
            worst.and(
                print(part.run(directory().resolve(stamp() + "-everything-" + part.seed()), true)));
      } catch (CompletionException | AssertionError e) {
        System.err.println("this part has no verdict: " + e);
        e.printStackTrace(System.err);
        worst = worst.and(Verdict.UNKNOWN);
      }
    }
    return worst;
  }

  private static Verdict print(RunResult result) {
    System.out.println(result.text());
    return result.verdict();
  }

  private Verdict runPartial() {
    if (continues) {
      throw new IllegalArgumentException(
          "the suite partial keeps no verdicts for --continue; name the remaining --faults");
    }
    Path folder = directory().resolve(stamp() + "-partial");
    PartialSuite.Result result =
        PartialSuite.run(
            faults == null ? "all" : faults,
            Provider.named(provider),
            timeOr(PartialSuite.USUAL_TIME),
            workloads.equals(Workloads.STREAM.text()),
            folder);
    System.out.println("The logs of the nodes: " + folder);
    if (!result.complaints().isEmpty()) {
      return Verdict.INVALID;
    }
    return result.withoutResult().isEmpty() ? Verdict.VALID : Verdict.UNKNOWN;
  }

  private Verdict runAll(List<RunPlan> plans) throws IOException {
    Path directory = Files.createDirectories(directory());
    Map<String, Verdict> kept = continues ? SummaryWriter.latestVerdicts(directory) : Map.of();
    Verdict worst = Verdict.VALID;
    for (RunPlan plan : plans) {
      System.out.println(plan.command());
      try {
        Verdict verdict = kept.get(plan.command());
        if (verdict == null) {
          verdict = run(plan, directory);
        } else {
          System.out.println(verdict + " in an earlier run");
        }
        worst = worst.and(mutants == null ? verdict : judgeMutant(plan, verdict));
      } catch (RuntimeException | AssertionError e) {
        // such as a cluster that does not start: the other runs of a suite go on
        System.err.println("this run has no verdict: " + e);
        worst = worst.and(Verdict.UNKNOWN);
      }
      SummaryWriter.write(directory);
    }
    System.out.println("All runs: " + directory.resolve("summary.md"));
    return worst;
  }

  private static Verdict run(RunPlan plan, Path directory) {
    String name = "%s-%s-%d".formatted(stamp(), plan.workload().text(), plan.seed());
    Runner.Result result = Runner.run(plan, directory.resolve(name), true);
    result.complaints().forEach(System.out::println);
    System.out.println(result.verdict() + ": " + result.folder().resolve("index.html"));
    return result.verdict();
  }

  /** With {@code --mutants} a defect has to be found, and a run without one has to be valid. */
  private static Verdict judgeMutant(RunPlan plan, Verdict verdict) {
    if (plan.mutant().isEmpty()) {
      return verdict;
    }
    boolean isFound = verdict == Verdict.INVALID;
    System.out.println("The mutant " + plan.mutant() + (isFound ? " was" : " was not") + " found.");
    return isFound ? Verdict.VALID : Verdict.INVALID;
  }

  private static Verdict recheck(Path folder) throws IOException {
    List<Path> runs = new ArrayList<>(List.of(folder));
    if (!Files.exists(folder.resolve(HistoryWriter.FILE))) {
      try (Stream<Path> all = Files.list(folder)) {
        runs = all.filter(run -> Files.exists(run.resolve(HistoryWriter.FILE))).sorted().toList();
      }
    }
    if (runs.isEmpty()) {
      throw new IllegalArgumentException(
          "neither %s nor a folder in it has a run's %s".formatted(folder, HistoryWriter.FILE));
    }
    Verdict worst = Verdict.VALID;
    for (Path run : runs) {
      if (Files.exists(run.resolve(Journal.FILE))) {
        worst = worst.and(print(EverythingRun.judge(run)));
        continue;
      }
      if (Files.exists(run.resolve(Evidence.FILE))) {
        worst = worst.and(print(BacklogRun.judge(run)));
        continue;
      }
      Runner.Result result = new Runner.Result(run, ReportWriter.write(run), 0);
      result.complaints().forEach(System.out::println);
      System.out.println(result.verdict() + ": " + run.getFileName());
      worst = worst.and(result.verdict());
    }
    if (runs.size() > 1) {
      SummaryWriter.write(folder);
    }
    return worst;
  }
}
