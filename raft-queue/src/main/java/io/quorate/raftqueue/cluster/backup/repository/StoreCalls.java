package io.quorate.raftqueue.cluster.backup.repository;

import io.quorate.raftqueue.fetch.Fetch;
import io.quorate.raftqueue.fetch.FileSource;
import io.quorate.raftqueue.fetch.Range;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Calls a store on other threads, so that a store that hangs fails its caller. Thread-safe. */
final class StoreCalls implements FileSource {

  /** So many files are written, read or deleted at a time. */
  static final int WORKERS = 4;

  static final int READ_BYTES = 2 << 20;
  private static final int READS_IN_FLIGHT = 4;
  private static final int READ_ATTEMPTS = 2;

  /** One call of the store, or several. */
  private interface Call<T> {
    T run() throws IOException;
  }

  /** The work for one item of {@link #forEach}. */
  interface Step<T> {
    void run(T item) throws IOException;
  }

  private final Store store;
  private final Executor threads;
  private final Duration timeout;

  StoreCalls(Store store, Executor threads, Duration timeout) {
    this.store = store;
    this.threads = threads;
    this.timeout = timeout;
  }

  List<Store.Entry> list(String folder) throws IOException {
    return await(start(() -> store.list(folder)));
  }

  /** The sizes of the files of a folder, by their whole names. */
  Map<String, Long> sizes(String folder) throws IOException {
    Map<String, Long> sizes = new HashMap<>();
    list(folder).forEach(entry -> sizes.put(folder + entry.name(), entry.size()));
    return sizes;
  }

  void put(String name, String text) throws IOException {
    byte[] data = text.getBytes(StandardCharsets.UTF_8);
    await(startPut(name, data, data.length));
  }

  /** Completes with the array, which may then be used again. */
  CompletableFuture<byte[]> startPut(String name, byte[] data, int length) {
    return start(
        () -> {
          store.put(name, data, length);
          return data;
        });
  }

  void delete(String name) throws IOException {
    await(
        start(
            () -> {
              store.delete(name);
              return name;
            }));
  }

  /** Returns the bytes of the ranges, one after the other. */
  byte[] fetch(List<Range> ranges) throws IOException {
    ByteBuffer all =
        ByteBuffer.allocate(Math.toIntExact(ranges.stream().mapToLong(Range::length).sum()));
    new Fetch(() -> {}).copy(List.of(this), ranges, new BufferTarget(all));
    return all.array();
  }

  @Override
  public String name() {
    return "the store";
  }

  @Override
  public Limits limits() {
    return new Limits(READ_BYTES, READS_IN_FLIGHT, timeout, READ_ATTEMPTS);
  }

  @Override
  public CompletableFuture<ByteBuffer> read(List<Range> ranges) {
    Range first = ranges.get(0);
    return start(
        () -> {
          try {
            return store.read(first.file(), first.offset(), (int) first.length());
          } catch (NoSuchFileException e) {
            throw new GoneException("the file " + first.file() + " is missing");
          }
        });
  }

  private <T> CompletableFuture<T> start(Call<T> call) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return call.run();
          } catch (IOException e) {
            throw new CompletionException(e);
          }
        },
        threads);
  }

  /** Waits for one call of the store. */
  <T> T await(CompletableFuture<T> call) throws IOException {
    return join(call.orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS));
  }

  /** Waits for work whose calls have their own timeouts. */
  private <T> T join(CompletableFuture<T> work) throws IOException {
    try {
      return work.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for the store");
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IOException failure) {
        throw failure;
      }
      if (e.getCause() instanceof TimeoutException) {
        throw new IOException(
            "the store did not answer within %d s".formatted(timeout.toSeconds()));
      }
      throw new CompletionException(e.getCause());
    }
  }

  /** Does something for each item, on a few threads. The first failure ends the work. */
  <T> void forEach(Collection<T> items, Step<T> step) throws IOException {
    Queue<T> left = new ConcurrentLinkedQueue<>(items);
    List<CompletableFuture<?>> workers = new ArrayList<>();
    for (int i = 0; i < WORKERS; i++) {
      workers.add(
          start(
              () -> {
                try {
                  for (T item = left.poll(); item != null; item = left.poll()) {
                    step.run(item);
                  }
                  return left;
                } finally {
                  left.clear();
                }
              }));
    }
    join(CompletableFuture.allOf(workers.toArray(CompletableFuture<?>[]::new)));
  }
}
