package io.quorate.admin.grpc;

import com.google.protobuf.ByteString;
import io.grpc.ServerCallHandler;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.quorate.admin.Protos;
import io.quorate.admin.definitions.Definitions;
import io.quorate.admin.definitions.ImportReport;
import io.quorate.admin.service.CallMemory;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.impact.DefinitionsChange;
import io.quorate.admin.service.impact.PolicyImpact;
import io.quorate.admin.v1.ApplyDefinitionsRequest;
import io.quorate.admin.v1.ApplyDefinitionsResponse;
import io.quorate.admin.v1.DefinitionsDiff;
import io.quorate.admin.v1.DefinitionsServiceGrpc;
import io.quorate.admin.v1.ExportDefinitionsRequest;
import io.quorate.admin.v1.ExportDefinitionsResponse;
import io.quorate.admin.v1.ImportDefinitionsRequest;
import io.quorate.admin.v1.ImportDefinitionsResponse;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Exports, imports, compares and applies definitions. */
final class DefinitionsServiceImpl implements Methods.Service {

  private static final int PART_BYTES = 32 * 1024;

  private static final FileUpload.Form<ImportDefinitionsRequest, ImportDefinitionsResponse> IMPORT =
      new FileUpload.Form<>(
          ImportDefinitionsRequest.getDefaultInstance(),
          ImportDefinitionsResponse.getDefaultInstance(),
          ImportDefinitionsRequest::getData,
          made -> ImportDefinitionsResponse.newBuilder().setProgress(made).build());

  private static final FileUpload.Form<ApplyDefinitionsRequest, ApplyDefinitionsResponse> APPLY =
      new FileUpload.Form<>(
          ApplyDefinitionsRequest.getDefaultInstance(),
          ApplyDefinitionsResponse.getDefaultInstance(),
          ApplyDefinitionsRequest::getData,
          made -> ApplyDefinitionsResponse.newBuilder().setProgress(made).build());

  private final Services services;
  private final Definitions definitions;
  private final AtomicBoolean hasFile = new AtomicBoolean();

  DefinitionsServiceImpl(Services services) {
    this.services = services;
    this.definitions = services.definitions();
  }

  @Override
  public Methods bind(Replies replies) {
    return new Methods(DefinitionsServiceGrpc.getServiceDescriptor(), replies)
        .addHandler(
            DefinitionsServiceGrpc.getExportDefinitionsMethod(),
            ServerCalls.asyncServerStreamingCall(this::exportDefinitions))
        .addHandler(
            DefinitionsServiceGrpc.getImportDefinitionsMethod(), upload(IMPORT, this::importFile))
        .addHandler(DefinitionsServiceGrpc.getDiffDefinitionsMethod(), upload(APPLY, this::diff))
        .addHandler(DefinitionsServiceGrpc.getApplyDefinitionsMethod(), upload(APPLY, this::apply));
  }

  private <Q, R> ServerCallHandler<Q, R> upload(
      FileUpload.Form<Q, R> form, FileUpload.Work<Q, R> work) {
    return ServerCalls.asyncBidiStreamingCall(
        responses -> new FileUpload<>(services, hasFile, form, work, responses));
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

  private CompletableFuture<ImportDefinitionsResponse> importFile(
      String file,
      ImportDefinitionsRequest options,
      UserDefinition user,
      Consumer<Definitions.Progress> onProgress) {
    PolicyImpact impact = new PolicyImpact(services, user, options.getPlan());
    return definitions
        .by(user)
        .importFrom(
            new StringReader(CallMemory.requireFewDefinitions(file, services.broker().memory())),
            new Definitions.Options(
                options.hasVhost() ? options.getVhost() : null,
                options.getPlan(),
                options.getSkipRefused()),
            onProgress,
            impact)
        .thenCompose(
            report ->
                impact.after().thenApply(found -> toMessage(report).toBuilder().setImpact(found)))
        .thenApply(report -> ImportDefinitionsResponse.newBuilder().setReport(report).build());
  }

  private CompletableFuture<ApplyDefinitionsResponse> diff(
      String file,
      ApplyDefinitionsRequest options,
      UserDefinition user,
      Consumer<Definitions.Progress> onProgress) {
    return changeOf(options, user).diff(file).thenApply(DefinitionsServiceImpl::toResponse);
  }

  private CompletableFuture<ApplyDefinitionsResponse> apply(
      String file,
      ApplyDefinitionsRequest options,
      UserDefinition user,
      Consumer<Definitions.Progress> onProgress) {
    return changeOf(options, user)
        .apply(file, onProgress)
        .thenApply(DefinitionsServiceImpl::toResponse);
  }

  private DefinitionsChange changeOf(ApplyDefinitionsRequest options, UserDefinition user) {
    return new DefinitionsChange(
        services,
        user,
        options.hasVhost() ? options.getVhost() : null,
        options.hasPrune() ? options.getPrune() : null,
        options.getForce(),
        options.hasRemovalsDigest() ? options.getRemovalsDigest() : null);
  }

  private static ApplyDefinitionsResponse toResponse(DefinitionsDiff diff) {
    return ApplyDefinitionsResponse.newBuilder().setDiff(diff).build();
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
