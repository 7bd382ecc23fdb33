package io.quorate.mqtt;

import io.quorate.frontend.core.connection.FrontendContext;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;

/** What the MQTT connections of a node share. Thread-safe. */
public final class MqttNode {

  /** An argument of queues. Without it the virtual host chooses: also a limit for deliveries. */
  static final String QUEUE_TYPE = "x-queue-type";

  static final String CLASSIC = "classic";

  /** How often {@link #readRetained} is to be called while the node is in use. */
  public static final int READ_RETAINED_MS = 500;

  /** Without a bound, clients that connect for each message would fill the disk in an alarm. */
  private static final long MAX_ALARM_BYTES = 4 << 20;

  private final FrontendContext context;
  private final RevokedWills revokedWills;
  private final RetainedMessages retained;
  private final FilterTurns filterTurns = new FilterTurns();
  private final AtomicLong alarmBytes = new AtomicLong();

  public MqttNode(FrontendContext context) {
    this.context = context;
    this.revokedWills = new RevokedWills(context);
    this.retained = new RetainedMessages(context.broker());
  }

  FrontendContext context() {
    return context;
  }

  FilterTurns filterTurns() {
    return filterTurns;
  }

  RetainedMessages retained() {
    return retained;
  }

  /** Whether there is an alarm, and it has room for a message that blocks no connection. */
  boolean passesAlarm(long bytes) {
    if (context.broker().isWritable()) {
      return false;
    }
    long before = alarmBytes.getAndAdd(bytes);
    if (before == 0) {
      context.broker().onWritable(() -> alarmBytes.set(0));
    }
    return before + bytes <= MAX_ALARM_BYTES;
  }

  /** Reads the topics that were retained meanwhile, so that no subscriber waits for many. */
  public void readRetained() {
    retained.refresh();
  }

  /**
   * Deletes the wills that a change of users has forbidden.
   *
   * @param thread the calling one, which is always the same
   */
  public void checkWills(Executor thread) {
    revokedWills.check(thread);
  }
}
