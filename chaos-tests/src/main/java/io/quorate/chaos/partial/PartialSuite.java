package io.quorate.chaos.partial;

import io.quorate.chaos.cluster.Provider;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Runs partial failures one after the other, and prints what the clients saw. */
public final class PartialSuite {

  /** How long each fault lasts unless the user says otherwise. */
  public static final Duration USUAL_TIME = Duration.ofSeconds(20);

  /**
   * What came of the runs.
   *
   * @param complaints the broken promises, each with the name of its fault
   * @param withoutResult the faults that could not be run
   */
  public record Result(List<String> complaints, List<String> withoutResult) {}

  private PartialSuite() {}

  /** Returns the names of the faults. */
  public static List<String> faults() {
    return Stream.of(PartialFault.values()).map(PartialFault::text).toList();
  }

  /**
   * Runs faults.
   *
   * @param names of faults with commas between them, or {@code all}
   * @param probesStreams whether the clients that must not wait use streams instead of queues
   * @param folder gets a folder with the nodes' logs for each fault
   * @throws IllegalArgumentException for an unknown name, or if this machine lacks something
   */
  public static Result run(
      String names, Provider provider, Duration time, boolean probesStreams, Path folder) {
    List<PartialFault> faults = PartialFault.named(names);
    faults.forEach(
        fault -> requirePossible(new PartialRun(fault, provider, time, probesStreams), provider));
    List<String> complaints = new ArrayList<>();
    List<String> withoutResult = new ArrayList<>();
    for (PartialFault fault : faults) {
      System.out.println(fault.text());
      if (provider == Provider.RABBITMQ && fault.has(PartialFault.Trait.QUORATE_ONLY)) {
        System.out.println("  does not apply to RabbitMQ");
        continue;
      }
      if (provider != Provider.PROCESSES && fault.has(PartialFault.Trait.DEFECT)) {
        System.out.println("  needs a mutant, which runs only with --provider processes");
        continue;
      }
      try {
        Outcome outcome =
            new PartialRun(fault, provider, time, probesStreams).run(folder.resolve(fault.text()));
        System.out.println("  " + outcome.summary());
        for (String complaint : outcome.complaints()) {
          System.out.println("  INVALID: " + complaint);
          complaints.add(fault.text() + ": " + complaint);
        }
      } catch (Exception | AssertionError e) {
        System.out.println("  no verdict: " + e);
        withoutResult.add(fault.text() + ": " + e);
      }
    }
    return new Result(complaints, withoutResult);
  }

  private static void requirePossible(PartialRun run, Provider provider) {
    Optional<String> obstacle =
        run.capabilities().stream()
            .flatMap(capability -> capability.obstacle().stream())
            .findFirst()
            .or(provider::obstacle);
    if (obstacle.isPresent()) {
      throw new IllegalArgumentException("the suite of partial failures " + obstacle.get());
    }
  }
}
