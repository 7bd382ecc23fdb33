package io.quorate.raftqueue.api.catalog;

import io.quorate.raftqueue.api.failure.RefusedException;
import java.util.Map;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A message while it is routed. Its routing keys, the bindings and the keys that bindings derive
 * multiply, so it is refused beyond a number of steps: to stop silently would keep a confirmed
 * message from some of its queues.
 */
public final class BoundedRouting implements RoutedMessage {
  public static final long MAX_STEPS = 10_000_000;

  private final RoutedMessage message;
  private final LongConsumer counter;
  private final long maxSteps;
  private long steps;

  public BoundedRouting(RoutedMessage message, LongConsumer counter) {
    this(message, counter, MAX_STEPS);
  }

  public BoundedRouting(RoutedMessage message, LongConsumer counter, long maxSteps) {
    this.maxSteps = maxSteps;
    this.counter = counter;
    this.message = message;
  }

  @Override
  public void onSteps(long more) {
    counter.accept(more);
    steps += more;
    if (steps > maxSteps) {
      throw new RefusedException(
          RefusedException.Reason.PRECONDITION_FAILED,
          "too many routing keys and bindings for one message: expected at most %d steps"
              .formatted(maxSteps));
    }
  }

  @Override
  public Map<String, Object> headers() {
    return message.headers();
  }

  @Override
  public @Nullable String publishedKey() {
    return message.publishedKey();
  }

  @Override
  public @Nullable Object property(String name) {
    return message.property(name);
  }

  @Override
  public long chance() {
    return message.chance();
  }

  @Override
  public void onForwarded(ExchangeDefinition to) {
    message.onForwarded(to);
  }
}
