package io.quorate.raftqueue.queue.leader;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noFields;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import io.quorate.log.v1.Operation;
import io.quorate.raftqueue.queue.leader.context.LeaderContext;
import io.quorate.raftqueue.queue.leader.context.Operations;
import io.quorate.raftqueue.queue.leader.delays.Delays;
import io.quorate.raftqueue.queue.leader.delivery.DeliveryCaps;
import io.quorate.raftqueue.queue.leader.delivery.DeliveryRate;
import io.quorate.raftqueue.queue.leader.delivery.Dispatch;
import io.quorate.raftqueue.queue.leader.fifo.FifoLeader;
import io.quorate.raftqueue.queue.leader.fifo.FifoRequests;
import io.quorate.raftqueue.queue.leader.fifo.Removals;
import io.quorate.raftqueue.queue.leader.letters.Forwarder;
import io.quorate.raftqueue.queue.leader.lifecycle.QueueDeletion;
import io.quorate.raftqueue.queue.leader.lifecycle.QueueLeaders;
import io.quorate.raftqueue.queue.leader.limits.ConsumerTimeout;
import io.quorate.raftqueue.queue.leader.limits.Deduplication;
import io.quorate.raftqueue.queue.leader.limits.DeliveryLimit;
import io.quorate.raftqueue.queue.leader.limits.Expiry;
import io.quorate.raftqueue.queue.leader.limits.KeyLimit;
import io.quorate.raftqueue.queue.leader.limits.LaneLengths;
import io.quorate.raftqueue.queue.leader.limits.LastValues;
import io.quorate.raftqueue.queue.leader.limits.LengthLimit;
import io.quorate.raftqueue.queue.leader.limits.QueueLease;
import io.quorate.raftqueue.queue.leader.messages.MessageStates;
import io.quorate.raftqueue.queue.leader.messages.UnackedMessages;
import io.quorate.raftqueue.queue.leader.moves.ShardMoves;
import io.quorate.raftqueue.queue.leader.streams.Retention;
import io.quorate.raftqueue.queue.leader.turns.ScheduledQueue;
import io.quorate.raftqueue.queue.leader.turns.Turn;
import java.util.Set;

/** What the packages of the leader cannot express. */
@AnalyzeClasses(
    packages = "io.quorate.raftqueue.queue.leader",
    importOptions = ImportOption.DoNotIncludeTests.class)
class LeaderStructureTest {

  private static final Set<String> TRANSITIONS =
      Set.of("add", "remove", "leave", "hold", "takeLetter", "setWithdrawing", "clear");
  private static final String FACTS_OF_PHASES =
      ".*(isPurging|anyWithdrawing|Withdrawals.awaitsRetry|isClosing|QueueState.closed)\\(\\)";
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
              DeliveryCaps.class,
              DeliveryLimit.class,
              DeliveryRate.class,
              Dispatch.class,
              Expiry.class,
              KeyLimit.class,
              LaneLengths.class,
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

  @ArchTest static final ArchRule nobodyKeepsATurn = noFields().should().haveRawType(Turn.class);

  @ArchTest
  static final ArchRule fewClassesSayThatATurnHasTheLease =
      noClasses()
          .that()
          .doNotBelongToAnyOf(ScheduledQueue.class, Decisions.class, FifoRequests.class)
          .should()
          .accessTargetWhere(
              describe(
                  "makes a turn without looking at the lease",
                  access ->
                      access
                          .getTarget()
                          .getFullName()
                          .matches(".*([.]beginTurn\\(boolean\\)|[.]Turn[.]<init>.*)")));

  @ArchTest
  static final ArchRule oneMethodDerivesThePhaseOfAQueue =
      noClasses()
          .that()
          // The agenda looks at queues without a leader, and ShardLeader reacts to their closing.
          .doNotBelongToAnyOf(Agenda.class, ShardLeader.class)
          .should()
          .accessTargetWhere(
              describe(
                  "is a fact from which a phase follows",
                  access ->
                      !access.getTargetOwner().equals(access.getOriginOwner())
                          && !Set.of("isIn", "awaitsOwnOperation")
                              .contains(access.getOrigin().getName())
                          && access.getTarget().getFullName().matches(FACTS_OF_PHASES)))
          .because("Act says what each phase admits");

  @ArchTest
  static final ArchRule removalsComeFromKnownClasses =
      noClasses()
          .that()
          .doNotBelongToAnyOf(
              Removals.class,
              // These only leave out positions of an ack, or end letters that have been forwarded.
              Operations.class,
              Forwarder.class,
              // These close a queue or cut a stream, in a turn with the lease.
              QueueDeletion.class,
              Retention.class,
              // These follow a user's command, which no later change takes back.
              QueueUpkeep.class,
              ShardMoves.class)
          .should()
          .accessTargetWhere(
              describe(
                  "removes messages",
                  access ->
                      access.getTargetOwner().isEquivalentTo(Operation.Builder.class)
                          && REMOVALS.contains(access.getName())))
          .because("a rule may remove a message only in a turn with the catalog's lease");
}
