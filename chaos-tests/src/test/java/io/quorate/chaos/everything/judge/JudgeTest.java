package io.quorate.chaos.everything.judge;

import static io.quorate.chaos.everything.judge.Breach.Rule.CURRENT_CATALOG;
import static io.quorate.chaos.everything.judge.Breach.Rule.EXACT_RESTORE;
import static io.quorate.chaos.everything.judge.Breach.Rule.NOTHING_UNASKED;
import static io.quorate.chaos.everything.judge.Breach.Rule.OWED_LETTERS;
import static io.quorate.chaos.everything.judge.Breach.Rule.OWN_WORK;
import static io.quorate.chaos.everything.judge.Breach.Rule.STATE_FOLLOWS_RULE;
import static io.quorate.chaos.everything.judge.Breach.Rule.WHOLE_BACKUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.check.Verdict;
import io.quorate.chaos.everything.Findings;
import io.quorate.chaos.everything.journal.Action;
import io.quorate.chaos.everything.journal.Journal;
import io.quorate.chaos.everything.journal.Outcome;
import io.quorate.chaos.everything.journal.Salvage;
import io.quorate.chaos.everything.journal.Verb;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Each excuse, with a history that it covers and a similar one that it does not. */
class JudgeTest {
  private static final String DEDUPLICATION = "message-deduplication";

  private static Planted queue(Object... arguments) {
    return new Planted(arguments);
  }

  private static Object[] lettersTo(String queue, Object... more) {
    return Stream.concat(
            Stream.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", queue),
            Stream.of(more))
        .toArray();
  }

  @Test
  void onlyConfirmedMessagesHaveToArrive() {
    queue().publish("q", 2).ack("q", 0, 1).isAllowed();
    queue().publish("q", 2).ack("q", 0).isForbidden();
    queue().publish("q", 2).but(Outcome.UNKNOWN).ack("q", 1).isAllowed();
    queue().publish("q", 1).but(Outcome.UNKNOWN).take("q", "requeue", 0).isForbidden();
    queue().ack("q", 7).isForbidden();
  }

  private static Planted inRabbitMq(Planted history) {
    return history.then(Verb.ADD_VHOST, "", "rabbitmq", true);
  }

  @Test
  void whatRabbitMqKeepsHasToSurviveAMigration() {
    List<Supplier<Planted>> histories =
        List.of(
            () -> queue().policy("max-length", 1, "delivery-limit", 5),
            () -> queue("x-queue-type", "quorum").policy("max-length", 1, "queue-mode", "lazy"),
            () ->
                queue("x-max-length", 1, "x-overflow", "reject-publish")
                    .policyOf("operator-p", "q", 1, "overflow", "drop-head"));
    for (Supplier<Planted> history : histories) {
      history.get().publish("q", 2).ack("q", 1).isAllowed();
      inRabbitMq(history.get()).publish("q", 2).ack("q", 1).isForbidden();
    }
    inRabbitMq(queue().policy("max-length", 1)).publish("q", 2).ack("q", 1).isAllowed();
  }

  @Test
  void onlyRabbitMqRefusesMessagesWhileItDeclaresAQuorumQueue() {
    UnaryOperator<Planted> declare =
        history -> history.then(Verb.DECLARE, "new", "x-queue-type", "quorum");
    Supplier<Planted> declared = () -> declare.apply(inRabbitMq(queue()));
    UnaryOperator<Planted> refuse =
        history -> history.publish("new", 1).answered(Verb.NACKED, "rabbitmq", true);

    refuse.apply(declared.get().meanwhile()).isAllowed();
    refuse.apply(declare.apply(declared.get().then(Verb.DELETE, "new")).meanwhile()).isAllowed();
    refuse.apply(declared.get()).isForbidden();
    refuse.apply(declared.get().but(Outcome.UNKNOWN)).isForbidden();
    refuse.apply(declare.apply(declared.get()).meanwhile()).isForbidden();
    refuse
        .apply(inRabbitMq(queue()).then(Verb.DECLARE, "new", "x-queue-type", "classic").meanwhile())
        .isForbidden();
    declared.get().meanwhile().publish("new", 1).answered(Verb.NACKED).isForbidden();
  }

  @Test
  void rabbitMqKeepsDeadLettersOnlyInAQueueThatRefuses() {
    Object[] arguments =
        lettersTo("none", "x-queue-type", "quorum", "x-dead-letter-strategy", "at-least-once");

    inRabbitMq(queue(arguments)).publish("q", 1).take("q", "reject", 0).isAllowed();
    inRabbitMq(queue(arguments))
        .policy("overflow", "reject-publish")
        .publish("q", 1)
        .take("q", "reject", 0)
        .isForbidden();
  }

  @Test
  void aGetDoesNotEndAnAutoDeleteQueue() {
    Supplier<Planted> history =
        () -> queue().then(Verb.DECLARE_TEMPORARY, "t", "autoDelete", true).publish("t", 1);

    history.get().then(Verb.TAKE, "t", "by", "consume").salvage("t", 0).isAllowed();
    history.get().then(Verb.TAKE, "t", "by", "get").salvage("t", 0).isForbidden();
  }

  @Test
  void nothingIsMissingBeforeTheQueuesAreDrained() {
    Judge judge = new Judge(queue().publish("q", 1).steps, "");

    assertThat(judge.isComplete()).isFalse();
    assertThat(judge.breaches()).isEmpty();
  }

  @Test
  void aPolicyCountsUntilItsDeletionIsAnswered() {
    queue().policy("max-length", 0).noPolicy().publish("q", 1).breaks(CURRENT_CATALOG);
    queue().policy("max-length", 0).noPolicy().meanwhile().publish("q", 1).isAllowed();
    queue().policy("max-length", 0).noPolicy().but(Outcome.UNKNOWN).publish("q", 1).isAllowed();
    queue().policy("max-length", 0).but(Outcome.UNKNOWN).noPolicy().publish("q", 1).isAllowed();
    queue().policy("max-length", 0).but(Outcome.REFUSED).publish("q", 1).isForbidden();
  }

  @Test
  void onlyTheHighestPolicyAndTheOperatorPolicyCount() {
    queue().policy().policyOf("all", "^q", 0, "max-length", 0).publish("q", 1).isForbidden();
    queue().policy().policyOf("all", "^q", 2, "max-length", 0).publish("q", 1).isAllowed();
    queue().policy().policyOf("operator-q", "^q", 0, "max-length", 0).publish("q", 1).isAllowed();
  }

  @Test
  void aMessageReachesEachQueueThatWasBoundBefore() {
    queue().fanout("x", "q", "sink").publish("x", 1).ack("q", 0).breaks(CURRENT_CATALOG);
    queue().fanout("x", "q", "sink").meanwhile().publish("x", 1).ack("q", 0).isAllowed();
    queue().fanout("x2", "sink").fanout("x", "q", "x2").publish("x", 1).ack("q", 0).isForbidden();
    queue()
        .fanout("x", "q")
        .then(Verb.UNBIND, "q", "source", "x")
        .publish("x", 1)
        .ack("q", 0)
        .breaks(CURRENT_CATALOG);
  }

  @Test
  void onlyUnroutableMessagesAreReturned() {
    queue().fanout("x").publish("x", 1).answered(Verb.RETURNED).isAllowed();
    queue().fanout("x").publish("x", 1).isForbidden();
    queue()
        .fanout("x")
        .fanout("x2", "q")
        .policyOf("x", "^x$", 1, "alternate-exchange", "x2")
        .publish("x", 1)
        .answered(Verb.RETURNED)
        .breaks(CURRENT_CATALOG);
  }

  @Test
  void aWithdrawnRightEndsConfirms() {
    queue()
        .then(Verb.PERMIT, "", "write", "^$")
        .publish("q", 1)
        .ack("q", 0)
        .breaks(CURRENT_CATALOG);
    queue()
        .then(Verb.PERMIT, "", "write", "^$")
        .meanwhile()
        .publish("q", 1)
        .ack("q", 0)
        .isAllowed();
  }

  @Test
  void aLimitDropsOnlyTheOldestMessages() {
    queue("x-max-length", 2).publish("q", 3).ack("q", 1, 2).isAllowed();
    queue("x-max-length", 2).publish("q", 3).ack("q", 0, 2).isForbidden();
    queue("x-max-length", 2, "x-overflow", "reject-publish")
        .publish("q", 3)
        .ack("q", 1, 2)
        .isForbidden();
    queue("x-max-length-bytes", 31).publish("q", 2).ack("q", 1).isAllowed();
    queue("x-max-length-bytes", 32).publish("q", 2).ack("q", 1).isForbidden();
    queue("x-last-value", true).publish("q", 2).ack("q", 1).isAllowed();
    queue("x-last-value", true).publish("q", 2).ack("q", 0).isForbidden();
  }

  @Test
  void aMessageExpiresOnlyByThePresentTimeToLive() {
    queue().publish("q", 1, "expiration", 500).isAllowed();
    queue("x-message-ttl", 60_000).publish("q", 1).isForbidden();
    queue().policy("message-ttl", 500).publish("q", 1).after(600).noPolicy().isAllowed();
    queue().policy("message-ttl", 500).publish("q", 1).noPolicy().breaks(STATE_FOLLOWS_RULE);
  }

  @Test
  void aCommandRemovesOnlyWhatWasThere() {
    for (Verb command : List.of(Verb.PURGE, Verb.DELETE, Verb.REPAIR_DELETE, Verb.CANCEL_DELAYED)) {
      Action action = Action.of(command, "q", "all", true, "key", "a");
      queue().publish("q", 1, "delayKey", "a").add(action, List.of()).salvage("q", 0).isAllowed();
      queue().add(action, List.of()).publish("q", 1, "delayKey", "a").salvage("q", 0).isForbidden();
      queue()
          .publish("q", 1, "delayKey", "a")
          .add(action, List.of())
          .take("q", "none", 0)
          .salvage("q", 0)
          .isForbidden();
    }
    queue()
        .publish("q", 2)
        .add(Action.of(Verb.REPAIR_DELETE, "q"), List.of(0))
        .salvage("q", 0, 1)
        .isForbidden();
    queue().publish("q", 1, "delayKey", "a").then(Verb.CANCEL_DELAYED, "q", "key", "a").isAllowed();
    queue().publish("q", 1).then(Verb.CANCEL_DELAYED, "q", "key", "a").isForbidden();
  }

  @Test
  void aStreamLosesRecordsOnlyByRetentionOrTrimming() {
    queue("x-queue-type", "stream", "x-max-age", "1h").publish("q", 1).isForbidden();
    queue("x-queue-type", "stream", "x-max-age", "1s").publish("q", 1).isAllowed();
    queue("x-queue-type", "stream")
        .publish("q", 1)
        .then(Verb.TRIM, "q")
        .salvage("q", 0)
        .isAllowed();
    queue("x-queue-type", "stream")
        .then(Verb.TRIM, "q")
        .publish("q", 1)
        .salvage("q", 0)
        .isForbidden();
    queue("x-queue-type", "stream")
        .publish("q", 1)
        .add(Action.of(Verb.READ, "q"), List.of(0))
        .isAllowed();
  }

  @Test
  void aRemnantHasOnlyDeadLetters() {
    UnaryOperator<Planted> leavingRemnant =
        history ->
            history
                .publish("q", 1)
                .take("q", "reject", 0)
                .then(Verb.DELETE, "q")
                .salvage(Action.REMNANT + 1, 0);

    leavingRemnant.apply(queue(lettersTo("missing"))).isAllowed();
    leavingRemnant.apply(queue()).isForbidden();
  }

  @Test
  void aRestoredMessageStaysUntilItIsAcked() {
    Supplier<Planted> requeued =
        () ->
            queue()
                .publish("q", 1)
                .then(Verb.PURGE, "q")
                .then(Verb.SALVAGE, "q")
                .take(Salvage.queueFor("q"), "requeue", 0);

    requeued.get().ack(Salvage.queueFor("q"), 0).isAllowed();
    requeued.get().isForbidden();
  }

  @Test
  void aDeadLetterHasToArrive() {
    queue().publish("q", 1).take("q", "reject", 0).isAllowed();
    queue(lettersTo("sink")).publish("q", 1).take("q", "reject", 0).ack("sink", 0).isAllowed();
    queue(lettersTo("sink")).publish("q", 1).take("q", "reject", 0).breaks(OWED_LETTERS);
    queue(lettersTo("sink")).publish("q", 1).ack("sink", 0).isForbidden();
  }

  @Test
  void onlyAtMostOnceGivesAnUnwantedDeadLetterUp() {
    for (String target : List.of("missing", "sink")) {
      for (String strategy : List.of("at-most-once", "at-least-once")) {
        Planted history =
            queue(lettersTo(target, "x-dead-letter-strategy", strategy))
                .policyOf("full", "sink", 1, "max-length", 0, "overflow", "reject-publish")
                .publish("q", 1)
                .take("q", "reject", 0)
                .salvage("q", 0);

        assertThat(history.judge().breaches().isEmpty()).isEqualTo(strategy.equals("at-most-once"));
      }
    }
  }

  @Test
  void aFullTargetDoesNotTakeOverAnAtLeastOnceLetter() {
    Supplier<Planted> refused =
        () ->
            queue(lettersTo("full", "x-dead-letter-strategy", "at-least-once"))
                .then(
                    Verb.DECLARE,
                    "full",
                    lettersTo("sink", "x-max-length", 0, "x-overflow", "reject-publish-dlx"))
                .publish("q", 1)
                .take("q", "reject", 0);

    refused.get().ack("full", 0).isAllowed();
    refused.get().ack("sink", 0).breaks(OWED_LETTERS);
    refused.get().breaks(OWED_LETTERS);
  }

  @Test
  void deadLettersOutliveTheirQueueAndTheirPolicy() {
    queue(lettersTo("sink", "x-expires", 2_000)).publish("q", 1, "expiration", 3_000).isAllowed();
    queue(lettersTo("sink", "x-expires", 2_000))
        .publish("q", 1, "expiration", 1_000)
        .breaks(OWED_LETTERS);
    queue()
        .fanout("x", "sink")
        .policy("max-length", 0, "dead-letter-exchange", "x")
        .publish("q", 1)
        .noPolicy()
        .breaks(OWED_LETTERS);
    queue().then(Verb.STRANDED, "q").breaks(OWED_LETTERS);
  }

  private static Planted waitingLetter(Object... arguments) {
    return queue(lettersTo("sink", arguments))
        .policy("dead-letter-strategy", "at-least-once")
        .policyOf("full", "sink", 1, "max-length", 0, "overflow", "reject-publish")
        .after(3_000)
        .publish("q", 1, "expiration", 0)
        .add(Action.of(Verb.PEEK_LETTERS, "q"), List.of(0));
  }

  @Test
  void aWaitingLetterOutlivesAPurgeAndADeletion() {
    for (Verb command : List.of(Verb.PURGE, Verb.DELETE)) {
      waitingLetter().then(command, "q").breaks(OWED_LETTERS);
      waitingLetter().then(command, "q").ack("sink", 0).isAllowed();
      waitingLetter().but(Outcome.OK).then(command, "q").isAllowed();
    }
    waitingLetter().then(Verb.REPAIR_DELETE, "q", "all", true).isAllowed();
    waitingLetter().then(Verb.DELETE_VHOST, "").isAllowed();
  }

  @Test
  void anExpiringQueueOwesItsLateLettersToo() {
    waitingLetter("x-expires", 1_000).breaks(OWED_LETTERS);
    waitingLetter("x-expires", 1_000).but(Outcome.OK).isAllowed();
  }

  @Test
  void aWaitingLetterKeepsItsStrategy() {
    waitingLetter().noPolicy().breaks(OWED_LETTERS);
    waitingLetter().but(Outcome.OK).noPolicy().isAllowed();
  }

  @Test
  void onlyAClientEndsAnAutoDeleteQueue() {
    Supplier<Planted> shovelled =
        () ->
            queue()
                .then(Verb.DECLARE_TEMPORARY, "source", "autoDelete", true)
                .publish("source", 1)
                .then(Verb.SHOVEL, "source", "to", "sink")
                .then(Verb.RESTART_SHOVEL, "source");

    shovelled.get().breaks(OWN_WORK);
    shovelled.get().ack("source").salvage("source", 0).isAllowed();
  }

  private static Planted retryLoop() {
    return queue(lettersTo("wait")).then(Verb.DECLARE, "wait", lettersTo("q", "x-message-ttl", 1));
  }

  @Test
  void aCycleEndsOnlyWithoutARejection() {
    retryLoop().publish("q", 1, "expiration", 0).salvage("wait", 0).isAllowed();
    retryLoop().publish("q", 1).take("q", "reject", 0, 0).salvage("wait", 0).breaks(OWED_LETTERS);
  }

  @Test
  void aLetterToItsOwnQueueEntersTheTrashWithItsOwnTimeToLive() {
    Supplier<Planted> cycling = () -> queue(lettersTo("q", "x-message-ttl", 20));

    cycling.get().publish("q", 1, "expiration", 500).salvage("q").isAllowed();
    cycling.get().publish("q", 1, "expiration", 60_000).salvage("q").isForbidden();
    cycling.get().publish("q", 1).salvage("q").isForbidden();
  }

  @Test
  void onlyClientsUseUpTheDeliveryLimit() {
    queue("x-delivery-limit", 1)
        .publish("q", 1)
        .take("q", "requeue", 0, 0)
        .salvage("q", 0)
        .isAllowed();
    queue("x-delivery-limit", 1)
        .publish("q", 1)
        .take("q", "requeue", 0)
        .salvage("q", 0)
        .isForbidden();
    queue("x-delivery-limit", 0)
        .publish("q", 1)
        .ack("q")
        .but(Outcome.UNKNOWN)
        .salvage("q", 0)
        .isAllowed();
    queue("x-delivery-limit", 0)
        .publish("q", 1)
        .then(Verb.SHOVEL, "q", "to", "sink")
        .breaks(OWN_WORK);
  }

  @Test
  void aMoveTakesOnlyItsMessagesAndPushesNoneOut() {
    Action move = Action.of(Verb.MOVE_MESSAGES, "sink", "to", "q", "all", true);
    queue().publish("sink", 1).add(move, List.of()).ack("q", 0).isAllowed();
    queue().add(move, List.of()).publish("sink", 1).ack("q", 0).breaks(OWN_WORK);
    queue("x-max-length", 1).publish("sink", 2).add(move, List.of()).ack("q", 1).breaks(OWN_WORK);
    queue("x-max-length", 1)
        .publish("sink", 1)
        .add(move, List.of())
        .publish("q", 1)
        .ack("q", 1)
        .isAllowed();
  }

  @Test
  void aRetryLeadsOnlyToWhereTheMessageWas() {
    queue(lettersTo("sink"))
        .publish("q", 1, "expiration", 0)
        .take("sink", "none", 0)
        .then(Verb.REPAIR_RETRY, "sink", "all", true)
        .ack("q", 0)
        .isAllowed();
    queue(lettersTo("sink"))
        .publish("sink", 1)
        .then(Verb.REPAIR_RETRY, "sink", "all", true)
        .ack("q", 0)
        .breaks(OWN_WORK);
  }

  @Test
  void nothingIsRefusedBelowTheQuota() {
    queue().then(Verb.QUOTA, "", "value", 100).publish("q", 1).answered(Verb.NACKED).isAllowed();
    queue()
        .then(Verb.QUOTA, "", "value", 1_000)
        .publish("q", 1)
        .answered(Verb.NACKED)
        .breaks(OWN_WORK);
  }

  private static Planted withTenantsOf2(String key) {
    return queue("x-tenant-key", key, "x-tenant-max-length", 2);
  }

  @Test
  void onlyAFullTenantIsRefused() {
    UnaryOperator<Planted> refuseFirstTenant =
        history -> history.publish("q", 1, "tenants", 2).answered(Verb.NACKED);

    refuseFirstTenant
        .apply(withTenantsOf2("header:customer").publish("q", 3, "tenants", 2).ack("q", 0, 1, 2))
        .isAllowed();
    refuseFirstTenant
        .apply(withTenantsOf2("header:customer").publish("q", 2, "tenants", 2).ack("q", 0, 1))
        .isForbidden();
    refuseFirstTenant
        .apply(withTenantsOf2("header:customer").publish("q", 2).ack("q", 0, 1))
        .isForbidden();
    refuseFirstTenant
        .apply(withTenantsOf2("routing-key").publish("q", 2).ack("q", 0, 1))
        .isAllowed();
    refuseFirstTenant
        .apply(
            withTenantsOf2("routing-key").fanout("x-all", "q").publish("x-all", 2).ack("q", 0, 1))
        .isForbidden();
    refuseFirstTenant
        .apply(queue("x-tenant-max-length", 2).publish("q", 2).ack("q", 0, 1))
        .isForbidden();
  }

  @Test
  void messagesFromBeforeTheKeyShareTheTenantOfThoseWithoutIt() {
    Supplier<Planted> history =
        () ->
            queue()
                .publish("q", 2, "tenants", 2)
                .policy("tenant-key", "header:customer", "tenant-max-length", 2);

    history.get().publish("q", 1).answered(Verb.NACKED).ack("q", 0, 1).isAllowed();
    history.get().publish("q", 1, "tenants", 2).answered(Verb.NACKED).ack("q", 0, 1).isForbidden();
  }

  @Test
  void tenantsExcuseNoLoss() {
    Supplier<Planted> capped = () -> withTenantsOf2("routing-key").policy("max-unacked", 1);

    capped.get().publish("q", 3).ack("q", 0, 1, 2).isAllowed();
    capped.get().publish("q", 3).ack("q", 1, 2).isForbidden();
    capped.get().publish("q", 3).ack("q", 1, 2).salvage("q", 0).isForbidden();
  }

  @Test
  void aDeadLetterThatMeetsAFullTenantReturnsFromTheTrash() {
    IntFunction<Planted> rejected =
        limit ->
            queue(lettersTo("sink"))
                .policyOf("s", "^sink$", 1, "tenant-key", "routing-key", "tenant-max-length", limit)
                .publish("q", 2)
                .take("q", "reject", 0, 1)
                .ack("sink", 0);

    rejected.apply(1).salvage("q", 1).isAllowed();
    rejected.apply(1).isForbidden();
    rejected.apply(2).salvage("q", 1).isForbidden();
  }

  private static Planted processedKey() {
    return queue()
        .policy(DEDUPLICATION, true, "cache-size", 9)
        .publish("q", 1, "keyed", true)
        .ack("q", 0)
        .after(1_000);
  }

  @Test
  void aMessageInALoopIsNoDuplicateOfItself() {
    Supplier<Planted> looping =
        () ->
            queue(lettersTo("sink", "x-message-ttl", 1))
                .policy(DEDUPLICATION, true, "cache-size", 9)
                .then(Verb.SHOVEL, "sink", "to", "q")
                .publish("sink", 1, "keyed", true);

    looping.get().isForbidden();
    looping.get().ack("q", 0).isAllowed();
  }

  @Test
  void aKeyCountsByThePresentPolicy() {
    processedKey().publish("q", 1, "keyed", true).isAllowed();
    processedKey()
        .policy(DEDUPLICATION, true, "cache-ttl", 5_000)
        .publish("q", 1, "keyed", true)
        .isAllowed();
    processedKey()
        .policy(DEDUPLICATION, true, "cache-ttl", 500)
        .publish("q", 1, "keyed", true)
        .breaks(STATE_FOLLOWS_RULE);
    processedKey()
        .policy(DEDUPLICATION, true)
        .publish("q", 1, "keyed", true)
        .breaks(STATE_FOLLOWS_RULE);
  }

  @Test
  void aKeyEndsWithItsExchange() {
    UnaryOperator<Planted> use =
        history ->
            history
                .then(Verb.DECLARE_EXCHANGE, "x", "type", "x-" + DEDUPLICATION)
                .then(Verb.BIND, "q", "source", "x")
                .publish("x", 1, "keyed", true);

    use.apply(use.apply(queue()).ack("q", 0)).isAllowed();
    use.apply(use.apply(queue()).ack("q", 0).then(Verb.DELETE_EXCHANGE, "x"))
        .breaks(STATE_FOLLOWS_RULE);
  }

  @Test
  void aLaterPolicyDoesNotReviveATimer() {
    Supplier<Planted> timed = () -> queue().policy("message-ttl", 60_000).publish("q", 1);

    timed.get().publish("q", 1).policy("message-ttl", 500).ack("q", 1).salvage("q", 0).isAllowed();
    timed.get().noPolicy().policy("message-ttl", 500).salvage("q", 0).isAllowed();
    timed
        .get()
        .noPolicy()
        .publish("q", 1)
        .policy("message-ttl", 500)
        .ack("q", 1)
        .salvage("q", 0)
        .breaks(STATE_FOLLOWS_RULE);
  }

  @Test
  void aCopyMayFollowATwinThatWasReplacedOrPushedOut() {
    for (Planted history : List.of(queue("x-last-value", true), queue("x-max-length", 1))) {
      history
          .policy(DEDUPLICATION, true)
          .publish("q", 2, "keyed", true)
          .meanwhile()
          .publish("q", 1, "keyed", true)
          .ack("q", 2)
          .isAllowed();
    }
  }

  @Test
  void twinsDoNotExcuseEachOther() {
    queue()
        .policy(DEDUPLICATION, true)
        .publish("q", 1, "keyed", true)
        .meanwhile()
        .publish("q", 1, "keyed", true)
        .isForbidden();
  }

  @Test
  void aBackupHasWhatWasConfirmedBeforeItAndNotAckedUntilItsEnd() {
    queue().publish("q", 1).backUp().ack("q", 0).restore().ack("q", 0).isAllowed();
    queue().publish("q", 1).backUp().ack("q", 0).restore().breaks(WHOLE_BACKUP);
    queue().publish("q", 1).backUp().then(Verb.PURGE, "q").restore().breaks(WHOLE_BACKUP);
    queue().publish("q", 1).backUp().meanwhile().ack("q", 0).restore().isAllowed();
    queue().backUp().meanwhile().publish("q", 1).restore().isAllowed();
    retryLoop()
        .publish("q", 1)
        .backUp()
        .meanwhile()
        .take("q", "reject", 0)
        .restore()
        .breaks(WHOLE_BACKUP);
  }

  /** Each history loses the message 0 from {@code q}, although no explicit rule asks for that. */
  static Stream<Named<Supplier<Planted>>> unaskedRemovals() {
    return Stream.of(
        history(
            "a delivery limit",
            () -> queue("x-delivery-limit", 0).publish("q", 1).take("q", "requeue", 0)),
        history(
            "the delivery limit that nobody has set",
            () ->
                queue("x-queue-type", "quorum")
                    .publish("q", 1)
                    .take("q", "none", Collections.nCopies(21, 0).toArray(Integer[]::new))),
        history(
            "a missing dead-letter exchange",
            () -> queue("x-dead-letter-exchange", "x").publish("q", 1).take("q", "reject", 0)),
        history(
            "an unbound dead-letter exchange",
            () ->
                queue("x-dead-letter-exchange", "x", "x-message-ttl", 1)
                    .fanout("x")
                    .publish("q", 1)),
        history(
            "a full dead-letter queue",
            () ->
                queue(lettersTo("sink"))
                    .policyOf("full", "^sink$", 1, "max-length", 0, "overflow", "reject-publish")
                    .publish("q", 1)
                    .take("q", "reject", 0)),
        history("a cycle", () -> queue(lettersTo("q", "x-message-ttl", 1)).publish("q", 1)),
        history(
            "a lowered time to live",
            () -> queue().policy("message-ttl", 60_000).publish("q", 1).policy("message-ttl", 1)),
        history("a new length limit", () -> queue().publish("q", 1).policy("max-length", 0)),
        history(
            "a lowered limit of bytes",
            () -> queue("x-max-length-bytes", 16).publish("q", 1).policy("max-length-bytes", 15)),
        history(
            "a limit that has begun to drop",
            () ->
                queue()
                    .policy("max-length", 1, "overflow", "reject-publish")
                    .publish("q", 1)
                    .policy("max-length", 1)
                    .publish("q", 1)
                    .ack("q", 1)),
        history(
            "a new retention",
            () -> queue("x-queue-type", "stream").publish("q", 1).policy("max-age", "1s")),
        history(
            "message delete",
            () -> queue().publish("q", 1).then(Verb.REPAIR_DELETE, "q", "all", true)),
        history(
            "a shovel to an unbound exchange",
            () -> queue().fanout("x").publish("q", 1).then(Verb.SHOVEL, "q", "to", "x")),
        history(
            "a trim", () -> queue("x-queue-type", "stream").publish("q", 1).then(Verb.TRIM, "q")),
        history("a purge", () -> queue().publish("q", 1).then(Verb.PURGE, "q")),
        history("a deletion", () -> queue().publish("q", 1).then(Verb.DELETE, "q")),
        history(
            "a deleted virtual host", () -> queue().publish("q", 1).then(Verb.DELETE_VHOST, "")),
        history("an unused queue", () -> queue("x-expires", 1_000).publish("q", 1)));
  }

  private static Named<Supplier<Planted>> history(String name, Supplier<Planted> history) {
    return Named.of(name, history);
  }

  @ParameterizedTest
  @MethodSource("unaskedRemovals")
  void whatNoExplicitRuleRemovesHasToReturnFromTheTrash(Supplier<Planted> history) {
    history.get().breaks(NOTHING_UNASKED);
    history.get().salvage("q").breaks(NOTHING_UNASKED);
    history.get().salvage("sink", 0).isForbidden();
    history.get().salvage("q", 0).isAllowed();
    history.get().salvage("q", 0, 0).isAllowed();
    history.get().after(2_000).then(Verb.YIELDED, "q").isAllowed();
    history.get().then(Verb.ADD_VHOST, "", "trashless", true).isAllowed();
    inRabbitMq(history.get()).isAllowed();
  }

  @Test
  void aLimitIsExplicitIfItHeldWhenTheMessageCame() {
    queue()
        .policy("max-length", 1)
        .publish("q", 2)
        .policy("max-length", 0)
        .salvage("q", 1)
        .isAllowed();
    queue()
        .policy("max-length", 1)
        .publish("q", 2)
        .policy("max-length", 0)
        .salvage("q", 0)
        .breaks(NOTHING_UNASKED);
    queue().publish("q", 1).meanwhile().policy("max-length", 0).isAllowed();
    queue().policy("message-ttl", 100).publish("q", 1).policy("message-ttl", 500).isAllowed();
    queue("x-queue-type", "stream").policy("max-age", "1s").publish("q", 1).isAllowed();
  }

  @Test
  void aDeadLetterNeedsNoTrashIfAQueueTakesIt() {
    Supplier<Planted> cycling =
        () -> queue("x-dead-letter-exchange", "x", "x-message-ttl", 1).fanout("x", "q", "sink");

    cycling.get().publish("q", 1).ack("sink", 0).isAllowed();
    cycling.get().publish("q", 1).salvage("q", 0).isForbidden();
    queue()
        .publish("q", 1)
        .policy("max-length", 0, "dead-letter-exchange", "", "dead-letter-routing-key", "sink")
        .ack("sink", 0)
        .isAllowed();
  }

  @Test
  void theOwnerCanDoWithoutTheTrash() {
    Supplier<Planted> limited = () -> queue("x-delivery-limit", 0);

    limited.get().policy("trash", false).publish("q", 1).take("q", "none", 0).isAllowed();
    limited
        .get()
        .policy("trash", false)
        .noPolicy()
        .publish("q", 1)
        .take("q", "none", 0)
        .breaks(NOTHING_UNASKED);
    limited
        .get()
        .publish("q", 1)
        .take("q", "none", 0)
        .then(Verb.DROP_TRASH, "q")
        .breaks(NOTHING_UNASKED);
    queue().then(Verb.DECLARE_TEMPORARY, "t", "exclusive", true).publish("t", 1).isAllowed();
    queue()
        .then(Verb.DECLARE_TEMPORARY, "t", "autoDelete", true)
        .publish("t", 1)
        .ack("t")
        .breaks(NOTHING_UNASKED);
  }

  @Test
  void aRestoredMessageKeepsItsOwnTimeToLive() {
    IntFunction<Planted> purged =
        ms -> queue(lettersTo("sink")).publish("q", 1, "expiration", ms).then(Verb.PURGE, "q");

    purged.apply(500).isAllowed();
    purged.apply(60_000).breaks(NOTHING_UNASKED);
  }

  @Test
  void aRestoreNeedsOnlyTheLastValue() {
    Supplier<Planted> deleted =
        () -> queue(lettersTo("sink", "x-last-value", true)).publish("q", 2).then(Verb.DELETE, "q");

    deleted.get().salvage("q", 1).isAllowed();
    deleted.get().salvage("q", 0).breaks(NOTHING_UNASKED);
  }

  @Test
  void aStreamIsReadFromItsSalvage() {
    queue("x-queue-type", "stream")
        .publish("q", 1)
        .then(Verb.DELETE, "q")
        .add(Action.of(Verb.READ, Salvage.queueFor("q")), List.of(0))
        .isAllowed();
  }

  @Test
  void aRepetitionInTheTrashIsNoBreachButAStrangerIs() {
    queue().publish("q", 1).ack("q", 0).salvage("q", 0).isAllowed();
    queue().publish("q", 1).ack("q", 0).salvage("sink", 0).isForbidden();
    queue().then(Verb.STRANDED, "q", "entry", "0-1").breaks(EXACT_RESTORE);
  }

  private static Planted removed(Verb removal) {
    return queue().publish("q", 2).peek("q", 0, 1).then(removal, "q");
  }

  @ParameterizedTest
  @CsvSource({"PURGE,q", "PURGE,sink", "DELETE,q", "DELETE,sink"})
  void aRestoreReturnsEachMessageOnceAndInOrder(Verb removal, String to) {
    Supplier<Planted> undone =
        () -> removed(removal).then(Verb.DECLARE, "q").publish(to, 1).peek(to, 2).undo(to);

    undone.get().peek(to, 2, 0, 1).ack(to, 2, 0, 1).isAllowed();
    undone.get().peek(to, 2, 0).ack(to, 2, 0).breaks(EXACT_RESTORE);
    undone.get().peek(to, 2, 0, 1, 1).ack(to, 2, 0, 1, 1).breaks(EXACT_RESTORE);
    undone.get().peek(to, 2, 1, 0).ack(to, 2, 1, 0).breaks(EXACT_RESTORE);
    undone.get().peek(to, 0, 1, 2).ack(to, 0, 1, 2).breaks(EXACT_RESTORE);
    assertThat(undone.get().peek(to, 2, 0, 1).judge().returnedFromTrash()).isEqualTo(2);
  }

  @ParameterizedTest
  @CsvSource({"PURGE", "DELETE"})
  void aRemovalExcusesOnlyWhatTheOperatorHasErased(Verb removal) {
    removed(removal).but(Outcome.UNKNOWN).undo("q").isForbidden();
    removed(removal).but(Outcome.UNKNOWN).undo("sink").ack("sink", 0).salvage("q", 1).isAllowed();
    removed(removal).undo("q").but(Outcome.REFUSED).isForbidden();
    removed(removal).undo("q").but(Outcome.REFUSED).then(Verb.YIELDED, "q").isAllowed();
    removed(removal).undo("sink").salvage("q", 0, 1).breaks(EXACT_RESTORE);
    removed(removal).then(Verb.DROP_TRASH, "q").isAllowed();
    removed(removal).undo("q").but(Outcome.UNKNOWN).undo("q").isForbidden();
    removed(removal).then(Verb.DROP_TRASH, "q").undo("q").isAllowed();
    removed(removal).undo("q").then(Verb.DROP_TRASH, "q").isForbidden();
    removed(removal).undo("q").then(removal, "q").salvage("q", 0, 1).isAllowed();
    removed(removal).undo("q").then(removal, "q").undo("q").isForbidden();
    queue().policy("trash", false).publish("q", 1).then(removal, "q").undo("q").isAllowed();
    removed(removal).policy("trash", false).undo("q").isForbidden();
    removed(removal).backUp().restore().undo("q").breaks(WHOLE_BACKUP);
  }

  @Test
  void onlyADeletionLetsAnArrivingMessageMissTheTrash() {
    queue().publish("q", 1).meanwhile().then(Verb.DELETE, "q").undo("q").isAllowed();
    queue().publish("q", 1).meanwhile().then(Verb.PURGE, "q").undo("q").isForbidden();
  }

  @Test
  void aMessageThatAPurgeHasLeftStaysInFront() {
    removed(Verb.PURGE).peek("q", 1).undo("q").peek("q", 1, 0).ack("q", 1, 0).isAllowed();
    removed(Verb.PURGE).peek("q").undo("q").peek("q", 1, 0).ack("q", 1, 0).isForbidden();
  }

  @Test
  void aRestoreCanBringABindingBack() {
    Supplier<Planted> unbound =
        () -> queue().fanout("x", "q").then(Verb.DELETE, "q").then(Verb.UNBIND, "q", "source", "x");

    unbound.get().undo("q").publish("x", 1).ack("q", 0).isAllowed();
    unbound.get().publish("x", 1).undo("q").ack("q", 0).isForbidden();
  }

  @Test
  void messagesThatARuleCouldRemoveAreNotGuarded() {
    Judge judge =
        queue().publish("q", 1).publish("q", 2, "expiration", 0).ack("q", 0, 1, 2).judge();

    assertThat(judge.confirmed()).isEqualTo(3);
    assertThat(judge.guarded()).isEqualTo(1);
  }

  @Test
  void aStoredJournalGivesTheStoryOfOneMessage(@TempDir Path folder) throws IOException {
    Planted history =
        queue()
            .policy("max-length", 1)
            .noPolicy()
            .publish("q", 3)
            .ack("q", 2)
            .then(Verb.DRAINED, "");
    try (Journal journal = new Journal(folder, () -> 0)) {
      history.steps.forEach(journal::record);
    }

    Findings findings = Findings.judge(folder);

    assertThat(findings.verdict()).isEqualTo(Verdict.INVALID);
    assertThat(findings.toString())
        .containsSubsequence(
            "scenario 1: message 0 was confirmed for [q]",
            "2 in all",
            "set policy 'p' {definition={max-length=1}",
            "delete policy 'p'",
            ">   0.010 to   0.011 s  publish",
            "take 'q'")
        .doesNotContain("sink");
  }
}
