package io.quorate.node.http;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Creates pages on a thread of its own. A page may need a lock that a stuck thread holds, and the
 * server has to say so instead of getting stuck too. For the server's thread.
 */
public final class PageWorker implements AutoCloseable {
  private final ExecutorService thread =
      new ThreadPoolExecutor(
          0,
          1,
          1,
          TimeUnit.MINUTES,
          new LinkedBlockingQueue<>(),
          new DefaultThreadFactory("http-pages", true),
          new ThreadPoolExecutor.DiscardPolicy());
  private final Duration patience;
  private final Supplier<@Nullable Page> substitute;
  private @Nullable Future<Page> abandoned;

  /**
   * Creates a worker, whose thread starts with the first page.
   *
   * @param substitute is asked whenever a page has taken another {@code patience}; supplies null to
   *     wait on
   */
  public PageWorker(Duration patience, Supplier<@Nullable Page> substitute) {
    this.patience = patience;
    this.substitute = substitute;
  }

  public PageSource guard(PageSource source) {
    return parameters -> {
      Page instead = abandoned == null || abandoned.isDone() ? null : substitute.get();
      return instead != null ? instead : await(thread.submit(() -> source.create(parameters)));
    };
  }

  private Page await(Future<Page> page) {
    while (!thread.isShutdown()) {
      try {
        return page.get(patience.toMillis(), TimeUnit.MILLISECONDS);
      } catch (TimeoutException e) {
        Page instead = substitute.get();
        if (instead != null) {
          abandoned = page;
          return instead;
        }
      } catch (ExecutionException e) {
        throw new IllegalStateException(e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        break;
      }
    }
    return Page.text(503, "the node is stopping");
  }

  /** May be called on any thread. */
  @Override
  public void close() {
    thread.shutdown();
  }
}
