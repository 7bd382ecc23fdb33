package io.quorate.bridge;

import io.quorate.frontend.message.MessageHeaders;
import io.quorate.frontend.message.PublishHeaders;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.trash.TrashEntry;
import io.quorate.raftqueue.api.trash.TrashNames;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Keeps messages of another broker in the trash of this cluster, under the name of their bridge.
 */
public final class RemoteTrash {
  private RemoteTrash() {}

  /** Completes on the loop, when the source may ack them. */
  public static CompletableFuture<Void> keep(
      Context context, BridgeSpec.Key bridge, List<Parcel> parcels) {
    List<Message> messages = parcels.stream().map(RemoteTrash::asInSource).toList();
    Runnable release = context.broker().holdBodies(messages);
    return context
        .broker()
        .trash()
        .keep(
            bridge.vhost(),
            TrashNames.of(bridge.kind(), bridge.name()),
            TrashEntry.Cause.UNROUTABLE,
            messages)
        .whenCompleteAsync((done, error) -> release.run(), context::post);
  }

  /** With its number, a destination would take the restored message for a duplicate. */
  private static Message asInSource(Parcel parcel) {
    Message message = parcel.original().toBuilder().setMark(parcel.message().getMark()).build();
    return PublishHeaders.readTransit(parcel.originalHeader(PublishHeaders.TRANSIT)) == null
        ? message
        : PublishHeaders.withTransit(
            MessageHeaders.edit(message, headers -> Returns.COUNTS.forEach(headers::remove)), null);
  }
}
