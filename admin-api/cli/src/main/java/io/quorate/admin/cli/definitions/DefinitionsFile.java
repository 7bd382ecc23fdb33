package io.quorate.admin.cli.definitions;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;
import io.quorate.admin.cli.client.AdminClient;
import io.quorate.admin.cli.client.AdminException;
import io.quorate.admin.cli.client.ExitCodes;
import io.quorate.admin.cli.client.Uploads;
import io.quorate.admin.v1.ApplyDefinitionsRequest;
import io.quorate.admin.v1.ApplyDefinitionsResponse;
import io.quorate.admin.v1.DefinitionsDiff;
import io.quorate.admin.v1.DefinitionsServiceGrpc;
import io.quorate.admin.v1.ImportDefinitionsRequest;
import io.quorate.admin.v1.ImportDefinitionsResponse;
import io.quorate.admin.v1.ImportProgress;
import io.quorate.admin.v1.ImportReport;
import io.quorate.raftqueue.system.TextFile;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A file with definitions, which a command sends to a node.
 *
 * @param err gets the progress, since scripts read the report from the standard output
 */
record DefinitionsFile(Path path, ByteString content, PrintWriter err) {

  /** The node sends something every 5 s. */
  static final long STALL_MS = 30_000;

  static DefinitionsFile read(Path path, PrintWriter err) {
    try {
      return new DefinitionsFile(path, ByteString.copyFrom(TextFile.readBytes(path)), err);
    } catch (TextFile.UnreadableException e) {
      throw AdminException.failed("cannot read the definitions: " + e.getMessage());
    }
  }

  ImportReport importInto(AdminClient client, ImportDefinitionsRequest options) {
    return upload(
            client,
            DefinitionsServiceGrpc.getImportDefinitionsMethod(),
            piece -> ImportDefinitionsRequest.newBuilder().setData(piece).build(),
            options,
            options.getPlan() ? null : "import",
            (ImportDefinitionsResponse one) -> one.hasReport() ? null : one.getProgress())
        .getReport();
  }

  DefinitionsDiff diff(AdminClient client, ApplyDefinitionsRequest options) {
    return compare(client, DefinitionsServiceGrpc.getDiffDefinitionsMethod(), options, null);
  }

  DefinitionsDiff apply(AdminClient client, ApplyDefinitionsRequest options) {
    return compare(client, DefinitionsServiceGrpc.getApplyDefinitionsMethod(), options, "apply");
  }

  private DefinitionsDiff compare(
      AdminClient client,
      MethodDescriptor<ApplyDefinitionsRequest, ApplyDefinitionsResponse> method,
      ApplyDefinitionsRequest options,
      @Nullable String change) {
    return upload(
            client,
            method,
            piece -> ApplyDefinitionsRequest.newBuilder().setData(piece).build(),
            options,
            change,
            one -> one.hasDiff() ? null : one.getProgress())
        .getDiff();
  }

  /**
   * Returns the last response.
   *
   * @param change what the call is named if it changes the cluster; else null
   * @param progressOf gives null for the last response
   */
  private <Q, R> R upload(
      AdminClient client,
      MethodDescriptor<Q, R> method,
      Function<ByteString, Q> piece,
      Q options,
      @Nullable String change,
      Function<R, @Nullable ImportProgress> progressOf) {
    AtomicBoolean isCut = new AtomicBoolean();
    try {
      return client.stream(
          (channel, ms) -> {
            BlockingClientCall<Q, R> call =
                ClientCalls.blockingBidiStreamingCall(channel, method, CallOptions.DEFAULT);
            AdminClient.read(call, ms); // the node serves this call
            Uploads.send(call, content, piece, options);
            try {
              return awaitLast(call, progressOf);
            } catch (StatusRuntimeException e) {
              isCut.compareAndSet(false, !AdminClient.isFromNode(e));
              throw e;
            }
          });
    } catch (AdminException e) {
      AdminException named =
          e.exitCode() == ExitCodes.FAILED ? AdminException.failed(path + ": " + e.text()) : e;
      throw change != null && isCut.get() ? incomplete(change, named) : named;
    }
  }

  /** The node had the file, so advice on addresses and certificates would mislead. */
  private static AdminException incomplete(String change, AdminException last) {
    String text =
        "a node stopped answering after it had got the file, so the %s may be incomplete; repeat the command"
            .formatted(change);
    return last.exitCode() == ExitCodes.UNREACHABLE
        ? AdminException.unreachable(text)
        : last.withHint(text);
  }

  private <R> R awaitLast(
      BlockingClientCall<?, R> call, Function<R, @Nullable ImportProgress> progressOf) {
    while (true) {
      R response = AdminClient.read(call, STALL_MS);
      if (response == null) {
        throw AdminException.failed("the call ended without a report; try again");
      }
      ImportProgress progress = progressOf.apply(response);
      if (progress == null) {
        return response;
      }
      err.println(describe(progress));
      err.flush();
    }
  }

  private static String describe(ImportProgress progress) {
    return progress.getTotal() == 0
        ? "The node checks the file."
        : String.format(
            Locale.ROOT, "%,d of %,d changes are made.", progress.getDone(), progress.getTotal());
  }
}
