package io.quorate.frontend.core.socket;

import io.quorate.message.v1.Delivery;
import io.quorate.raftqueue.api.message.DeliveryListener;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Brings events from threads of the broker to the connection's thread, in the order of posting.
 * Only an event that finds the queue empty wakes the thread: a burst of confirms or deliveries
 * costs one wake-up and one flush. {@link #post(Event)} is thread-safe and does not allocate.
 */
public final class EventQueue {

  /** An event; posted once. */
  public abstract static class Event {

    private @Nullable Event previous;

    /** Runs on the connection's thread. */
    protected abstract void handle();
  }

  private final AtomicReference<@Nullable Event> newest = new AtomicReference<>();
  private final Executor connectionThread;
  private final Executor afterInput;
  private final Runnable drain;

  /**
   * @param connectionThread runs a task later on the connection's thread; drops it when the server
   *     has stopped
   * @param drain calls {@link #handleAll} and ends the burst
   */
  public EventQueue(Executor connectionThread, Runnable drain) {
    this(connectionThread, connectionThread, drain);
  }

  /**
   * @param afterInput runs a task once the thread has looked at its sockets
   */
  public EventQueue(Executor connectionThread, Executor afterInput, Runnable drain) {
    this.afterInput = afterInput;
    this.connectionThread = connectionThread;
    this.drain = drain;
  }

  public void post(Event event) {
    Event head;
    do {
      head = newest.get();
      event.previous = head;
    } while (!newest.compareAndSet(head, event));
    if (head == null) {
      connectionThread.execute(drain);
    }
  }

  /** Runs a task on the connection's thread; for rare events. */
  public void post(Runnable task) {
    post(
        new Event() {
          @Override
          protected void handle() {
            task.run();
          }
        });
  }

  /** Continues long work. A thread reads no socket while its tasks keep posting further tasks. */
  public void postAfterInput(Runnable task) {
    afterInput.execute(() -> post(task));
  }

  /** Runs a task outside of any burst, after a delay and a look at the sockets. */
  public void schedule(Runnable task, long delayMs) {
    (delayMs == 0
            ? afterInput
            : CompletableFuture.delayedExecutor(delayMs, TimeUnit.MILLISECONDS, connectionThread))
        .execute(task);
  }

  /**
   * Handles a task now, and then the events that it has posted. Not to be called within a burst.
   */
  public void handleNow(Runnable task) {
    post(task);
    drain.run();
    drain.run();
  }

  /** Passes the result of a future to {@code then} on the connection's thread. */
  public <T> void post(
      CompletableFuture<T> future,
      BiConsumer<? super @Nullable T, ? super @Nullable Throwable> then) {
    future.whenComplete((value, error) -> post(() -> then.accept(value, error)));
  }

  /** Passes what a consumer receives from its queue. */
  public DeliveryListener listener(Consumer<List<Delivery>> onDeliveries, Runnable onQueueDeleted) {
    return new DeliveryListener() {
      @Override
      public void onDeliveries(List<Delivery> deliveries) {
        post(
            new Event() {
              @Override
              protected void handle() {
                onDeliveries.accept(deliveries);
              }
            });
      }

      @Override
      public void onQueueDeleted() {
        post(onQueueDeleted);
      }
    };
  }

  /**
   * Handles the events posted so far, oldest first. On the connection's thread only.
   *
   * @param onFailure receives what an event throws; later events are handled all the same
   */
  public void handleAll(Consumer<RuntimeException> onFailure) {
    Event newestFirst = newest.getAndSet(null);
    Event oldestFirst = null;
    while (newestFirst != null) {
      Event next = newestFirst.previous;
      newestFirst.previous = oldestFirst;
      oldestFirst = newestFirst;
      newestFirst = next;
    }
    while (oldestFirst != null) {
      Event next = oldestFirst.previous;
      oldestFirst.previous = null;
      try {
        oldestFirst.handle();
      } catch (RuntimeException e) {
        onFailure.accept(e);
      }
      oldestFirst = next;
    }
  }
}
