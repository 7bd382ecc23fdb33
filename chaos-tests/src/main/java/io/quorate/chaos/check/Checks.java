package io.quorate.chaos.check;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/** All checkers of histories. */
public final class Checks {

  private static final List<Checker> ALL =
      List.of(
          // messages
          new MessageLossChecker(),
          new MessageBalanceChecker(),
          new MessageIntegrityChecker(),
          new MessageLifecycleChecker(),
          new PublisherOrderChecker(),
          new TransactionAtomicityChecker(),
          new MandatoryReturnChecker(),
          // deliveries
          new ExactlyOnceChecker(),
          new AckDurabilityChecker(),
          new RedeliveredFlagChecker(),
          new DeliveryCountChecker(),
          new EarlyDeliveryChecker(),
          // streams
          new StreamChecker(),
          new StreamPipelineChecker(),
          // queues and the catalog
          new QueueDrainChecker(),
          new QueuePurgeChecker(),
          new QueueDeletionChecker(),
          new ExclusiveConsumerChecker(),
          new SingleActiveConsumerChecker(),
          new MessageGroupChecker(),
          new LengthLimitChecker(),
          new TenantOrderChecker(),
          new UnackedCapChecker(),
          new TenantRateChecker(),
          new TenantLengthChecker(),
          new CatalogVisibilityChecker(),
          new RoutingChecker(),
          // the cluster
          new AvailabilityChecker(),
          new MinorityConfirmChecker(),
          new RecoveryChecker(),
          new ElectionSafetyChecker(),
          new ReplicaConsistencyChecker(),
          new NodeBehaviourChecker(),
          new RunCompletenessChecker());

  private Checks() {}

  /** The reports of all checkers that the run is about. */
  public static List<Report> check(History history) {
    return ALL.stream()
        .filter(checker -> checker.applies(history))
        .map(checker -> checker.report(history))
        .filter(report -> report.verdict() != Verdict.VALID || !report.hasNoCase())
        .toList();
  }

  /** Judges only the nodes of a run: their logs, and how they took the faults. */
  public static List<Report> checkNodes(Path folder) {
    History history = History.read(folder);
    return List.of(
        new NodeBehaviourChecker().report(history), new NodeLogChecker(folder).report(history));
  }

  /** The worst of the verdicts. */
  static Verdict verdict(List<Report> reports) {
    return reports.stream().map(Report::verdict).reduce(Verdict.VALID, Verdict::and);
  }

  /**
   * Expects that all verdicts are valid and prints the result. In a history with faults a guarantee
   * may have no case, since acks around elections are uncertain.
   *
   * @throws AssertionError with the findings otherwise
   */
  public static void assertValid(String test, History history) {
    boolean hasFaults = !history.disturbances().faults().isEmpty();
    List<Report> reports =
        check(history).stream().filter(report -> !(hasFaults && report.hasNoCase())).toList();
    String result = test + ": " + verdict(reports) + ", " + history.all().size() + " operations";
    System.out.println(result);
    if (verdict(reports) != Verdict.VALID) {
      throw new AssertionError(
          reports.stream()
              .map(Report::toString)
              .collect(Collectors.joining("\n", result + "\n", "")));
    }
  }
}
