package io.quorate.admin.grpc;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.stub.ServerCalls;
import io.quorate.admin.Protos;
import io.quorate.admin.grpc.Replies.Call;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.impact.PolicyImpact;
import io.quorate.admin.service.trash.BackupOperations;
import io.quorate.admin.service.trash.RestoreHolds;
import io.quorate.admin.service.trash.TrashOperations;
import io.quorate.admin.service.trash.VhostFromBackup;
import io.quorate.admin.v1.BackupProgress;
import io.quorate.admin.v1.BackupUpload;
import io.quorate.admin.v1.ListTrashRequest;
import io.quorate.admin.v1.ListTrashResponse;
import io.quorate.admin.v1.ReleaseRestoreRequest;
import io.quorate.admin.v1.ReleaseRestoreResponse;
import io.quorate.admin.v1.TrashServiceGrpc;
import io.quorate.message.v1.SavedPart;
import java.util.concurrent.CompletableFuture;

/** Lists, restores and drops the entries of the trash, and restores the queues of backups. */
record TrashServiceImpl(Services services) implements Methods.Service {

  @Override
  public Methods bind(Replies replies) {
    return new Methods(TrashServiceGrpc.getServiceDescriptor(), replies)
        .add(TrashServiceGrpc.getListTrashMethod(), this::list)
        .addCopying(
            TrashServiceGrpc.getGetTrashEntryMethod(),
            (request, call) -> trash(call).show(request.getId()))
        .addCopying(
            TrashServiceGrpc.getRestoreTrashEntryMethod(),
            (request, call) ->
                trash(call).restore(request.getId(), request.getTo(), request.getAfter()))
        .add(
            TrashServiceGrpc.getDropTrashEntriesMethod(),
            (request, call) -> trash(call).drop(request.getIdsList()))
        .addHandler(
            TrashServiceGrpc.getRestoreQueueMethod(),
            ServerCalls.asyncClientStreamingCall(
                observer -> new BackupUploads(replies, observer, this::begin)))
        .addHandler(
            TrashServiceGrpc.getRestoreMessagesMethod(),
            ServerCalls.asyncClientStreamingCall(
                observer -> new BackupUploads(replies, observer, this::store)))
        .addHandler(
            TrashServiceGrpc.getRestoreVhostMethod(),
            ServerCalls.asyncClientStreamingCall(
                observer -> new BackupUploads(replies, observer, this::restoreVhost)))
        .add(TrashServiceGrpc.getReleaseRestoreMethod(), this::release);
  }

  private CompletableFuture<ReleaseRestoreResponse> release(
      ReleaseRestoreRequest request, Call call) {
    PolicyImpact impact = new PolicyImpact(services, call.user(), call.callMs(), request.getPlan());
    return new RestoreHolds(services, call.user())
        .release(request, impact)
        .thenCompose(
            held -> impact.after().thenApply(found -> held.toBuilder().setImpact(found).build()));
  }

  private TrashOperations trash(Call call) {
    return new TrashOperations(services, call.user());
  }

  private CompletableFuture<ListTrashResponse> list(ListTrashRequest request, Call call) {
    return trash(call)
        .list(request.getVhost(), request.getQueue(), call.gathering())
        .thenApply(
            found -> {
              ListTrashResponse.Builder response = ListTrashResponse.newBuilder();
              found
                  .entries()
                  .forEach(one -> Protos.fill(one, response.addEntriesBuilder(), "arguments"));
              return response.addAllSilentShards(found.silentShards()).build();
            });
  }

  private CompletableFuture<BackupProgress> begin(BackupUpload request, Call call) {
    return new BackupOperations(services, call.user(), request.getSource()).begin(request);
  }

  private CompletableFuture<BackupProgress> restoreVhost(BackupUpload request, Call call) {
    VhostFromBackup restore = new VhostFromBackup(services, call.user(), request);
    return request.getIsLast() ? restore.end() : restore.begin();
  }

  private CompletableFuture<BackupProgress> store(BackupUpload request, Call call) {
    try {
      BackupOperations backup = new BackupOperations(services, call.user(), request.getSource());
      SavedPart part = SavedPart.parseFrom(request.getData());
      return request.getIsLast()
          ? backup.end(request.getTargetId(), part)
          : backup.store(request.getTargetId(), part);
    } catch (InvalidProtocolBufferException e) {
      throw Replies.invalid("invalid messages of a backup: " + e.getMessage());
    }
  }
}
