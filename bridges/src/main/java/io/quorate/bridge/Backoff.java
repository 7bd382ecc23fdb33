package io.quorate.bridge;

/**
 * When a {@link Transfer} opens its ends again after a failure, and sends again after a refusal.
 */
final class Backoff {

  /** Most failures of a working bridge are failovers, which take less than the usual delay. */
  private static final long FIRST_RETRY_MS = 200;

  /** After so long without a failure, the next one counts as the first. */
  private static final long STABLE_MS = 60_000;

  private static final long MIN_PAUSE_MS = 20;
  private static final long MAX_PAUSE_MS = 1_000;

  private final BridgeSpec.Options options;
  private final int quickAttempts;
  private int failures;
  private long pauseMs;
  long retryAtMs;
  long resumeAtMs;

  Backoff(BridgeSpec.Options options, int quickAttempts, long nowMs) {
    this.quickAttempts = quickAttempts;
    this.options = options;
    this.retryAtMs = nowMs;
    this.resumeAtMs = nowMs;
  }

  void onTaken() {
    failures = 0;
    pauseMs = 0;
  }

  void onFailure(long nowMs) {
    if (nowMs - retryAtMs >= STABLE_MS) {
      failures = 0;
    }
    long doubled = options.reconnectDelay().toMillis() << Math.min(Math.max(0, failures - 1), 16);
    long most =
        failures++ < quickAttempts ? FIRST_RETRY_MS : options.maxReconnectDelay().toMillis();
    retryAtMs = nowMs + Math.min(doubled, most);
  }

  /** The refusals of one round count once. */
  void onRefusal(long nowMs) {
    if (nowMs >= resumeAtMs) {
      pauseMs = Math.min(MAX_PAUSE_MS, Math.max(MIN_PAUSE_MS, 2 * pauseMs));
      resumeAtMs = nowMs + pauseMs;
    }
  }
}
