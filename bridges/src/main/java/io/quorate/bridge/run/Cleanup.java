package io.quorate.bridge.run;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.bridge.BridgeSpec;
import io.quorate.bridge.Context;
import io.quorate.bridge.From;
import io.quorate.bridge.Hooks;
import io.quorate.bridge.Note;
import io.quorate.bridge.Source.Leftover;
import io.quorate.bridge.amqp091.SourceDeclarations;
import io.quorate.bridge.local.LocalSource;
import io.quorate.bridge.net.BridgeUri;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.admin.Bridges;
import io.quorate.raftqueue.system.PlainText;
import java.util.EnumSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Removes what a bridge has declared for itself, unless its successor needs it. For the loop. */
final class Cleanup {

  private static final Logger LOG = LoggerFactory.getLogger(Cleanup.class);

  /** With pauses that grow to five minutes, so the source may be down for a day. */
  private static final int ATTEMPTS = 320;

  private static final int WARN_AFTER = 4;
  private static final long RETRY_SECONDS = 5;
  private static final long MAX_RETRY_SECONDS = 300;

  private final Context context;
  private final BridgeSpec spec;
  private final Hooks hooks;
  private final Supplier<Map<BridgeSpec.Key, BridgeSpec>> planned;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private int attempts;

  Cleanup(
      Context context,
      BridgeSpec spec,
      Hooks hooks,
      Supplier<Map<BridgeSpec.Key, BridgeSpec>> planned) {
    this.context = context;
    this.spec = spec;
    this.hooks = hooks;
    this.planned = planned;
  }

  /** Completes when it is done, or has given up. */
  CompletableFuture<Void> start() {
    if (leftovers(false).isEmpty()) {
      finish();
    } else {
      // This node's catalog may be behind, and the bridge may have been defined again.
      context.then(
          context.broker().refreshCatalog(), refreshed -> compareBrokers(), this::onFailed);
    }
    return ended;
  }

  static boolean isDeleted(Broker broker, BridgeSpec.Key key) {
    return key.kind().equals(Bridges.SHOVEL)
        && broker.catalog().parameter(key.vhost(), key.kind(), key.name()) == null;
  }

  static CompletableFuture<?> deleteNotes(Broker broker, BridgeSpec.Key key) {
    return isDeleted(broker, key)
        ? CompletableFuture.allOf(Note.SOURCE.delete(broker, key), Note.OFFSET.delete(broker, key))
        : completedFuture(null);
  }

  private void finish() {
    deleteNotes(context.broker(), spec.key()).whenComplete((done, failure) -> ended.complete(null));
  }

  /** A new address, as for TLS, often leads to the same broker, whose queue has the backlog. */
  private void compareBrokers() {
    BridgeSpec next = planned.get().get(spec.key());
    if (next == null || !differsInAddress(next)) {
      remove(false);
      return;
    }
    context.then(isSameBroker(next), this::remove, this::onFailed);
  }

  /** Only the queue of a link has one name whether or not the URI has a host. */
  private boolean differsInAddress(BridgeSpec other) {
    return other.source().differsInAddress(spec.source())
        && (hooks.cleansUp() || other.source().isLocal() == spec.source().isLocal());
  }

  private CompletableFuture<Boolean> isSameBroker(BridgeSpec other) {
    return context.isSameBroker(spec.source(), other.source());
  }

  private Set<Leftover> leftovers(boolean isSameBroker) {
    BridgeSpec next = planned.get().get(spec.key());
    From source = spec.source();
    if (next != null
        && (next.source().isSameQueue(source) || (isSameBroker && differsInAddress(next)))) {
      Set<Leftover> unused = EnumSet.noneOf(Leftover.class);
      if (source.binding() != null && !Objects.equals(source.binding(), next.source().binding())) {
        unused.add(Leftover.BINDING);
      }
      // The successor may be deleted before it has opened the source, and knows no transit queue.
      if (spec.options().isNumbered() && !next.options().isNumbered()) {
        unused.add(Leftover.TRANSIT);
      }
      return unused;
    }
    return source.binding() != null || spec.options().isNumbered() || hooks.cleansUp()
        ? EnumSet.allOf(Leftover.class)
        : Set.of();
  }

  private void remove(boolean isSameBroker) {
    Set<Leftover> what = leftovers(isSameBroker);
    if (what.isEmpty()) {
      finish();
      return;
    }
    CompletableFuture<?> ofSource =
        spec.source().isLocal()
            ? LocalSource.remove(context, spec, what)
            : SourceDeclarations.remove(context, spec, what);
    CompletableFuture<?> ofHooks = CompletableFuture.completedFuture(null);
    if (what.contains(Leftover.QUEUE) && hooks.cleansUp()) {
      ofHooks =
          isQueueShared()
              .thenCompose(isShared -> isShared ? completedFuture(null) : removeOfHooks());
    }
    context.then(CompletableFuture.allOf(ofSource, ofHooks), done -> finish(), this::onFailed);
  }

  private CompletableFuture<Void> removeOfHooks() {
    BridgeUri uri = context.network().choose(spec.source().uris());
    return context.connections().run(uri, hooks::onRemoved).thenAccept(done -> {});
  }

  /** A link to the same broker under another upstream's name goes on with this one's backlog. */
  private CompletableFuture<Boolean> isQueueShared() {
    CompletableFuture<Boolean> isShared = completedFuture(false);
    for (BridgeSpec other : planned.get().values()) {
      if (!other.key().kind().equals(spec.key().kind())) {
        continue;
      }
      if (other.source().isSameQueue(spec.source())) {
        return completedFuture(true);
      } else if (differsInAddress(other)) {
        isShared = isShared.thenCombine(isSameBroker(other), Boolean::logicalOr);
      }
    }
    return isShared;
  }

  private void onFailed(String reason) {
    if (++attempts < ATTEMPTS) {
      long seconds = Math.min(MAX_RETRY_SECONDS, attempts * RETRY_SECONDS);
      context.loop().schedule(this::start, seconds, TimeUnit.SECONDS);
    } else {
      finish(); // a note that stayed would start the attempts again
    }
    if (attempts == WARN_AFTER) {
      String text = "%s was removed, but its queues at the source remain so far: %s";
      LOG.warn("{}", PlainText.printable(text.formatted(spec.key(), reason)));
    }
  }
}
