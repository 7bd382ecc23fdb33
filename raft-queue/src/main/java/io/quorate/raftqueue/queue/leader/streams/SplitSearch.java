package io.quorate.raftqueue.queue.leader.streams;

import io.quorate.raftqueue.stream.Segment;
import io.quorate.raftqueue.stream.StreamState;
import io.quorate.raftqueue.stream.Surplus;
import org.jspecify.annotations.Nullable;

/**
 * Finds out where the first segment of a stream can be shortened. The state does not know the
 * blocks of a segment, so its file is read, one search at a time.
 */
final class SplitSearch {
  /** A busy stream deletes the whole segment within this time, which costs less. */
  private static final long DELAY_MS = 1_000;

  /** The pause while the file is damaged, or the feature level is too low. */
  private static final long RETRY_MS = 20_000;

  private final StreamLeader leader;
  private boolean isSearching;
  private Surplus.@Nullable Split found;

  /** The last surplus that was less than a block. */
  private @Nullable Surplus fruitless;

  SplitSearch(StreamLeader leader) {
    this.leader = leader;
  }

  boolean isSearching() {
    return isSearching;
  }

  /** The blocks that stay if the result of the last search is within a surplus; else null. */
  @Nullable Segment restAfter(@Nullable Surplus surplus) {
    return found != null && surplus != null && surplus.covers(found.head()) ? found.rest() : null;
  }

  /** Touches the stream when the search has ended. */
  void begin(Surplus surplus) {
    if (!isSearching && !isFruitless(surplus)) {
      isSearching = true;
      leader.schedule(() -> search(surplus), DELAY_MS);
    }
  }

  private boolean isFruitless(Surplus surplus) {
    return fruitless != null
        && fruitless.segment().equals(surplus.segment())
        && surplus.bytes() <= fruitless.bytes()
        && surplus.upToMs() < surplus.segment().firstTimeMs();
  }

  private void search(Surplus surplus) {
    StreamState stream = leader.stream();
    if (stream == null || !surplus.segment().equals(stream.firstClosed())) {
      end();
    } else {
      leader.context.split(
          leader.id(),
          surplus,
          result -> result.ifPresentOrElse(split -> onFound(surplus, split), this::retryLater));
    }
  }

  private void onFound(Surplus surplus, Surplus.Split split) {
    if (split.head().bytes() == 0) {
      fruitless = surplus;
    } else {
      found = split;
    }
    leader.schedule(this::end, 0); // unless the stream is deleted by now
  }

  private void retryLater() {
    leader.schedule(this::end, RETRY_MS);
  }

  private void end() {
    isSearching = false;
    leader.touch();
  }
}
