package io.quorate.bridge.run;

import io.quorate.bridge.BridgeSpec;
import io.quorate.bridge.Context;
import io.quorate.bridge.From;
import io.quorate.bridge.Hooks;
import io.quorate.bridge.amqp091.SourceDeclarations;
import io.quorate.bridge.local.LocalSource;
import io.quorate.bridge.shovel.Shovels;
import io.quorate.raftqueue.api.CurrentCatalog;
import io.quorate.raftqueue.api.admin.Bridges;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Makes the source of a shovel collect messages, whatever its destination does. It declares the
 * source when the shovel starts, and restores its binding. For the loop.
 */
final class Collector {
  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long LOCAL_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** Checks take at most this part of the time of a connection's thread, which bridges share. */
  private static final int CHECK_SHARE = 10;

  private final Context context;
  private final BridgeSpec spec;
  private final Carryover carryover;
  private final Runnable wake;
  private CompletableFuture<?> running = CompletableFuture.completedFuture(null);
  private boolean isNoted;
  private boolean hasTried;
  private String problem;
  private long dueNanos = System.nanoTime();

  Collector(Context context, BridgeSpec spec, Carryover carryover, Runnable wake) {
    this.context = context;
    this.spec = spec;
    this.carryover = carryover;
    this.wake = wake;
    this.hasTried = !spec.key().kind().equals(Bridges.SHOVEL) || spec.source().choice() != null;
    this.problem = hasTried ? "" : "the source has not answered yet";
  }

  /** Whether the bridge may open its ends. */
  boolean hasTried() {
    return hasTried;
  }

  /** Why the source collects nothing; else empty. */
  String problem() {
    return problem;
  }

  /** Completes when no declaration is under way. */
  CompletableFuture<?> idle() {
    return running;
  }

  /** The source has declared all that it needs by itself. */
  void onSourceOpened() {
    problem = "";
  }

  void step() {
    From from = spec.source();
    long begunNanos = System.nanoTime();
    if ((hasTried && problem.isEmpty() && from.binding() == null)
        || !running.isDone()
        || begunNanos - dueNanos < 0) {
      return;
    }
    if (hasTried
        && problem.isEmpty()
        && from.isLocal()
        && LocalSource.isBound(context.broker(), from)) {
      dueNanos = begunNanos + LOCAL_CHECK_NANOS;
      return;
    }
    running =
        note()
            .thenComposeAsync(noted -> declare(), context::post)
            .handleAsync(
                (done, failure) -> {
                  hasTried = isNoted;
                  problem =
                      failure == null
                          ? ""
                          : "source " + from.uris().get(0) + ": " + Context.reason(failure);
                  long now = System.nanoTime();
                  dueNanos =
                      now
                          + (from.isLocal() || !isNoted
                              ? RETRY_NANOS
                              : Math.max(
                                  CHECK_NANOS,
                                  failure == null ? CHECK_SHARE * (now - begunNanos) : 0));
                  wake.run();
                  return true;
                },
                context::post);
  }

  /** This node's catalog may lack what the shovel has noted on another node. */
  private CompletableFuture<?> note() {
    return isNoted
        ? CompletableFuture.completedFuture(null)
        : CurrentCatalog.await(context.broker())
            .thenComposeAsync(
                current -> {
                  carryover.place().load();
                  return Shovels.noteSource(context.broker(), spec);
                },
                context::post);
  }

  private CompletableFuture<?> declare() {
    isNoted = true;
    From from = spec.source();
    if (from.isAmqp10()) {
      return CompletableFuture.completedFuture(null);
    }
    return from.isLocal()
        ? new LocalSource(context, spec, Hooks.NONE, carryover.memory()).collect()
        : SourceDeclarations.collect(context, from, carryover.place());
  }
}
