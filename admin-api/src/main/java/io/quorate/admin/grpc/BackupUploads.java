package io.quorate.admin.grpc;

import io.grpc.stub.StreamObserver;
import io.quorate.admin.v1.BackupProgress;
import io.quorate.admin.v1.BackupUpload;
import io.quorate.raftqueue.api.message.MessageSize;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/**
 * Joins the requests of a call, since a message of a backup can be larger than one request may be.
 */
final class BackupUploads implements StreamObserver<BackupUpload> {

  private final Replies replies;
  private final StreamObserver<BackupProgress> observer;
  private final BiFunction<BackupUpload, Replies.Call, CompletableFuture<BackupProgress>> action;
  private final CompletableFuture<?> ended;
  private BackupUpload joined = BackupUpload.getDefaultInstance();

  BackupUploads(
      Replies replies,
      StreamObserver<BackupProgress> observer,
      BiFunction<BackupUpload, Replies.Call, CompletableFuture<BackupProgress>> action) {
    this.replies = replies;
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
      replies.replyWith(observer, ended, call -> action.apply(joined, call));
    }
  }
}
