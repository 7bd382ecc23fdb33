package io.quorate.frontend.core.connection;

import io.quorate.frontend.core.Refusals;
import io.quorate.raftqueue.api.CurrentCatalog;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Holds back the input of a connection until this node's catalog is current, so that no frame acts
 * on a binding, password or right that was changed before the client sent it. Each protocol passes
 * every frame through this gate, and lists only the frames that need less than a {@link
 * Need#REQUEST}. For the connection's thread.
 */
public final class CatalogGate {
  /** What a frame needs of the catalog. */
  public enum Need {
    /** It uses no right and no binding: a heartbeat, an ack, a close. */
    NOTHING,
    /** It waits without a limit, as a message waits for the majority of its queue. */
    PUBLISH,
    /** The connection fails if the catalog has no leader in time. */
    REQUEST
  }

  /** Longer than an election. Clients wait five seconds or more, and so learn the reason. */
  private static final long LOGIN_WAIT_MS = 4_000;

  private final ClientEndpoint endpoint;
  private @Nullable CurrentCatalog catalog;
  private @Nullable Runnable heldFrame;
  private long reads;

  /** The last read from the socket before {@link #catalog} was asked for. */
  private long coveredRead = -1;

  CatalogGate(ClientEndpoint endpoint) {
    this.endpoint = endpoint;
  }

  /** New input has arrived. */
  public void onRead() {
    reads++;
  }

  /** Whether a frame may be handled now. If not, the caller passes it to {@link #hold}. */
  public boolean admits(Need need) {
    if (need == Need.NOTHING || coveredRead == reads || !endpoint.isReceiving()) {
      return true;
    }
    CurrentCatalog known = CurrentCatalog.ifKnown(endpoint.context().broker());
    if (known != null) {
      catalog = known;
      coveredRead = reads;
    }
    return known != null;
  }

  /** As {@link #hold(Need, Runnable)}, for a frame whose buffer is valid only during the call. */
  public void hold(Need need, ByteBuffer frame, Consumer<ByteBuffer> again) {
    ByteBuffer copy = ByteBuffer.allocate(frame.remaining()).put(frame).flip();
    hold(need, () -> again.accept(copy));
  }

  /**
   * Lets a frame and all later input wait.
   *
   * @param again handles the frame from the start, and so asks {@link #admits} once more
   */
  public void hold(Need need, Runnable again) {
    hold(need, again, refusal -> refusal);
  }

  /** As {@link #hold(Need, Runnable)}, for a protocol whose errors name the frame. */
  public void hold(Need need, Runnable again, UnaryOperator<RuntimeException> toError) {
    long read = reads;
    heldFrame = again;
    CompletableFuture<CurrentCatalog> proof = CurrentCatalog.await(endpoint.context().broker());
    boolean isLogin = !endpoint.isOpen();
    endpoint.awaitOutcome(
        isLogin ? proof.orTimeout(LOGIN_WAIT_MS, TimeUnit.MILLISECONDS) : proof,
        (current, error) -> {
          if (current != null) {
            catalog = current;
            coveredRead = read;
          } else if (isLogin) {
            throw new RefusedException(
                RefusedException.Reason.UNAVAILABLE,
                "cannot check the login: this node does not reach a majority of the cluster");
          } else if (need == Need.REQUEST) {
            throw toError.apply(Refusals.of(error));
          }
        });
  }

  boolean isHolding() {
    return heldFrame != null;
  }

  /** The connection waits for nothing any more: the held frame comes before all later input. */
  void resume() {
    Runnable frame = heldFrame;
    if (frame != null) {
      heldFrame = null;
      frame.run();
    }
  }

  /** The proof for all frames that were admitted so far. */
  public CurrentCatalog catalog() {
    return Objects.requireNonNull(catalog, "no frame has passed the gate");
  }
}
