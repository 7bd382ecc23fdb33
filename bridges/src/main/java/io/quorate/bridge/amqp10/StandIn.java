package io.quorate.bridge.amqp10;

import io.quorate.bridge.BridgeSpec;
import io.quorate.bridge.Context;
import io.quorate.bridge.remote.SourceKeeper;
import io.quorate.frontend.message.Addresses;
import io.quorate.raftqueue.system.PlainText;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A consumer without credit, which keeps a remote auto-delete queue when a bridge has to end its
 * own consumer. It stays until the queue has another consumer, or no such bridge is planned. For
 * the loop.
 */
public final class StandIn {
  private static final Logger LOG = LoggerFactory.getLogger(StandIn.class);

  private static final long COUNT_MS = 1_000;

  /** So long a broker may still count a consumer whose connection is closing. */
  private static final long LEAVING_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final Context context;
  private final BridgeSpec.Key key;
  private final BooleanSupplier isPlanned;
  private @Nullable Attachment attachment;
  private long goneAtNanos = System.nanoTime();

  /** The consumers of the bridge that are about to end. */
  private int replacing;

  /** That of the source which has closed last. */
  private @Nullable SourceKeeper keeper;

  /**
   * @param isPlanned whether the bridge is still defined with this source, for whichever node
   */
  public StandIn(Context context, BridgeSpec.Key key, BooleanSupplier isPlanned) {
    this.context = context;
    this.key = key;
    this.isPlanned = isPlanned;
  }

  /**
   * Takes the place of a consumer of the bridge.
   *
   * @param endAfter ends that consumer when its argument has completed, which it also does if the
   *     stand-in cannot attach
   * @return the result of {@code endAfter}
   */
  public CompletableFuture<Void> replace(
      QueueAddress queue,
      SourceKeeper closed,
      Function<CompletableFuture<?>, CompletableFuture<Void>> endAfter) {
    if (!isPlanned.getAsBoolean()) {
      return endAfter.apply(CompletableFuture.completedFuture(null));
    }
    if (attachment == null) {
      attachment = new Attachment(queue);
      attachment.open();
    }
    replacing++;
    keeper = closed;
    CompletableFuture<Void> ended = endAfter.apply(attachment.tried);
    ended.thenRunAsync(() -> replacing--, context::post);
    return ended;
  }

  /** Whether the consumers that the broker counts can include the stand-in. */
  public boolean mayBeCounted() {
    return attachment != null || System.nanoTime() - goneAtNanos < 0;
  }

  private final class Attachment {
    final CompletableFuture<Void> tried = new CompletableFuture<>();
    private final String address;
    private final Peer peer;
    private final QueueInquiry inquiry;
    private boolean isCounting;

    Attachment(QueueAddress queue) {
      this.address = Addresses.ofQueue(queue.name());
      this.peer = new Peer(context, queue.amqp10(), true, (condition, reason) -> onLost(reason));
      this.inquiry = new QueueInquiry(context, peer, queue);
    }

    void open() {
      peer.open(
          session -> {
            inquiry.attach(session);
            peer.attach(
                BriefConsumer.newLink(session, "stand-in-", address), () -> tried.complete(null));
          });
      tickLater();
    }

    /** The stand-ins of two bridges that fail together must not count and leave in step. */
    private void tickLater() {
      long pauseMs = COUNT_MS + ThreadLocalRandom.current().nextLong(COUNT_MS / 2);
      context.loop().schedule(this::tick, pauseMs, TimeUnit.MILLISECONDS);
    }

    private void tick() {
      if (this != attachment || !isPlanned.getAsBoolean()) {
        close();
        return;
      }
      if (tried.isDone() && !isCounting) {
        isCounting = true;
        inquiry.ask(counts -> onCounted(counts.consumers() - 1), reason -> onCounted(0));
      }
      tickLater();
    }

    private void onCounted(long others) {
      isCounting = false;
      if (Objects.requireNonNull(keeper).mayStandInLeave(replacing == 0 ? others : 0)) {
        close();
      }
    }

    private void onLost(String reason) {
      String text = "%s cannot keep its auto-delete source with a consumer of AMQP 1.0: %s";
      LOG.warn("{}", PlainText.printable(text.formatted(key, reason)));
      close();
    }

    private void close() {
      if (this == attachment) {
        attachment = null;
        goneAtNanos = System.nanoTime() + LEAVING_NANOS;
        peer.close();
        tried.complete(null);
      }
    }
  }
}
