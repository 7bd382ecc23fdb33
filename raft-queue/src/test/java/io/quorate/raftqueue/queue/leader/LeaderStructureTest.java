package io.quorate.raftqueue.queue.leader;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noFields;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import io.quorate.log.v1.Operation;
import java.util.Set;

/** What Java's visibility cannot express within one package. */
@AnalyzeClasses(packagesOf = FifoLeader.class, importOptions = ImportOption.DoNotIncludeTests.class)
class LeaderStructureTest {

  private static final Set<String> TRANSITIONS = Set.of("add", "remove", "leave", "hold", "clear");
  private static final Set<String> REMOVALS =
      Set.of("setDrop", "setAck", "setPurge", "setRetain", "setCloseQueue", "setDeleteQueue");

  @ArchTest
  static final ArchRule featuresSeeOnlyTheirContext =
      noClasses()
          .that()
          .belongToAnyOf(
              ConsumerTimeout.class,
              Deduplication.class,
              Delays.class,
              DeliveryLimit.class,
              DeliveryRate.class,
              Dispatch.class,
              Expiry.class,
              KeyLimit.class,
              LastValues.class,
              LengthLimit.class,
              QueueLease.class)
          .should()
          .dependOnClassesThat()
          .belongToAnyOf(
              FifoLeader.class, LeaderContext.class, MessageStates.class, QueueLeaders.class);

  @ArchTest
  static final ArchRule oneClassChangesTheStatesOfMessages =
      noClasses()
          .that()
          .doNotBelongToAnyOf(MessageStates.class, UnackedMessages.class)
          .should()
          .accessTargetWhere(
              describe(
                  "is a transition",
                  access ->
                      access.getTargetOwner().isEquivalentTo(UnackedMessages.class)
                          && TRANSITIONS.contains(access.getName())));

  @ArchTest
  static final ArchRule nobodyKeepsAProof =
      noFields()
          .that()
          .areNotDeclaredIn(CatalogProof.class)
          .should()
          .haveRawType(CatalogProof.class);

  @ArchTest
  static final ArchRule removalsComeFromKnownClasses =
      noClasses()
          .that()
          .doNotBelongToAnyOf(
              // With a CatalogProof.
              QueueRules.class,
              FifoReleases.class,
              Decisions.class,
              Forwarder.class,
              QueueDeletion.class,
              Retention.class,
              // By a user's command, which no later change takes back.
              FifoRequests.class,
              QueueUpkeep.class,
              ShardMoves.class)
          .should()
          .accessTargetWhere(
              describe(
                  "removes messages",
                  access ->
                      access.getTargetOwner().isEquivalentTo(Operation.Builder.class)
                          && REMOVALS.contains(access.getName())))
          .because("a rule may remove a message only with a CatalogProof");
}
