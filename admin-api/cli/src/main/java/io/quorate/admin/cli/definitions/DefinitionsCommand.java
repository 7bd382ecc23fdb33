package io.quorate.admin.cli.definitions;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.stub.BlockingClientCall;
import io.quorate.admin.cli.client.AdminClient;
import io.quorate.admin.cli.client.AdminException;
import io.quorate.admin.cli.client.ExitCodes;
import io.quorate.admin.cli.client.Uploads;
import io.quorate.admin.cli.command.CommandGroup;
import io.quorate.admin.cli.command.Deletion;
import io.quorate.admin.cli.command.ImpactLines;
import io.quorate.admin.cli.command.PrivateFile;
import io.quorate.admin.cli.text.Table;
import io.quorate.admin.v1.DefinitionsServiceGrpc;
import io.quorate.admin.v1.ExportDefinitionsRequest;
import io.quorate.admin.v1.ExportDefinitionsResponse;
import io.quorate.admin.v1.ImportCounts;
import io.quorate.admin.v1.ImportDefinitionsRequest;
import io.quorate.admin.v1.ImportDefinitionsResponse;
import io.quorate.admin.v1.ImportProgress;
import io.quorate.admin.v1.ImportReport;
import io.quorate.raftqueue.system.PlainText;
import io.quorate.raftqueue.system.TextFile;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code quorate definitions …} */
@Command(
    name = "definitions",
    description = {
      "Virtual hosts, users, policies, exchanges, queues and bindings in one file, in the JSON"
          + " format of RabbitMQ."
    })
public final class DefinitionsCommand extends CommandGroup {

  /** The node sends something every 5 s. */
  private static final long STALL_MS = 30_000;

  private static final String VHOST =
      "Only the exchanges, queues, bindings, policies and limits of this virtual host.";

  // ---- export

  @Command(
      name = "export",
      description = {
        "Write the definitions to a file that only you can read, since it has password hashes.",
        "RabbitMQ can import it, except for the passwords of the users that the command names."
      })
  void export(
      @Parameters(
              paramLabel = "FILE",
              arity = "0..1",
              description = "Is replaced if it exists. Default, or -: the standard output.")
          @Nullable Path file,
      @Option(names = "--vhost", paramLabel = "NAME", description = VHOST) @Nullable String vhost) {
    ExportDefinitionsRequest.Builder request = ExportDefinitionsRequest.newBuilder();
    if (vhost != null) {
      request.setVhost(vhost);
    }
    ExportDefinitionsResponse whole;
    try (AdminClient client = root.connect()) {
      whole = client.stream((channel, ms) -> receive(channel, ms, request.build()));
    }
    whole.getWarningsList().forEach(root::printNote);
    ByteString exported = whole.getData();
    if (file == null || PrivateFile.isStandardOutput(file)) {
      PrintWriter out = spec.commandLine().getOut();
      out.println(exported.toStringUtf8());
      out.flush();
      return;
    }
    try {
      PrivateFile.write(exported.concat(ByteString.copyFromUtf8("\n")), file);
    } catch (IOException e) {
      throw AdminException.failed(
          "cannot write the definitions to %s: %s".formatted(file, TextFile.reason(e)));
    }
  }

  private static ExportDefinitionsResponse receive(
      Channel channel, long ms, ExportDefinitionsRequest request) {
    BlockingClientCall<?, ExportDefinitionsResponse> call =
        DefinitionsServiceGrpc.newBlockingV2Stub(channel).exportDefinitions(request);
    ExportDefinitionsResponse.Builder whole = ExportDefinitionsResponse.newBuilder();
    ExportDefinitionsResponse part = AdminClient.read(call, ms);
    while (part != null) {
      whole.setData(whole.getData().concat(part.getData())).addAllWarnings(part.getWarningsList());
      part = AdminClient.read(call, STALL_MS);
    }
    return whole.build();
  }

  // ---- import

  @Command(
      name = "import",
      description = {
        "Create and replace what a file has. It can be an export of RabbitMQ.",
        "",
        "The whole file is checked first. If something in it is refused, nothing changes. Nothing"
            + " is deleted; existing exchanges, queues and bindings stay as they are. If one of them differs"
            + " from the file, the rest is imported and the command exits with 1. If its policies"
            + " remove waiting messages, the command counts them and asks first."
      },
      footer = {
        "  quorate definitions import rabbitmq.json --plan",
        "  quorate definitions import rabbitmq.json --skip-refused"
      })
  void read(
      @Parameters(paramLabel = "FILE", description = "JSON in the format of RabbitMQ.") Path file,
      @Option(
              names = "--vhost",
              paramLabel = "NAME",
              description = {VHOST, "Needed for a file of a single virtual host."})
          @Nullable String vhost,
      @Mixin Deletion change,
      @Option(
              names = "--skip-refused",
              description =
                  "Leave out what is refused, unless the rest would then mean something else. Exit with 0 although parts are not imported.")
          boolean skipRefused) {
    ByteString content;
    try {
      content = ByteString.copyFrom(TextFile.readBytes(file));
    } catch (TextFile.UnreadableException e) {
      throw AdminException.failed("cannot read the definitions: " + e.getMessage());
    }
    ImportDefinitionsRequest.Builder options =
        ImportDefinitionsRequest.newBuilder().setSkipRefused(skipRefused);
    if (vhost != null) {
      options.setVhost(vhost);
    }
    ImportReport report;
    try (AdminClient client = root.connect()) {
      if (root.wouldAsk(change)) {
        ImportReport plan = upload(client, file, content, options.setPlan(true).build());
        if (plan.getRefusedCount() == 0 || skipRefused) {
          ImpactLines.confirm(root, change, plan.getImpact());
        }
      }
      report = upload(client, file, content, options.setPlan(change.plan).build());
      ImpactLines.warnIfRepeated(root, change, client);
    }
    root.print(
        report,
        out -> {
          print(report, out);
          ImpactLines.print(report.getImpact(), !report.getApplied(), out);
        });
    if (!report.getApplied() && report.getRefusedCount() > 0) {
      throw AdminException.failed(
          skipRefused && !change.plan
              ? "the file cannot be imported without the refused parts: change it"
              : "nothing was imported, since a part of the file is refused: change it, or use --skip-refused");
    }
    if (report.getOmittedCount() > 0 && !skipRefused) {
      throw AdminException.failed(
          "the cluster %s not have all that the file says: change what is listed as not imported, or accept that with --skip-refused"
              .formatted(change.plan ? "would" : "does"));
    }
  }

  private ImportReport upload(
      AdminClient client, Path file, ByteString content, ImportDefinitionsRequest options) {
    try {
      return client.stream(
          (channel, ms) -> send(channel, ms, content, options, spec.commandLine().getErr()));
    } catch (AdminException e) {
      throw e.exitCode() == ExitCodes.FAILED ? AdminException.failed(file + ": " + e.text()) : e;
    }
  }

  /**
   * @param err gets the progress, since scripts read the report from the standard output
   */
  static ImportReport send(
      Channel channel,
      long ms,
      ByteString file,
      ImportDefinitionsRequest options,
      PrintWriter err) {
    BlockingClientCall<ImportDefinitionsRequest, ImportDefinitionsResponse> call =
        DefinitionsServiceGrpc.newBlockingV2Stub(channel).importDefinitions();
    ImportDefinitionsResponse response = AdminClient.read(call, ms); // the node serves this call
    Uploads.send(
        call, file, piece -> ImportDefinitionsRequest.newBuilder().setData(piece).build(), options);
    while (response != null && !response.hasReport()) {
      if (response.hasProgress()) {
        err.println(describe(response.getProgress()));
        err.flush();
      }
      response = AdminClient.read(call, STALL_MS);
    }
    if (response == null) {
      throw AdminException.failed("the import ended without a report; try again");
    }
    return response.getReport();
  }

  private static String describe(ImportProgress progress) {
    return progress.getTotal() == 0
        ? "The node checks the file."
        : String.format(
            Locale.ROOT, "%,d of %,d changes are made.", progress.getDone(), progress.getTotal());
  }

  static void print(ImportReport report, PrintWriter out) {
    Table<ImportCounts> table =
        new Table<>(report.getCountsList())
            .left("KIND", ImportCounts::getKind)
            .right("CREATED", ImportCounts::getCreated)
            .right("CHANGED", ImportCounts::getChanged)
            .right("UNCHANGED", ImportCounts::getUnchanged);
    boolean hasDiffering = report.getCountsList().stream().anyMatch(one -> one.getDiffering() > 0);
    (hasDiffering ? table.right("DIFFERING", ImportCounts::getDiffering) : table).print(out);
    List<String> warnings = new ArrayList<>(report.getWarningsList());
    warnings.removeAll(report.getOmittedList());
    print("Changed:", report.getChangedList(), out);
    print("Warnings:", warnings, out);
    print("Not imported:", report.getOmittedList(), out);
    print("Refused:", report.getRefusedList(), out);
    out.println();
    String done = report.getOmittedCount() == 0 ? "Imported." : "The rest is imported.";
    out.println(report.getApplied() ? done : "Nothing has changed: this is only a plan.");
  }

  static void print(String title, List<String> texts, PrintWriter out) {
    if (!texts.isEmpty()) {
      out.println();
      out.println(title);
      texts.forEach(text -> out.println("- " + PlainText.printable(text)));
    }
  }
}
