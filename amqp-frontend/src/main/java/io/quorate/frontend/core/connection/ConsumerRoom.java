package io.quorate.frontend.core.connection;

import io.quorate.frontend.core.Refusals;
import io.quorate.frontend.message.DecodedSize;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Bounds the consumers of a node by its heap. Large arguments have a limit of their own, so that
 * they keep no ordinary consumer out. Thread-safe.
 */
public final class ConsumerRoom {

  private static final int HEAP_OF_A_CONSUMER = 8 << 10;
  private static final int FREE_ARGUMENT_BYTES = 2 << 10;

  private final long maxConsumers;
  private final long maxArgumentBytes;
  private final IntSupplier consumers;
  private final AtomicLong argumentBytes = new AtomicLong();

  ConsumerRoom(long heapBytes, IntSupplier consumers) {
    this.maxConsumers = heapBytes / HEAP_OF_A_CONSUMER;
    this.maxArgumentBytes = heapBytes / 8;
    this.consumers = consumers;
  }

  /** For one consumer. It takes nothing until it is started. */
  public Place placeFor(Map<String, ? extends @Nullable Object> arguments) {
    return new Place(DecodedSize.of(arguments));
  }

  private static <T> CompletableFuture<T> refuse(String format, long limit) {
    return CompletableFuture.failedFuture(
        Refusals.refusal(RefusedException.Reason.PRECONDITION_FAILED, format, limit));
  }

  /** What one consumer takes of the room. Only {@link #leave} is thread-safe. */
  public final class Place {
    private long keptBytes;
    private final AtomicLong taken = new AtomicLong();

    private Place(long keptBytes) {
      this.keptBytes = keptBytes;
    }

    /** Before the start: the consumer keeps this too. */
    public void add(Object value) {
      keptBytes += DecodedSize.of(value);
    }

    /** Starts the consumer, or fails if there is no room. {@link #leave} follows a success. */
    public <T> CompletableFuture<T> start(Supplier<CompletableFuture<T>> start) {
      if (consumers.getAsInt() >= maxConsumers) {
        return refuse(
            "too many consumers for the heap of this node: expected at most %d", maxConsumers);
      }
      long bytes = Math.max(0, keptBytes - FREE_ARGUMENT_BYTES);
      if (bytes > 0 && argumentBytes.get() + bytes > maxArgumentBytes) {
        return refuse(
            "the arguments of consumers are too large for the heap of this node: expected at most %d bytes in all",
            maxArgumentBytes);
      }
      CompletableFuture<T> started = start.get();
      taken.addAndGet(bytes);
      argumentBytes.addAndGet(bytes); // each thread can exceed the limit by one consumer
      started.whenComplete(
          (consumer, error) -> {
            if (error != null) {
              leave();
            }
          });
      return started;
    }

    /** It may be called more than once. */
    public void leave() {
      argumentBytes.addAndGet(-taken.getAndSet(0));
    }
  }
}
