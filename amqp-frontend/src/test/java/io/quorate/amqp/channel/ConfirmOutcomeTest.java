package io.quorate.amqp.channel;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.amqp.protocol.Method;
import io.quorate.amqp.protocol.method.BasicAck;
import io.quorate.amqp.protocol.method.BasicNack;
import io.quorate.amqp.protocol.method.BasicPublish;
import io.quorate.amqp.protocol.method.ConfirmSelect;
import io.quorate.amqp.protocol.method.ConnectionClose;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.Completion;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.settings.SettingValues;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The confirm for each outcome of a published message. */
class ConfirmOutcomeTest {

  private final List<Completion> completions = new ArrayList<>();
  private final List<QueueRef> routed = new ArrayList<>(List.of(new QueueRef(1, 0)));

  private final StubbedConnection connection =
      new StubbedConnection(
          SettingValues.DEFAULTS,
          (proxy, method, arguments) ->
              switch (method.getName()) {
                case "isWritable" -> true;
                case "isLost" -> false;
                case "publish" -> {
                  completions.add((Completion) arguments[3]);
                  yield null;
                }
                default -> throw new AssertionError(method);
              },
          (proxy, method, arguments) ->
              switch (method.getName()) {
                case "route" -> List.copyOf(routed);
                default -> throw new AssertionError(method);
              });

  private void publish(int messages) {
    publish(messages, false);
  }

  private void publish(int messages, boolean mandatory) {
    connection.send(1, new ConfirmSelect(true));
    for (int i = 0; i < messages; i++) {
      connection.send(1, new BasicPublish("", "q", mandatory, false));
      connection.sendEmptyContent(1);
    }
    assertThat(completions).hasSize(messages);
  }

  private void becomes(int message, Outcome outcome) {
    completions.get(message).done(outcome);
    connection.runTasks();
  }

  @Test
  void aRefusedMessageIsNacked() {
    publish(1);
    assertThat(connection.written).isEmpty();
    becomes(0, Outcome.REJECTED);
    assertThat(connection.written).containsExactly(new BasicNack(1, false, true));
  }

  @Test
  void onlyTheRefusedOneIsNacked() {
    publish(3);
    becomes(1, Outcome.REJECTED);
    becomes(2, Outcome.ACCEPTED);
    becomes(0, Outcome.ACCEPTED);
    assertThat(connection.written).contains(new BasicNack(2, false, true));
    assertThat(connection.written.stream().filter(BasicNack.class::isInstance)).hasSize(1);
    assertThat(acked()).containsExactlyInAnyOrder(1L, 3L);
  }

  /** The sequence numbers that were acked one by one: none of these stands for an earlier one. */
  private List<Long> acked() {
    List<Long> tags = new ArrayList<>();
    for (Method method : connection.written) {
      if (method instanceof BasicAck ack) {
        assertThat(ack.multiple() && ack.deliveryTag() > 1)
            .as("%s covers the nacked", ack)
            .isFalse();
        tags.add(ack.deliveryTag());
      }
    }
    return tags;
  }

  /** The queue was deleted after the message was published. */
  @Test
  void aMessageThatFoundNoQueueIsNacked() {
    publish(1);
    becomes(0, Outcome.UNROUTED);
    assertThat(connection.written).containsExactly(new BasicNack(1, false, true));
  }

  @Test
  void aMessageWhoseUnreplicatedQueueHasEndedIsAcked() {
    routed.set(0, new QueueRef(1, QueueRef.localShard(2)));
    publish(1);
    becomes(0, Outcome.UNROUTED);
    assertThat(connection.written).containsExactly(new BasicAck(1, false));
  }

  @Test
  void aMessageThatAlsoMissedAReplicatedQueueIsNacked() {
    routed.add(new QueueRef(2, QueueRef.localShard(2)));
    publish(1);
    becomes(0, Outcome.UNROUTED);
    assertThat(connection.written).containsExactly(new BasicNack(1, false, true));
  }

  @Test
  void aMandatoryMessageThatFoundNoQueueIsReturnedThenAcked() {
    publish(1, true);
    becomes(0, Outcome.UNROUTED);
    assertThat(connection.contents).as("returned").isEqualTo(1);
    assertThat(connection.written).containsExactly(new BasicAck(1, false));
  }

  @Test
  void anUnknownOutcomeEndsTheConnection() {
    publish(1);
    becomes(0, Outcome.UNKNOWN);
    assertThat(connection.written)
        .singleElement()
        .isInstanceOfSatisfying(
            ConnectionClose.class, close -> assertThat(close.replyCode()).isEqualTo(320));
  }
}
