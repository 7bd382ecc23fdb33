package io.quorate.raftqueue.api.access;

import io.quorate.raftqueue.system.PlainText;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells who was refused and who changed what: a line with a JSON object for each event, by the
 * logger {@code audit}. Callers leave out passwords, hashes and bodies.
 */
public final class AuditLog {

  private static final Logger LOG = LoggerFactory.getLogger("audit");

  /** Further refusals of ten seconds are counted only: a flood must not push out older events. */
  private static final int MAX_REFUSALS = 100;

  /** What a line is about. Each topic has its own room where lines are kept. */
  public enum Topic {
    CHANGES,
    REMOVALS,
    /** Calls that publish, get or cancel messages, which a program can make all day. */
    MESSAGES,
    REFUSALS
  }

  private static final List<BiConsumer<Topic, String>> KEEPERS = new CopyOnWriteArrayList<>();

  private static long window;
  private static long refusals;

  private AuditLog() {}

  /**
   * Passes each further line of this process to a keeper, which must not block, until the result is
   * run. For each refusal of that time, and for no other, the keeper gets a line or a count.
   */
  public static Runnable keepWith(BiConsumer<Topic, String> keeper) {
    endCount();
    KEEPERS.add(keeper);
    return () -> {
      flush();
      KEEPERS.remove(keeper);
    };
  }

  /** The line that stands for lines which were only counted. */
  public static String gap(String what, long count) {
    return "{\"time\":\"%s\",\"event\":\"%s left out\",\"count\":%s}"
        .formatted(Instant.ofEpochMilli(System.currentTimeMillis()), what, count);
  }

  /** Writes how many refusals were only counted so far. */
  public static synchronized void flush() {
    if (refusals > MAX_REFUSALS) {
      emit(Topic.REFUSALS, gap("refusals", refusals - MAX_REFUSALS));
      refusals = MAX_REFUSALS;
    }
  }

  private static synchronized void endCount() {
    flush();
    refusals = 0;
  }

  private static synchronized boolean isFlood(long now) {
    if (now / 10_000 != window) {
      endCount();
      window = now / 10_000;
    }
    return ++refusals > MAX_REFUSALS;
  }

  /**
   * Writes an event.
   *
   * @param event such as {@code login} or {@code PutUser}
   * @param outcome {@code done}, or why it was refused
   * @param user who it was, as far as known
   * @param peer address of the client
   * @param details of a change; empty without any
   */
  public static void write(String event, String outcome, String user, String peer, String details) {
    write(event, event, outcome, user, peer, details);
  }

  /**
   * As the other {@code write}, for an event whose name differs between the APIs. The action is the
   * same in all.
   */
  public static void write(
      String event, String action, String outcome, String user, String peer, String details) {
    write(Topic.CHANGES, event, action, outcome, user, peer, details);
  }

  /** As the other {@code write}, for an event that has this topic unless it was refused. */
  public static void write(
      Topic topic,
      String event,
      String action,
      String outcome,
      String user,
      String peer,
      String details) {
    boolean isDone = outcome.equals("done");
    if (isDone || !isFlood(System.currentTimeMillis())) {
      emit(isDone ? topic : Topic.REFUSALS, line(event, action, outcome, user, peer, details));
    }
  }

  /** A purge or a deletion has removed messages. */
  public static void writeRemoval(boolean isPurge, String user, String details) {
    emit(
        Topic.REMOVALS,
        line("removal", isPurge ? "PurgeQueue" : "DeleteQueue", "done", user, "", details));
  }

  private static String line(
      String event, String action, String outcome, String user, String peer, String details) {
    return "{\"time\":\"%s\",\"event\":%s,\"outcome\":%s,\"user\":%s,\"peer\":%s,\"details\":%s,\"action\":%s}"
        .formatted(
            Instant.ofEpochMilli(System.currentTimeMillis()),
            PlainText.json(event),
            PlainText.json(outcome),
            PlainText.json(user),
            PlainText.json(peer),
            PlainText.json(details),
            PlainText.json(action));
  }

  private static void emit(Topic topic, String line) {
    LOG.info("{}", line);
    KEEPERS.forEach(keeper -> keeper.accept(topic, line));
  }
}
