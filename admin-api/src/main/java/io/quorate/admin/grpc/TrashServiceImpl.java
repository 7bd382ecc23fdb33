package io.quorate.admin.grpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.stub.StreamObserver;
import io.quorate.admin.Structs;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.trash.BackupOperations;
import io.quorate.admin.service.trash.TargetPreparation;
import io.quorate.admin.service.trash.TrashOperations;
import io.quorate.admin.service.trash.Undo;
import io.quorate.admin.v1.BackupProgress;
import io.quorate.admin.v1.BackupUpload;
import io.quorate.admin.v1.DropTrashEntriesRequest;
import io.quorate.admin.v1.DropTrashEntriesResponse;
import io.quorate.admin.v1.GetTrashEntryRequest;
import io.quorate.admin.v1.ListTrashRequest;
import io.quorate.admin.v1.ListTrashResponse;
import io.quorate.admin.v1.RestoreTrashEntryRequest;
import io.quorate.admin.v1.RestoreTrashEntryResponse;
import io.quorate.admin.v1.RestoredDefinitions;
import io.quorate.admin.v1.TrashEntry;
import io.quorate.admin.v1.TrashServiceGrpc;
import io.quorate.admin.v1.UndoOffer;
import io.quorate.message.v1.SavedPart;
import io.quorate.raftqueue.api.message.MessageSize;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;

/** Lists, restores and drops the entries of the trash, and restores the queues of backups. */
final class TrashServiceImpl extends TrashServiceGrpc.TrashServiceImplBase {

  private final Replies replies;
  private final Services services;

  TrashServiceImpl(Replies replies, Services services) {
    this.replies = replies;
    this.services = services;
  }

  private <T> void replyWith(
      StreamObserver<T> observer, Function<TrashOperations, CompletableFuture<T>> action) {
    replies.replyWith(observer, call -> action.apply(new TrashOperations(services, call.user())));
  }

  @Override
  public void listTrash(ListTrashRequest request, StreamObserver<ListTrashResponse> observer) {
    replies.replyWith(
        observer,
        call -> {
          TrashOperations trash = new TrashOperations(services, call.user());
          return trash
              .list(request.getVhost(), request.getQueue(), call.statsMs())
              .thenApply(
                  contents -> {
                    ListTrashResponse.Builder response = ListTrashResponse.newBuilder();
                    contents
                        .entries()
                        .forEach(
                            entry -> response.addEntries(toMessage(trash, entry).clearArguments()));
                    return response.addAllSilentShards(contents.silentShards()).build();
                  });
        });
  }

  @Override
  public void getTrashEntry(GetTrashEntryRequest request, StreamObserver<TrashEntry> observer) {
    replyWith(
        observer,
        trash -> trash.get(request.getId()).thenApply(entry -> toMessage(trash, entry).build()));
  }

  @Override
  public void restoreTrashEntry(
      RestoreTrashEntryRequest request, StreamObserver<RestoreTrashEntryResponse> observer) {
    replyWith(
        observer,
        trash ->
            trash
                .restore(request.getId(), request.getTo())
                .thenApply(
                    begun ->
                        RestoreTrashEntryResponse.newBuilder()
                            .setEntry(toMessage(trash, begun.entry()))
                            .setDefinitions(toMessage(begun.definitions()))
                            .build()));
  }

  @Override
  public void dropTrashEntries(
      DropTrashEntriesRequest request, StreamObserver<DropTrashEntriesResponse> observer) {
    replyWith(
        observer,
        trash ->
            trash
                .drop(request.getIdsList())
                .thenApply(
                    dropped ->
                        DropTrashEntriesResponse.newBuilder()
                            .setEntries(dropped.size())
                            .setMessages(
                                dropped.stream().mapToLong(entry -> entry.remaining()).sum())
                            .build()));
  }

  @Override
  public StreamObserver<BackupUpload> restoreQueue(StreamObserver<BackupProgress> observer) {
    return new Upload(
        observer,
        (backup, request) ->
            backup
                .begin(
                    request.getData(),
                    request.getTo(),
                    request.getBytes(),
                    request.getLastPosition())
                .thenApply(
                    begun ->
                        BackupProgress.newBuilder()
                            .setPosition(begun.position())
                            .setTargetId(begun.prepared().target().ref().id())
                            .setTarget(begun.prepared().target().name())
                            .setDefinitions(toMessage(begun.prepared().account()))
                            .build()));
  }

  @Override
  public StreamObserver<BackupUpload> restoreMessages(StreamObserver<BackupProgress> observer) {
    return new Upload(
        observer,
        (backup, request) ->
            backup
                .store(request.getTargetId(), parse(request.getData()))
                .thenApply(
                    step ->
                        BackupProgress.newBuilder()
                            .setPosition(step.position())
                            .setMessages(step.messages())
                            .build()));
  }

  private static SavedPart parse(ByteString data) {
    try {
      return SavedPart.parseFrom(data);
    } catch (InvalidProtocolBufferException e) {
      throw Replies.invalid("invalid messages of a backup: " + e.getMessage());
    }
  }

  /** Joins the requests of a call, since a message can be larger than one request may be. */
  private final class Upload implements StreamObserver<BackupUpload> {
    private final StreamObserver<BackupProgress> observer;
    private final BiFunction<BackupOperations, BackupUpload, CompletableFuture<BackupProgress>>
        action;
    private final CompletableFuture<?> ended;
    private BackupUpload joined = BackupUpload.getDefaultInstance();

    Upload(
        StreamObserver<BackupProgress> observer,
        BiFunction<BackupOperations, BackupUpload, CompletableFuture<BackupProgress>> action) {
      this.observer = observer;
      this.action = action;
      this.ended = Replies.watchEnd(observer);
    }

    @Override
    public void onNext(BackupUpload request) {
      if (joined.getData().size() + request.getData().size() <= MessageSize.MAX_OPERATION_BYTES) {
        joined = request.toBuilder().setData(joined.getData().concat(request.getData())).build();
      } else if (ended.complete(null)) {
        observer.onError(
            Replies.invalid(
                "too much data: expected at most " + MessageSize.MAX_OPERATION_BYTES + " bytes"));
      }
    }

    @Override
    public void onError(Throwable failure) {
      ended.complete(null);
    }

    @Override
    public void onCompleted() {
      if (!ended.isDone()) {
        replies.replyWith(
            observer,
            ended,
            call ->
                action.apply(
                    new BackupOperations(services, call.user(), joined.getSource()), joined));
      }
    }
  }

  static UndoOffer toMessage(Undo undo) {
    return UndoOffer.newBuilder().setEntry(undo.entry()).setObstacle(undo.obstacle()).build();
  }

  private static RestoredDefinitions.Builder toMessage(TargetPreparation.Account account) {
    return RestoredDefinitions.newBuilder()
        .setQueueDeclared(account.isQueueDeclared())
        .setBindings(account.bindings())
        .setBindingsSkipped(account.bindingsSkipped())
        .addAllReasons(account.reasons());
  }

  private static TrashEntry.Builder toMessage(
      TrashOperations trash, io.quorate.raftqueue.api.trash.TrashEntry entry) {
    TrashEntry.Builder message =
        TrashEntry.newBuilder()
            .setId(entry.id().toString())
            .setVhost(entry.vhost())
            .setVhostDeleted(trash.isOfDeletedVhost(entry))
            .setQueue(entry.name())
            .setType(entry.queue().definition().type())
            .setCause(entry.cause().name().toLowerCase(Locale.ROOT))
            .setTimeMs(entry.timeMs())
            .setExpiresMs(entry.expiresMs())
            .setMessages(entry.messages())
            .setRestored(entry.restored())
            .setRemaining(entry.remaining())
            .setBytes(entry.bytes())
            .setState(entry.state().name().toLowerCase(Locale.ROOT))
            .setTarget(entry.target())
            .setNote(entry.note())
            .setArguments(Structs.of(entry.queue().definition().arguments()));
    entry
        .queue()
        .bindings()
        .forEach(binding -> message.addBindings(ExchangeServiceImpl.toMessage(binding)));
    Optional.ofNullable(entry.user()).ifPresent(message::setUser);
    return message;
  }
}
