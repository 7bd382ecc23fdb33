package io.quorate.raftqueue.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.log.v1.Placement;
import io.quorate.message.v1.Message;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Counts what the effects tell and compares it with the state they tell of. */
final class RecordingListener implements ApplyListener, QueueListener {

  private final ShardState state;
  private final Map<Long, Long> counts = new TreeMap<>();
  private int calls;
  private List<Long> lastLetter = List.of();

  RecordingListener(ShardState state) {
    this.state = state;
  }

  int calls() {
    return calls;
  }

  void assertInStep() {
    for (QueueState queue : state.queues()) {
      assertThat(counts.getOrDefault(queue.id(), 0L)).isEqualTo(queue.messages().count());
    }
  }

  @Override
  public QueueListener of(QueueState queue) {
    return this;
  }

  @Override
  public void onSessionAdvanced(int node, SessionState session, long before) {
    calls++;
    assertThat(state.session(node)).isSameAs(session);
    assertThat(session.lastSequence()).isGreaterThanOrEqualTo(before);
  }

  @Override
  public void onEnqueued(QueueState queue, long position) {
    calls++;
    assertThat(queue.messages().has(position)).isTrue();
    counts.merge(queue.id(), 1L, Long::sum);
  }

  @Override
  public void onAcked(QueueState queue, long position) {
    calls++;
    assertThat(queue.messages().has(position)).isFalse();
    counts.merge(queue.id(), -1L, Long::sum);
  }

  @Override
  public void onLetterLeaving(QueueState queue, long position) {
    calls++;
    assertThat(queue.messages().isDeadLetter(position)).isTrue();
    counts.merge(queue.id(), -1L, Long::sum);
    lastLetter = List.of(queue.id(), position);
  }

  @Override
  public void onNotEnqueued(QueueState queue, Message message, Placement placement) {
    calls++;
  }

  @Override
  public void onCancelling(QueueState queue, long position) {
    calls++;
    assertThat(queue.messages().has(position)).isTrue();
    counts.merge(queue.id(), -1L, Long::sum);
  }

  @Override
  public void onDropped(QueueState queue, long position, Removal reason) {
    calls++;
    if (!queue.messages().has(position) && !lastLetter.equals(List.of(queue.id(), position))) {
      counts.merge(queue.id(), -1L, Long::sum);
    }
  }

  @Override
  public void onLetterAdded(QueueState queue, long position) {
    calls++;
    counts.merge(queue.id(), 1L, Long::sum);
  }

  @Override
  public void onRequeued(QueueState queue, long position, long readyAtMs) {
    calls++;
    // A requeue can be uncounted; the model checks the counts.
    assertThat(queue.messages().has(position)).isTrue();
  }

  @Override
  public void onPurged(QueueState queue, long messages) {
    calls++;
    counts.merge(queue.id(), -messages, Long::sum);
  }

  @Override
  public void onDeliverableChanged(QueueState queue) {
    calls++;
  }

  @Override
  public void onCloseDecided(QueueState queue) {
    calls++;
    assertThat(state.queue(queue.id())).isSameAs(queue);
  }

  @Override
  public void onQueueDeleted(QueueState queue) {
    calls++;
    counts.remove(queue.id());
    assertThat(state.queue(queue.id())).isNull();
  }
}
