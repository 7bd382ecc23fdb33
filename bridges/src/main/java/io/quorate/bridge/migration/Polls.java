package io.quorate.bridge.migration;

/**
 * Finds the workers of a queue that poll with {@code basic.get}, from the counts of gets in both
 * brokers. Without I/O, and for one thread.
 */
final class Polls {

  /** RabbitMQ can show a get so much later. */
  static final long LAG_MS = 12_000;

  /** How long a get counts like a consumer. */
  private static final long ACTIVE_MS = 15_000;

  private static final long NEVER = Long.MIN_VALUE / 2;

  private long getsHere;
  private long getsThere;
  private long hereMs = NEVER;
  private long thereMs = NEVER;

  /** When a client of this cluster last consumed or polled, and since when clients do. */
  private long takenHereMs = NEVER;

  private long takenSinceMs = NEVER;

  void observeHere(long gets, boolean hasConsumers, long nowMs) {
    hereMs = gets > getsHere ? nowMs : hereMs;
    getsHere = gets;
    if (hasConsumers || hereMs == nowMs) {
      takenSinceMs = nowMs - takenHereMs < ACTIVE_MS ? takenSinceMs : nowMs;
      takenHereMs = nowMs;
    }
  }

  void observeThere(long gets, long nowMs) {
    thereMs = gets > getsThere ? nowMs : thereMs;
    getsThere = gets;
  }

  /** The gets up to this count may be those of a bridge. */
  void skipThere(long gets) {
    getsThere = gets;
  }

  boolean areHere(long nowMs) {
    return nowMs - hereMs < ACTIVE_MS;
  }

  /** The last gets of a worker that has just moved here do not count. */
  boolean areThere(long nowMs) {
    return nowMs - thereMs < ACTIVE_MS && thereMs - LAG_MS > takenSinceMs;
  }

  /** Whether the last client that was seen polled here. It may come only once an hour. */
  boolean wereHere() {
    return hereMs != NEVER && hereMs == takenHereMs && !wereThere();
  }

  boolean wereThere() {
    return thereMs - LAG_MS > takenHereMs;
  }

  boolean hasAskedHereSince(long ms) {
    return hereMs > ms;
  }

  boolean hasAskedThereSince(long ms) {
    return thereMs > ms;
  }
}
