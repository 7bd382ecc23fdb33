package io.quorate.admin.grpc;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.quorate.admin.Protos;
import io.quorate.admin.definitions.Definitions;
import io.quorate.admin.definitions.DefinitionsText;
import io.quorate.admin.definitions.ImportReport;
import io.quorate.admin.service.CallMemory;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.impact.PolicyImpact;
import io.quorate.admin.v1.DefinitionsServiceGrpc;
import io.quorate.admin.v1.ExportDefinitionsRequest;
import io.quorate.admin.v1.ExportDefinitionsResponse;
import io.quorate.admin.v1.ImportDefinitionsRequest;
import io.quorate.admin.v1.ImportDefinitionsResponse;
import io.quorate.admin.v1.ImportProgress;
import io.quorate.raftqueue.api.memory.MemoryBudget;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Exports and imports definitions. */
final class DefinitionsServiceImpl implements Methods.Service {

  private static final int PART_BYTES = 32 * 1024;

  /** Tells the caller that the node still works. */
  private static final int IDLE_SECONDS = 5;

  private static final int UPLOAD_SECONDS = 300;

  private final Services services;
  private final Definitions definitions;
  private final long maxBytes;
  private final MemoryBudget memory;
  private final Executor executor;

  /** Whether a file is being received or imported: each takes memory. */
  private final AtomicBoolean importing = new AtomicBoolean();

  DefinitionsServiceImpl(Services services) {
    this.services = services;
    this.definitions = services.definitions();
    this.maxBytes = CallMemory.maxDefinitionsBytes(services);
    this.executor = services.executor();
    this.memory = services.broker().memory();
  }

  @Override
  public Methods bind(Replies replies) {
    return new Methods(DefinitionsServiceGrpc.getServiceDescriptor(), replies)
        .addHandler(
            DefinitionsServiceGrpc.getExportDefinitionsMethod(),
            ServerCalls.asyncServerStreamingCall(this::exportDefinitions))
        .addHandler(
            DefinitionsServiceGrpc.getImportDefinitionsMethod(),
            ServerCalls.asyncBidiStreamingCall(Upload::new));
  }

  private void exportDefinitions(
      ExportDefinitionsRequest request, StreamObserver<ExportDefinitionsResponse> observer) {
    ServerCallStreamObserver<ExportDefinitionsResponse> stream =
        (ServerCallStreamObserver<ExportDefinitionsResponse>) observer;
    Consumer<@Nullable Throwable> audit = Authorization.audit();
    ByteString.Output written = ByteString.newOutput();
    List<String> warnings;
    try {
      warnings = write(request.hasVhost() ? request.getVhost() : null, written);
    } catch (RuntimeException e) {
      audit.accept(e);
      observer.onError(Replies.status(e, 0).asException());
      return;
    }
    audit.accept(null);
    ByteString file = written.toByteString();
    AtomicInteger next = new AtomicInteger();
    stream.setOnReadyHandler(
        () -> {
          while (stream.isReady() && next.get() < file.size()) {
            int from = next.getAndAdd(PART_BYTES);
            ByteString part = file.substring(from, Math.min(file.size(), from + PART_BYTES));
            stream.onNext(
                ExportDefinitionsResponse.newBuilder()
                    .setData(part)
                    .addAllWarnings(from == 0 ? warnings : List.of())
                    .build());
            if (next.get() >= file.size()) {
              stream.onCompleted();
            }
          }
        });
  }

  private List<String> write(@Nullable String vhost, ByteString.Output file) {
    try (Writer out = new OutputStreamWriter(file, StandardCharsets.UTF_8)) {
      return definitions.exportTo(vhost, out);
    } catch (IOException e) {
      throw new UncheckedIOException(e); // memory is always writable
    }
  }

  /** A file that a caller sends, and then its import. */
  private final class Upload implements StreamObserver<ImportDefinitionsRequest> {

    private final ServerCallStreamObserver<ImportDefinitionsResponse> observer;
    private final ByteString.Output file = ByteString.newOutput();
    private final CompletableFuture<Void> received = new CompletableFuture<>();
    private ImportDefinitionsRequest last = ImportDefinitionsRequest.getDefaultInstance();
    private volatile Definitions.Progress progress = new Definitions.Progress(0, 0);

    Upload(StreamObserver<ImportDefinitionsResponse> responses) {
      this.observer = (ServerCallStreamObserver<ImportDefinitionsResponse>) responses;
      observer.setOnCancelHandler(() -> {}); // gRPC then discards later responses
      if (!importing.compareAndSet(false, true)) {
        received.complete(null);
        observer.onError(
            Status.RESOURCE_EXHAUSTED
                .withDescription("this node imports another file; try again, or use another node")
                .asException());
        return;
      }
      observer.onNext(ImportDefinitionsResponse.getDefaultInstance());
      received
          .orTimeout(UPLOAD_SECONDS, TimeUnit.SECONDS)
          .exceptionally(
              failure -> {
                importing.set(false);
                observer.onError(Replies.status(failure, UPLOAD_SECONDS * 1000L).asException());
                return null;
              });
    }

    @Override
    public void onNext(ImportDefinitionsRequest request) {
      if (received.isDone()) {
        return;
      }
      if (file.size() + request.getData().size() > maxBytes) {
        received.completeExceptionally(
            Status.RESOURCE_EXHAUSTED
                .withDescription(CallMemory.whyTooLarge(maxBytes))
                .asRuntimeException());
        return;
      }
      last = request;
      try {
        request.getData().writeTo(file);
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
      Definitions ofCaller = definitions.by(Authorization.user());
      PolicyImpact impact = new PolicyImpact(services, Authorization.user(), last.getPlan());
      CompletableFuture<ImportReport> result =
          CompletableFuture.supplyAsync(
                  () -> DefinitionsText.decode(file.toByteString().toByteArray()), executor)
              .thenCompose(
                  text ->
                      ofCaller.importFrom(
                          new StringReader(CallMemory.requireFewDefinitions(text, memory)),
                          new Definitions.Options(
                              last.hasVhost() ? last.getVhost() : null,
                              last.getPlan(),
                              last.getSkipRefused()),
                          made -> progress = made,
                          impact));
      result.whenComplete(
          (report, failure) -> {
            importing.set(false);
            audit.accept(failure);
          });
      respond(
          result.thenCompose(
              report ->
                  impact
                      .after()
                      .thenApply(found -> toMessage(report).toBuilder().setImpact(found).build())));
    }

    private void respond(CompletableFuture<io.quorate.admin.v1.ImportReport> result) {
      result
          .thenApply(Optional::of)
          .completeOnTimeout(Optional.empty(), IDLE_SECONDS, TimeUnit.SECONDS)
          .whenCompleteAsync(
              (report, failure) -> {
                if (failure != null) {
                  observer.onError(Replies.status(failure, 0).asException());
                } else if (report.isEmpty()) {
                  observer.onNext(
                      ImportDefinitionsResponse.newBuilder()
                          .setProgress(Protos.copy(progress, ImportProgress.getDefaultInstance()))
                          .build());
                  respond(result);
                } else {
                  observer.onNext(
                      ImportDefinitionsResponse.newBuilder().setReport(report.get()).build());
                  observer.onCompleted();
                }
              },
              executor);
    }
  }

  static io.quorate.admin.v1.ImportReport toMessage(ImportReport report) {
    var message =
        Protos.fill(report, io.quorate.admin.v1.ImportReport.newBuilder(), "counts", "impact");
    report
        .counts()
        .forEach(
            (kind, counts) ->
                Protos.fill(counts, message.addCountsBuilder().setKind(kind), "kind"));
    return message.build();
  }
}
