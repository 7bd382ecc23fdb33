package io.quorate.raftqueue.api.access;

import io.quorate.raftqueue.api.system.PlainText;
import java.time.Instant;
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

  private static long window;
  private static long refusals;

  private AuditLog() {}

  private static synchronized boolean isFlood(long now) {
    if (now / 10_000 != window) {
      if (refusals > MAX_REFUSALS) {
        LOG.info("{\"event\":\"refusals left out\",\"count\":{}}", refusals - MAX_REFUSALS);
      }
      window = now / 10_000;
      refusals = 0;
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
    long now = System.currentTimeMillis();
    if (!outcome.equals("done") && isFlood(now)) {
      return;
    }
    LOG.info(
        "{\"time\":{},\"event\":{},\"outcome\":{},\"user\":{},\"peer\":{},\"details\":{}}",
        PlainText.json(Instant.ofEpochMilli(now).toString()),
        PlainText.json(event),
        PlainText.json(outcome),
        PlainText.json(user),
        PlainText.json(peer),
        PlainText.json(details));
  }
}
