package io.quorate.bridge.amqp091;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import com.rabbitmq.client.Envelope;
import io.quorate.bridge.BridgeSpec;
import io.quorate.bridge.Context;
import io.quorate.bridge.HeldMemory;
import io.quorate.bridge.Parcel;
import io.quorate.bridge.remote.Socket;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.BodyUpload;
import io.quorate.raftqueue.api.message.LargeBodies;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The message that is arriving at a {@link RemoteSource}. A large body is stored in this cluster.
 * Any other that exceeds the window is read only with a reservation. For the loop.
 */
final class Content implements Socket.Reader {
  /**
   * A quota applies when the message enters its queue, where the bridge can wait. A body that was
   * refused on arrival would have to be requeued, which counts towards its delivery limit.
   */
  private static final String WITHOUT_QUOTA = "";

  private final Context context;
  private final BridgeSpec spec;
  private final HeldMemory memory;
  private final RemoteSource.Prefetch prefetch;
  private final Runnable onReserved;
  private @Nullable Socket socket;
  private @Nullable ByteString properties;
  private ByteString gathered = ByteString.EMPTY;
  private @Nullable ArrivingBody large;
  private long bodyBytes;
  private long maxBytes;
  private boolean lacksMemory;
  private boolean isClosed;

  /**
   * @param onReserved runs after each attempt to reserve memory
   */
  Content(
      Context context,
      BridgeSpec spec,
      HeldMemory memory,
      RemoteSource.Prefetch prefetch,
      Runnable onReserved) {
    this.context = context;
    this.spec = spec;
    this.memory = memory;
    this.prefetch = prefetch;
    this.onReserved = onReserved;
  }

  void readFrom(Socket opened, int channel) {
    socket = opened;
    opened.readProperties(channel, this);
  }

  @Override
  public boolean onHeader(ByteString read, long size) {
    properties = read;
    bodyBytes = size;
    maxBytes =
        spec.destination().takesLargeBodies()
            ? LargeBodies.MAX_BYTES
            : HeldMemory.MAX_MESSAGE_BYTES;
    if (isDropped() || (size > LargeBodies.MAX_INLINE_BYTES && beginLarge()) || isTooLarge()) {
      return true;
    } else if (size <= context.windowBytes().getAsLong()) {
      return false;
    }
    prefetch.largestBytes = Math.max(prefetch.largestBytes, size);
    lacksMemory = true;
    reserve();
    return true;
  }

  /** Returns false if the body has to fit into memory. */
  private boolean beginLarge() {
    if (!spec.destination().takesLargeBodies()) {
      return false;
    }
    QueueDefinition queue = spec.destination().localQueue(context.broker().catalog());
    List<QueueRef> queues = queue == null || queue.isStream() ? List.of() : List.of(queue.ref());
    BodyUpload upload;
    try {
      upload = context.broker().largeBodies().upload(WITHOUT_QUOTA, (int) bodyBytes, queues);
    } catch (RefusedException belowLevel5) {
      maxBytes = HeldMemory.MAX_MESSAGE_BYTES;
      return false;
    }
    if (context.broker().isWritable(List.of(upload.place()))) {
      large = new ArrivingBody(context, Objects.requireNonNull(socket), upload);
    } else {
      prefetch.blockedPlace = upload.place();
      upload.close();
    }
    return true;
  }

  static String whyBlocked(Context context) {
    return "this cluster cannot store a large body while publishers are blocked: "
        + context.broker().blockedReason();
  }

  private boolean isDropped() {
    return isClosed || isTooLarge() || prefetch.blockedPlace != null;
  }

  boolean isTooLarge() {
    return bodyBytes > maxBytes;
  }

  String whyTooLarge() {
    return "expected at most %d bytes, got %d".formatted(maxBytes, bodyBytes);
  }

  boolean lacksMemory() {
    return lacksMemory;
  }

  void reserve() {
    if (lacksMemory) {
      lacksMemory = !memory.reserve(bodyBytes);
      onReserved.run();
    }
  }

  @Override
  public void onBodyPart(ByteBuffer part) {
    if (large != null) {
      large.add(part);
    } else if (!isDropped()) {
      gathered = gathered.concat(ByteString.copyFrom(part));
    }
  }

  @Override
  public CompletableFuture<Void> onBodyEnd() {
    return large == null ? CompletableFuture.completedFuture(null) : large.ended();
  }

  /** Why its large body is not stored; null if it is, or if it has none. */
  @Nullable String failure() {
    return large == null ? null : large.failure();
  }

  /** Null if no header has come since the previous call. */
  @Nullable ByteString takeProperties() {
    ByteString read = properties;
    properties = null;
    return read;
  }

  Parcel takeParcel(Envelope envelope, ByteString read, byte[] ofClient) {
    if (lacksMemory) { // it was in the last read from the socket
      lacksMemory = false;
      memory.add(bodyBytes);
    }
    Message message =
        Message.newBuilder()
            .setExchange(envelope.getExchange())
            .setRoutingKey(envelope.getRoutingKey())
            .setProperties(read)
            .setBody(gathered.isEmpty() ? UnsafeByteOperations.unsafeWrap(ofClient) : gathered)
            .build();
    Parcel parcel =
        new Parcel(
            envelope.getDeliveryTag(),
            large == null ? message : large.attachTo(message),
            envelope.isRedeliver(),
            null);
    if (large != null) {
      parcel.setBodyDigest(large.digest());
      // The body of an open upload would pass for one that its quota has counted.
      memory.holdBody(parcel, context.broker().holdBodies(List.of(parcel.message())));
    }
    dropBody();
    return parcel;
  }

  private void dropBody() {
    gathered = ByteString.EMPTY;
    if (large != null) {
      large.close();
      large = null;
    }
  }

  /** The bodies that still come are dropped unread. */
  void close() {
    isClosed = true;
    dropBody();
  }
}
