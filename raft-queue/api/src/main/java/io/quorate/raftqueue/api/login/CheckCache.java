package io.quorate.raftqueue.api.login;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Remembers the results of slow checks, so that a thousand connections of one user cost one check.
 * It keeps only a salted digest of what was checked, which can be a password. Thread-safe.
 */
public final class CheckCache<T> {

  /** The least recently used result is forgotten first. */
  private static final int MAX_RESULTS = 10_000;

  /** On average, each new result costs a look at so many others. */
  private static final int SWEPT_FOR_A_RESULT = 100;

  private record Check<T>(CompletableFuture<T> result, long startNs, BooleanSupplier isNeeded) {}

  private int sinceSweep;
  private final long keptNs;
  private final Predicate<T> isKept;
  private final byte[] salt = new byte[16];

  /** Apart from the results, so that guesses cannot push those out. {@link Turns} bounds them. */
  private final Map<String, Check<T>> running = new HashMap<>();

  private final Map<String, Check<T>> finished = new LinkedHashMap<>(16, 0.75f, true);

  /**
   * @param isKept which results are remembered. A failure never is
   */
  public CheckCache(long keptNs, Predicate<T> isKept) {
    this.keptNs = keptNs;
    this.isKept = isKept;
    new SecureRandom().nextBytes(salt);
  }

  /**
   * The result of the same check if that is running or remembered, else of a new one.
   *
   * @param subject all that the result depends on
   */
  public CompletableFuture<T> find(List<String> subject, Supplier<CompletableFuture<T>> start) {
    return find(subject, start, () -> true);
  }

  /**
   * As {@link #find(List, Supplier)}, for a subject that can cease to exist.
   *
   * @param isNeeded is kept with the result, so it must not reference a password
   */
  public CompletableFuture<T> find(
      List<String> subject, Supplier<CompletableFuture<T>> start, BooleanSupplier isNeeded) {
    String key = digest(subject);
    Check<T> check = new Check<>(new CompletableFuture<>(), System.nanoTime(), isNeeded);
    synchronized (this) {
      Check<T> known = finished.get(key);
      if (known == null || check.startNs() - known.startNs() >= keptNs) {
        finished.remove(key);
        known = running.putIfAbsent(key, check);
      }
      if (known != null) {
        return known.result().copy();
      }
    }
    completedFuture(true)
        .thenCompose(now -> start.get())
        .whenComplete(
            (result, failure) -> {
              finish(key, check, failure == null && keptNs > 0 && isKept.test(result));
              if (failure == null) {
                check.result().complete(result);
              } else {
                check.result().completeExceptionally(failure);
              }
            });
    return check.result().copy();
  }

  private synchronized void finish(String key, Check<T> check, boolean isRemembered) {
    running.remove(key);
    if (isRemembered) {
      if (++sinceSweep > finished.size() / SWEPT_FOR_A_RESULT) {
        sinceSweep = 0;
        finished.values().removeIf(one -> !one.isNeeded().getAsBoolean());
      }
      finished.put(key, check);
      if (finished.size() > MAX_RESULTS) {
        finished.remove(finished.keySet().iterator().next());
      }
    }
  }

  private String digest(List<String> subject) {
    try {
      MessageDigest sha = MessageDigest.getInstance("SHA-256");
      sha.update(salt);
      for (String part : subject) { // by its characters: UTF-8 would make some texts equal
        ByteBuffer octets = ByteBuffer.allocate(Integer.BYTES + Character.BYTES * part.length());
        octets.putInt(part.length()).asCharBuffer().put(part);
        sha.update(octets.rewind());
      }
      return HexFormat.of().formatHex(sha.digest());
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this Java has no SHA-256", e);
    }
  }
}
