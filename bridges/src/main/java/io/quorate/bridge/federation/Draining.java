package io.quorate.bridge.federation;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.quorate.bridge.Context;
import io.quorate.bridge.From;
import io.quorate.bridge.federation.Backlog.State;
import io.quorate.raftqueue.system.PlainText;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends a {@link RemovedLink}: it stops the inflow of the queue upstream, lets the bridge forward
 * the backlog, and deletes the empty queue and then the note. Whenever it gives up, the queue
 * stays. For the loop.
 */
final class Draining extends Forwarding {

  private static final Logger LOG = LoggerFactory.getLogger(Draining.class);

  private static final long POLL_MS = 500;
  private static final long RETRY_MS = 5_000;
  private static final long GIVE_UP_NANOS = TimeUnit.DAYS.toNanos(1);

  private final Context context;
  private final ExchangeLink link;
  private final LinkNote note;
  private final Backlog backlog;
  private boolean isInflowStopped;
  private boolean isEmpty;
  private boolean isClosed;
  private String problem = "";
  private long answeredNanos = System.nanoTime();

  Draining(Context context, ExchangeLink link, LinkNote note) {
    super(link);
    this.context = context;
    this.link = link;
    this.note = note;
    this.backlog =
        link.upstream().isLocal()
            ? new LocalBuffer(context, link)
            : new RemoteBacklog(context, link);
    context.post(this::poll);
  }

  /** It has a timer of its own, because the bridge may be paused or unable to open its source. */
  private void poll() {
    if (!isClosed) {
      context.then(
          after(completedFuture(true), go -> isInflowStopped ? look() : stopInflow()),
          done -> onAnswered(),
          this::onFailed);
    }
  }

  private CompletableFuture<Void> stopInflow() {
    return after(
        context.broker().refreshCatalog(),
        current ->
            after(
                isQueueOfOthers(),
                isOfOthers ->
                    isOfOthers
                        ? forget()
                        : after(
                            backlog.stopInflow(),
                            stopped -> {
                              isInflowStopped = true;
                              return look();
                            })));
  }

  private CompletableFuture<Void> look() {
    return after(
        backlog.state(),
        state -> {
          isEmpty = state == State.EMPTY;
          if (state == State.GONE) {
            return forget();
          } else if (!isEmpty && !note.hasExchange(context.broker().catalog())) {
            return giveUp("the federated exchange is deleted");
          }
          return isEmpty && isPaused() ? delete().thenAccept(left -> {}) : completedFuture(null);
        });
  }

  private boolean isPaused() {
    return link.upstream().options().isPaused();
  }

  private void onAnswered() {
    problem = "";
    answeredNanos = System.nanoTime();
    pollIn(isPaused() && !isEmpty ? RETRY_MS : POLL_MS);
  }

  private void onFailed(String reason) {
    problem = reason;
    isEmpty = false;
    if (!isClosed && System.nanoTime() - answeredNanos > GIVE_UP_NANOS) {
      context.then(giveUp(reason), done -> {}, failure -> {}); // the next poll tries again
    }
    pollIn(RETRY_MS);
  }

  private void pollIn(long millis) {
    context.loop().schedule(this::poll, millis, TimeUnit.MILLISECONDS);
  }

  @Override
  public boolean isWanted() {
    return isInflowStopped;
  }

  @Override
  public boolean isFinished() {
    return isEmpty;
  }

  @Override
  public CompletableFuture<Boolean> onFinished() {
    return delete()
        .thenCompose(
            state ->
                state == State.EMPTY
                    ? failedFuture(new IOException("the queue upstream is still in use"))
                    : completedFuture(state == State.GONE));
  }

  /** The link's last run on another node may have bound the queue again meanwhile. */
  private CompletableFuture<State> delete() {
    CompletableFuture<State> deleted =
        after(
            isQueueOfOthers(),
            isOfOthers ->
                isOfOthers
                    ? completedFuture(State.GONE)
                    : after(backlog.stopInflow(), stopped -> backlog.deleteIfEmpty()));
    return after(
        deleted,
        state -> state == State.GONE ? forget().thenApply(done -> state) : completedFuture(state));
  }

  /**
   * A link to the same broker under another name or address goes on with the queue. And a cluster
   * that is restored under another name must leave the queues of the original alone.
   */
  private CompletableFuture<Boolean> isQueueOfOthers() {
    if (!link.cluster().equals(context.broker().clusterName())) {
      return completedFuture(true);
    }
    From own = link.source();
    CompletableFuture<Boolean> isShared = completedFuture(false);
    for (ExchangeLink other : link.federation().linksWithQueue(own.queue())) {
      if (other.source().isSameQueue(own)) {
        return completedFuture(true);
      } else if (other.source().differsInAddress(own)) {
        isShared =
            isShared.thenCombine(context.isSameBroker(own, other.source()), Boolean::logicalOr);
      }
    }
    return isShared;
  }

  private CompletableFuture<Void> giveUp(String reason) {
    String text = "%s was removed, but its queue '%s' stays in the upstream: %s";
    LOG.warn("{}", PlainText.printable(text.formatted(link.key(), link.bufferName(), reason)));
    return forget();
  }

  private CompletableFuture<Void> forget() {
    return note.delete(context.broker()).thenAccept(done -> {});
  }

  /** Takes the next step on the loop, unless the link has been defined again or has moved. */
  private <T, R> CompletableFuture<R> after(
      CompletableFuture<T> before, Function<T, CompletableFuture<R>> next) {
    return before.thenComposeAsync(
        result ->
            isClosed ? failedFuture(new IOException("the link has stopped")) : next.apply(result),
        context::post);
  }

  @Override
  public String problem() {
    return problem;
  }

  @Override
  public void close() {
    isClosed = true;
  }
}
