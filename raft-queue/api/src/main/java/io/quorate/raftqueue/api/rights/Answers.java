package io.quorate.raftqueue.api.rights;

import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.rights.Authority.Question;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * What an {@link Authority} has answered for one connection, or for one call of an admin API. A
 * right that was granted is confirmed again after a minute, and outlasts a backend that is down.
 * Thread-safe.
 */
public final class Answers {

  /** Routing keys or partitions of one request. All answers for a request must be kept at once. */
  public static final int MAX_NAMES = 128;

  private static final int MAX_KEPT = 4 * MAX_NAMES;

  /** So many answers stay however long they are not used. */
  private static final int MIN_KEPT = 32;

  /** The answers for an ordinary operation stay however long its names are. */
  private static final int MOST_OF_A_STEP = 8;

  /**
   * Only MQTT has longer routing keys. Each further multiple of this length takes another place.
   */
  private static final int KEY_LENGTH = 256;

  private static final long MAX_AGE_NS = TimeUnit.MINUTES.toNanos(1);

  /** A refusal is kept only for the step that has asked, which may need several answers. */
  private static final long STEP_NS = TimeUnit.SECONDS.toNanos(1);

  /** How long a client waits for the confirmation of a right that it has. */
  private static final long CONFIRMATION_MS = 250;

  private static final class Answer {
    CompletableFuture<Boolean> result = new CompletableFuture<>();
    long sinceNs;
    long usedNs;

    boolean isGranted() {
      return !result.isCompletedExceptionally() && result.getNow(false);
    }
  }

  private final Authority authority;
  private final LongSupplier clock;
  private final Map<Question, Answer> kept = new LinkedHashMap<>(16, 0.75f, true);
  private int places;
  private long lastArrivalNs;

  public Answers(Authority authority, LongSupplier clock) {
    this.authority = authority;
    this.clock = clock;
  }

  /**
   * Whether the user has a right.
   *
   * @throws AnswerPendingException while the backend is asked
   * @throws RefusedException UNAVAILABLE if it has not answered
   */
  public boolean permits(Question question) {
    CompletableFuture<Boolean> result = find(question);
    if (!result.isDone()) {
      throw new AnswerPendingException(result);
    }
    try {
      return result.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RefusedException refusal ? refusal : e;
    }
  }

  private synchronized CompletableFuture<Boolean> find(Question question) {
    long now = clock.getAsLong();
    Answer known = kept.get(question);
    if (known != null && isCurrent(known, now)) {
      known.usedNs = now;
      return known.result;
    }
    Answer next = new Answer();
    next.sinceNs = now;
    next.usedNs = now;
    kept.put(question, next);
    places += known == null ? countPlaces(question) : 0;
    makeRoom(now);
    boolean wasGranted = known != null && known.isGranted();
    CompletableFuture<Boolean> asked = authority.permits(question);
    CompletableFuture<Boolean> outcome = wasGranted ? asked.exceptionally(down -> true) : asked;
    CompletableFuture<Boolean> awaited = next.result;
    outcome.whenComplete(
        (isGranted, failure) -> {
          onArrived(next, outcome);
          if (failure == null) {
            awaited.complete(isGranted);
          } else {
            awaited.completeExceptionally(failure);
          }
        });
    return wasGranted
        ? awaited.completeOnTimeout(true, CONFIRMATION_MS, TimeUnit.MILLISECONDS)
        : awaited;
  }

  private boolean isCurrent(Answer answer, long now) {
    return !answer.result.isDone()
        || (now - answer.sinceNs < MAX_AGE_NS
            && (answer.isGranted() || now - lastArrivalNs < STEP_NS));
  }

  /** A refusal that comes too late for the confirmation counts from now on. */
  private synchronized void onArrived(Answer answer, CompletableFuture<Boolean> outcome) {
    lastArrivalNs = clock.getAsLong();
    answer.sinceNs = lastArrivalNs;
    answer.result = outcome;
  }

  private void makeRoom(long now) {
    Iterator<Map.Entry<Question, Answer>> oldestFirst = kept.entrySet().iterator();
    while (places > MIN_KEPT && kept.size() > MOST_OF_A_STEP) {
      Map.Entry<Question, Answer> oldest = oldestFirst.next();
      if (places <= MAX_KEPT && now - oldest.getValue().usedNs < MAX_AGE_NS) {
        return;
      }
      places -= countPlaces(oldest.getKey());
      oldestFirst.remove();
    }
  }

  private static int countPlaces(Question question) {
    String key = question.routingKey();
    return 1 + Math.max(question.name().length(), key == null ? 0 : key.length()) / KEY_LENGTH;
  }

  /**
   * Whether the answers about the routing keys or partitions of one request can be kept at once.
   */
  public static boolean canKeep(Collection<String> names) {
    return names.size() == 1
        || names.stream().mapToInt(name -> 1 + name.length() / KEY_LENGTH).sum() <= MAX_NAMES;
  }
}
