package io.quorate.chaos.check;

import static io.quorate.chaos.check.TestHistory.history;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.EventType;
import io.quorate.chaos.history.Kind;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** The messages 0, 1, 3, 5 and 6 have one tenant, and the messages 2 and 7 another. */
class TenantsTest {

  private static TestHistory capped(Map<String, Integer> caps) {
    Map<String, Object> arguments = new TreeMap<>(caps);
    arguments.put(Event.TENANT_KEY, "header:customer");
    return history()
        .change(Kind.DECLARE_QUEUE, arguments.toString(), EventType.OK)
        .consume(1)
        .consume(2);
  }

  /** The first consumer, which is at node 2, has message 0. */
  private static TestHistory oneAtATime() {
    return capped(Map.of(Event.TENANT_MAX_UNACKED, 1)).publish(0, 0, 1, 2, 3).deliver(1, 0, 0);
  }

  private static Verdict unacked(TestHistory history) {
    return history.judgedBy(new UnackedCapChecker()).verdict();
  }

  @Test
  void findsTooManyUnackedMessagesOfATenant() {
    assertThat(unacked(oneAtATime().deliver(2, 0, 1))).isEqualTo(Verdict.INVALID);
    assertThat(unacked(oneAtATime().deliver(1, 0, 1))).isEqualTo(Verdict.INVALID);
    assertThat(unacked(oneAtATime().deliver(2, 0, 2))).isEqualTo(Verdict.VALID);
    assertThat(unacked(oneAtATime().ack(1, 0, 0).deliver(2, 0, 1))).isEqualTo(Verdict.VALID);
    assertThat(unacked(oneAtATime().close(1).redeliver(2, 0, 0, 1))).isEqualTo(Verdict.VALID);
  }

  @Test
  void aFaultExcusesOnlyTheConsumersOfItsNode() {
    assertThat(unacked(oneAtATime().beginFault("partition-one", "2 | 1 3").redeliver(2, 0, 0, 0)))
        .isEqualTo(Verdict.VALID);
    assertThat(unacked(oneAtATime().beginFault("kill-leader", "1").deliver(2, 0, 1)))
        .isEqualTo(Verdict.INVALID);
  }

  private static TestHistory twoOfTheQueue() {
    return capped(Map.of(Event.TENANT_MAX_UNACKED, 2, Event.MAX_UNACKED, 2))
        .publish(0, 0, 1, 2)
        .deliver(1, 0, 0, 1);
  }

  @Test
  void findsTooManyUnackedMessagesOfAQueue() {
    assertThat(unacked(twoOfTheQueue().deliver(2, 0, 2))).isEqualTo(Verdict.INVALID);
    assertThat(unacked(twoOfTheQueue().ack(1, 0, 1).deliver(2, 0, 2))).isEqualTo(Verdict.VALID);
  }

  @Test
  void aCapThatWasNeverReachedProvesNothing() {
    assertThat(unacked(capped(Map.of(Event.TENANT_MAX_UNACKED, 2)).publish(0, 0).deliver(1, 0, 0)))
        .isEqualTo(Verdict.UNKNOWN);
  }

  private static Verdict order(TestHistory history) {
    return history.judgedBy(new TenantOrderChecker()).verdict();
  }

  @Test
  void findsAMessageThatOvertakesOneOfItsTenantAtAnotherConsumer() {
    assertThat(order(oneAtATime().deliver(2, 0, 2).ack(1, 0, 0).deliver(2, 0, 1)))
        .isEqualTo(Verdict.VALID);
    assertThat(order(oneAtATime().ack(1, 0, 0).deliver(2, 0, 3))).isEqualTo(Verdict.INVALID);
    assertThat(order(oneAtATime().requeue(1, 0, 0).deliver(2, 0, 1))).isEqualTo(Verdict.INVALID);
    assertThat(order(oneAtATime().beginFault("kill", "2").breakChannel(1).deliver(2, 0, 1)))
        .isEqualTo(Verdict.INVALID);
  }

  @Test
  void aMessageThatNeverEnteredIsNotOvertaken() {
    TestHistory history =
        capped(Map.of(Event.TENANT_MAX_UNACKED, 1))
            .publish(0, 0)
            .publishRefused(0, 1)
            .publishUnconfirmed(0, 3)
            .publish(0, 5);

    assertThat(order(history.deliver(1, 0, 0).ack(1, 0, 0).deliver(2, 0, 5)))
        .isEqualTo(Verdict.VALID);
  }

  private static Verdict orderOfChannel(int... counters) {
    return capped(Map.of())
        .publish(0, 0, 1, 2, 3)
        .deliver(1, 0, counters)
        .judgedBy(new PublisherOrderChecker())
        .verdict();
  }

  @Test
  void aChannelGetsEachTenantInItsOrder() {
    assertThat(orderOfChannel(2, 0, 1)).isEqualTo(Verdict.VALID);
    assertThat(orderOfChannel(2, 1, 0)).isEqualTo(Verdict.INVALID);
  }

  private static TestHistory tenASecond() {
    return capped(Map.of(Event.TENANT_MAX_RATE, 10)).publish(0, 0, 1, 2, 3);
  }

  private static Verdict rate(TestHistory history) {
    return history.judgedBy(new TenantRateChecker()).verdict();
  }

  @Test
  void findsATenantBeyondItsRate() {
    assertThat(rate(tenASecond().deliver(1, 0, 0, 1))).isEqualTo(Verdict.INVALID);
    assertThat(rate(tenASecond().deliver(1, 0, 0, 2).pause(100).deliver(2, 0, 1)))
        .isEqualTo(Verdict.VALID);
    assertThat(rate(tenASecond().deliver(1, 0, 0).pause(100).deliver(2, 0, 1, 3)))
        .isEqualTo(Verdict.INVALID);
    assertThat(rate(tenASecond().pause(200).deliver(1, 0, 0, 1, 3))).isEqualTo(Verdict.VALID);
  }

  /** One message can be with a consumer, and two can wait. */
  private static TestHistory full() {
    return capped(Map.of(Event.TENANT_MAX_UNACKED, 1, Event.TENANT_MAX_LENGTH, 2))
        .publish(0, 0, 1, 3)
        .publishRefused(0, 5);
  }

  private static Verdict length(TestHistory history) {
    return history.judgedBy(new TenantLengthChecker()).verdict();
  }

  @Test
  void findsAPublishOfAFullTenant() {
    assertThat(length(full().publish(0, 6))).isEqualTo(Verdict.INVALID);
    assertThat(length(full().publish(0, 7))).isEqualTo(Verdict.VALID);
    assertThat(length(full().deliver(1, 0, 0).ack(1, 0, 0).publish(0, 6))).isEqualTo(Verdict.VALID);
  }

  @Test
  void findsARefusalOfATenantWithRoom() {
    assertThat(length(full().publishRefused(0, 7))).isEqualTo(Verdict.INVALID);
    assertThat(length(full().deliver(1, 0, 0, 1).ack(1, 0, 0, 1).publishRefused(0, 6)))
        .isEqualTo(Verdict.INVALID);
  }
}
