package io.quorate.admin.cli.definitions;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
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
            (ImportDefinitionsResponse one) -> one.hasReport() ? null : one.getProgress())
        .getReport();
  }

  DefinitionsDiff diff(AdminClient client, ApplyDefinitionsRequest options) {
    return compare(client, DefinitionsServiceGrpc.getDiffDefinitionsMethod(), options);
  }

  DefinitionsDiff apply(AdminClient client, ApplyDefinitionsRequest options) {
    return compare(client, DefinitionsServiceGrpc.getApplyDefinitionsMethod(), options);
  }

  private DefinitionsDiff compare(
      AdminClient client,
      MethodDescriptor<ApplyDefinitionsRequest, ApplyDefinitionsResponse> method,
      ApplyDefinitionsRequest options) {
    return upload(
            client,
            method,
            piece -> ApplyDefinitionsRequest.newBuilder().setData(piece).build(),
            options,
            one -> one.hasDiff() ? null : one.getProgress())
        .getDiff();
  }

  /**
   * Returns the last response.
   *
   * @param progressOf gives null for the last response
   */
  private <Q, R> R upload(
      AdminClient client,
      MethodDescriptor<Q, R> method,
      Function<ByteString, Q> piece,
      Q options,
      Function<R, @Nullable ImportProgress> progressOf) {
    try {
      return client.stream(
          (channel, ms) -> {
            BlockingClientCall<Q, R> call =
                ClientCalls.blockingBidiStreamingCall(channel, method, CallOptions.DEFAULT);
            AdminClient.read(call, ms); // the node serves this call
            Uploads.send(call, content, piece, options);
            return awaitLast(call, progressOf);
          });
    } catch (AdminException e) {
      throw e.exitCode() == ExitCodes.FAILED ? AdminException.failed(path + ": " + e.text()) : e;
    }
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
