package io.quorate.admin.cli.backup;

import static io.quorate.admin.cli.text.Words.count;

import io.quorate.admin.cli.client.AdminException;
import io.quorate.admin.cli.command.RootCommand;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/** Tells the progress of a restore, and decides when the command gives up waiting. */
final class RestoreWait {

  /** A restore that stands still for longer than a failover takes needs a person. */
  private static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(15);

  private static final long NOTE_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private final RootCommand root;
  private final long all;
  private long restored = -1;
  private long progressNanos = System.nanoTime();
  private long noteNanos = progressNanos;

  RestoreWait(RootCommand root, long all) {
    this.root = root;
    this.all = all;
  }

  void onProgress(long messages) {
    long now = System.nanoTime();
    if (messages > restored) {
      restored = messages;
      progressNanos = now;
    }
    if (now - noteNanos > NOTE_NANOS) {
      noteNanos = now;
      root.printNote(
          String.format(Locale.ROOT, "%,d of %s are restored", messages, count(all, "message")));
    }
  }

  boolean hasStalled() {
    return System.nanoTime() - progressNanos > STALL_NANOS;
  }

  static void pause() {
    LockSupport.parkNanos(POLL_NANOS);
  }

  /** Repeats an idempotent call through a failover. */
  static <T> T persist(Supplier<T> call) {
    long startNanos = System.nanoTime();
    while (true) {
      try {
        return call.get();
      } catch (AdminException e) {
        if (System.nanoTime() - startNanos > STALL_NANOS) {
          throw e;
        }
        pause();
      }
    }
  }
}
