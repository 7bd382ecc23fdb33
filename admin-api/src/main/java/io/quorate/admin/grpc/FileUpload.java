package io.quorate.admin.grpc;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.admin.Protos;
import io.quorate.admin.definitions.Definitions;
import io.quorate.admin.definitions.DefinitionsText;
import io.quorate.admin.service.CallMemory;
import io.quorate.admin.service.Services;
import io.quorate.admin.v1.ImportProgress;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A file of definitions that a caller sends in parts, and then the work on it. */
final class FileUpload<Q, R> implements StreamObserver<Q> {

  /** Tells the caller that the node still works. */
  private static final int IDLE_SECONDS = 5;

  private static final int UPLOAD_SECONDS = 300;

  /** What a method does with a whole file. */
  interface Work<Q, R> {
    /**
     * @param options the last request
     */
    CompletableFuture<R> run(
        String file, Q options, UserDefinition user, Consumer<Definitions.Progress> onProgress);
  }

  /**
   * The messages of a method.
   *
   * @param data gives the part of the file that a request has
   * @param progress makes a response that is not the last
   */
  record Form<Q, R>(
      Q emptyRequest,
      R emptyResponse,
      Function<Q, ByteString> data,
      Function<ImportProgress, R> progress) {}

  private final Services services;
  private final AtomicBoolean isBusy;
  private final Form<Q, R> form;
  private final Work<Q, R> work;
  private final ServerCallStreamObserver<R> observer;
  private final ByteString.Output file = ByteString.newOutput();
  private final CompletableFuture<Void> received = new CompletableFuture<>();
  private Q last;
  private volatile Definitions.Progress progress = new Definitions.Progress(0, 0);

  /**
   * @param isBusy whether the node receives a file or works on one, since each takes memory
   */
  FileUpload(
      Services services,
      AtomicBoolean isBusy,
      Form<Q, R> form,
      Work<Q, R> work,
      StreamObserver<R> responses) {
    this.services = services;
    this.isBusy = isBusy;
    this.form = form;
    this.work = work;
    this.last = form.emptyRequest();
    this.observer = (ServerCallStreamObserver<R>) responses;
    observer.setOnCancelHandler(() -> {}); // gRPC then discards later responses
    if (!isBusy.compareAndSet(false, true)) {
      received.complete(null);
      observer.onError(
          Status.RESOURCE_EXHAUSTED
              .withDescription(
                  "this node is busy with the diff, apply or import of another file; try again, or use another node")
              .asException());
      return;
    }
    observer.onNext(form.emptyResponse());
    received
        .orTimeout(UPLOAD_SECONDS, TimeUnit.SECONDS)
        .exceptionally(
            failure -> {
              isBusy.set(false);
              observer.onError(Replies.status(failure, UPLOAD_SECONDS * 1000L).asException());
              return null;
            });
  }

  @Override
  public void onNext(Q request) {
    if (received.isDone()) {
      return;
    }
    ByteString data = form.data().apply(request);
    long maxBytes = CallMemory.maxDefinitionsBytes(services);
    if (file.size() + data.size() > maxBytes) {
      received.completeExceptionally(
          Status.RESOURCE_EXHAUSTED
              .withDescription(CallMemory.whyTooLarge(maxBytes))
              .asRuntimeException());
      return;
    }
    last = request;
    try {
      data.writeTo(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e); // memory is always writable
    }
  }

  @Override
  public void onError(Throwable failure) {
    received.completeExceptionally(failure);
  }

  @Override
  public void onCompleted() {
    if (!received.complete(null)) {
      return;
    }
    Consumer<@Nullable Throwable> audit = Authorization.audit();
    UserDefinition user = Authorization.user();
    respond(
        CompletableFuture.supplyAsync(
                () -> DefinitionsText.decode(file.toByteString().toByteArray()),
                services.executor())
            .thenCompose(text -> work.run(text, last, user, made -> progress = made))
            .whenComplete(
                (response, failure) -> {
                  isBusy.set(false);
                  audit.accept(failure);
                }));
  }

  private void respond(CompletableFuture<R> result) {
    result
        .thenApply(Optional::of)
        .completeOnTimeout(Optional.empty(), IDLE_SECONDS, TimeUnit.SECONDS)
        .whenCompleteAsync(
            (response, failure) -> {
              if (failure != null) {
                observer.onError(Replies.status(failure, 0).asException());
              } else if (response.isEmpty()) {
                ImportProgress made = Protos.copy(progress, ImportProgress.getDefaultInstance());
                observer.onNext(form.progress().apply(made));
                respond(result);
              } else {
                observer.onNext(response.get());
                observer.onCompleted();
              }
            },
            services.executor());
  }
}
