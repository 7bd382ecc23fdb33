package io.quorate.frontend.core;

import io.quorate.raftqueue.api.ExchangeDefinition;
import io.quorate.raftqueue.api.RefusedException;
import io.quorate.raftqueue.api.RoutedMessage;
import java.util.Map;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A published message while it is routed. Its routing keys, the bindings and the keys that bindings
 * derive multiply, so it is refused beyond a number of steps: to stop silently would keep a
 * confirmed message from some of its queues.
 */
final class BoundedRouting implements RoutedMessage {
  private static final long MAX_STEPS = 10_000_000;

  private final RoutedMessage message;
  private final LongConsumer counter;
  private long steps;

  BoundedRouting(RoutedMessage message, LongConsumer counter) {
    this.counter = counter;
    this.message = message;
  }

  @Override
  public void onSteps(long more) {
    counter.accept(more);
    steps += more;
    if (steps > MAX_STEPS) {
      throw Refusals.refusal(
          RefusedException.Reason.PRECONDITION_FAILED,
          "too many routing keys and bindings for one message: expected at most %d steps",
          MAX_STEPS);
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
