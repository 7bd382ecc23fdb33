package io.quorate.bridge;

import org.jspecify.annotations.Nullable;

/**
 * Publishes a message anew to the queue that has delivered it. That is the only way to set back its
 * count of deliveries in another broker. For the loop.
 */
final class Renewal implements Destination.Listener {
  final Parcel parcel;

  /** Why the bridge cannot forward the message. */
  final String problem;

  private final Destination back;
  private final Runnable wake;
  private boolean isStarted;
  private boolean canOffer;
  private boolean isDone;
  private @Nullable String failure;

  Renewal(Parcel parcel, String problem, Destination back, Runnable wake) {
    this.parcel = parcel;
    this.problem = problem;
    this.back = back;
    this.wake = wake;
  }

  /** Returns whether it has ended. */
  boolean step() {
    if (!isStarted) {
      isStarted = true;
      back.open(this);
    }
    if (canOffer && !isDone) {
      canOffer = !back.offer(new Parcel(0, parcel.original(), false, null));
      back.flush();
    }
    return isDone;
  }

  /** Null if the queue has confirmed the new message. */
  @Nullable String failure() {
    return failure;
  }

  void close() {
    back.close();
  }

  private void end(@Nullable String reason) {
    if (!isDone) {
      isDone = true;
      failure = reason;
      wake.run();
    }
  }

  @Override
  public void onOpen() {
    canOffer = true;
    wake.run();
  }

  @Override
  public void onRoom() {
    wake.run();
  }

  @Override
  public void onUnsent(Parcel sent) {
    onOpen();
  }

  @Override
  public void onTaken(Parcel sent) {
    end(null);
  }

  @Override
  public void onLater(Parcel sent, String reason) {
    end(reason);
  }

  @Override
  public void onInvalid(Parcel sent, String reason) {
    end(reason);
  }

  @Override
  public void onOneInvalid(String reason) {
    end(reason);
  }

  @Override
  public void onLost(String reason) {
    end(reason);
  }

  @Override
  public void onStale() {
    end("the delivery has ended");
  }
}
