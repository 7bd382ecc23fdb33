package io.quorate.mqtt;

import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.stats.QueueStats;

/**
 * How far a client is behind with a queue that has messages of QoS 0 for it. A length limit on the
 * queue would drop messages of QoS 1 and 2 and retained ones too, so the connection takes the
 * excess and drops what may be lost.
 */
final class Backlog {

  private static final int CHECK_MS = 200;

  /** What a queue spends on a message beside its content: empty messages are bounded too. */
  private static final int MESSAGE_OVERHEAD = 256;

  /** So many messages may wait, however large they are. */
  private static final int MIN_MESSAGES = 16;

  private final MqttConnection connection;
  private final QueueRef queue;
  private boolean hasQos0;
  private boolean isChecking;
  private long excess;

  Backlog(MqttConnection connection, QueueRef queue) {
    this.connection = connection;
    this.queue = queue;
  }

  /** The oldest messages that are beyond the bound. */
  long excess() {
    return excess;
  }

  /** A message was sent or dropped. */
  void onPassed(int qos) {
    hasQos0 |= qos == 0;
    excess = Math.max(0, excess - 1);
  }

  /** The client takes no more messages now, or is beyond the bound. */
  void onBehind() {
    if (hasQos0 && !isChecking) {
      isChecking = true;
      connection.socket().schedule(CHECK_MS, this::check);
    }
  }

  private void check() {
    connection
        .events()
        .post(
            connection.context().broker().stats(queue),
            (stats, error) -> {
              isChecking = false;
              excess = stats == null ? 0 : excess(stats);
              connection.requestFlush();
            });
  }

  private long excess(QueueStats stats) {
    long each = MESSAGE_OVERHEAD + stats.bytes() / Math.max(1, stats.messages());
    long kept = connection.context().settings().get(MqttSettings.QOS0_BACKLOG) / each;
    return Math.max(0, stats.ready() - Math.max(MIN_MESSAGES, kept));
  }
}
