package io.quorate.admin.cli.definitions;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.stub.BlockingClientCall;
import io.quorate.admin.cli.client.AdminClient;
import io.quorate.admin.cli.client.AdminException;
import io.quorate.admin.cli.command.CommandGroup;
import io.quorate.admin.cli.command.Deletion;
import io.quorate.admin.cli.command.ImpactLines;
import io.quorate.admin.cli.command.PrivateFile;
import io.quorate.admin.cli.text.Table;
import io.quorate.admin.cli.text.Words;
import io.quorate.admin.v1.ApplyDefinitionsRequest;
import io.quorate.admin.v1.DefinitionsDiff;
import io.quorate.admin.v1.DefinitionsServiceGrpc;
import io.quorate.admin.v1.ExportDefinitionsRequest;
import io.quorate.admin.v1.ExportDefinitionsResponse;
import io.quorate.admin.v1.ImportCounts;
import io.quorate.admin.v1.ImportDefinitionsRequest;
import io.quorate.admin.v1.ImportReport;
import io.quorate.raftqueue.system.PlainText;
import io.quorate.raftqueue.system.TextFile;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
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

  private static final String VHOST =
      "Only the exchanges, queues, bindings, policies and limits of this virtual host.";

  private static final String FILE = "JSON in the format of RabbitMQ.";
  private static final String OF_ONE_VHOST = "Needed for a file of a single virtual host.";

  // ---- export

  @Command(
      name = "export",
      description = {
        "Write the definitions to a file that only you can read, since it has password hashes.",
        "It is sorted, so the same definitions always give the same text.",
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
      part = AdminClient.read(call, DefinitionsFile.STALL_MS);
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
      @Parameters(paramLabel = "FILE", description = FILE) Path path,
      @Option(
              names = "--vhost",
              paramLabel = "NAME",
              description = {VHOST, OF_ONE_VHOST})
          @Nullable String vhost,
      @Mixin Deletion change,
      @Option(
              names = "--skip-refused",
              description =
                  "Leave out what is refused, unless the rest would then mean something else. Exit with 0 although parts are not imported.")
          boolean skipRefused) {
    DefinitionsFile file = DefinitionsFile.read(path, spec.commandLine().getErr());
    ImportDefinitionsRequest.Builder options =
        ImportDefinitionsRequest.newBuilder().setSkipRefused(skipRefused);
    if (vhost != null) {
      options.setVhost(vhost);
    }
    ImportReport report;
    try (AdminClient client = root.connect()) {
      if (root.wouldAsk(change)) {
        ImportReport plan = file.importInto(client, options.setPlan(true).build());
        if (plan.getRefusedCount() == 0 || skipRefused) {
          ImpactLines.confirm(root, change, plan.getImpact());
        }
      }
      report = file.importInto(client, options.setPlan(change.plan).build());
      ImpactLines.warnIfRepeated(root, change, client);
    }
    root.print(
        report,
        out -> {
          if (change.plan && report.getDifferencesCount() > 0) {
            DiffText.print(report.getDifferencesList(), report.getOmittedDifferences(), out);
            out.println();
          }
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

  // ---- diff and apply

  /** The file of a diff or an apply, and how close the cluster has to come to it. */
  static final class Target {

    @Parameters(paramLabel = "FILE", description = FILE)
    @SuppressWarnings("NullAway.Init")
    private Path path;

    @Option(
        names = "--vhost",
        paramLabel = "NAME",
        description = {VHOST, OF_ONE_VHOST})
    private @Nullable String vhost;

    @Option(
        names = "--prune",
        paramLabel = "PATTERN",
        arity = "0..1",
        fallbackValue = ".*",
        description =
            "Remove the queues, exchanges, bindings and policies that the file lacks, in its virtual"
                + " hosts. With a regular expression, only those in whose names it is found.")
    private @Nullable String prune;

    @Option(names = "--force", description = "Also prune queues that have messages or consumers.")
    private boolean isForced;

    ApplyDefinitionsRequest toRequest() {
      ApplyDefinitionsRequest.Builder request =
          ApplyDefinitionsRequest.newBuilder().setForce(isForced);
      Optional.ofNullable(vhost).ifPresent(request::setVhost);
      Optional.ofNullable(prune).ifPresent(request::setPrune);
      return request.build();
    }
  }

  @Command(
      name = "diff",
      description = {
        "Show what 'apply' would add, change, remove or refuse, with the old and new values and the"
            + " waiting messages that would go.",
        "",
        "It changes nothing, and prints no secret. It exits with 1 if something is refused."
      },
      footer = {
        "  quorate definitions diff shop.json",
        "  quorate definitions diff shop.json --prune --check"
      })
  void diff(
      @Mixin Target target,
      @Option(names = "--check", description = "Also exit with 1 if there is a difference.")
          boolean isCheck) {
    DefinitionsFile file = DefinitionsFile.read(target.path, spec.commandLine().getErr());
    DefinitionsDiff diff;
    try (AdminClient client = root.connect()) {
      diff = file.diff(client, target.toRequest());
    }
    show(diff);
    if (isCheck && DiffText.hasSteps(diff)) {
      throw AdminException.failed("the cluster differs from " + target.path);
    }
  }

  @Command(
      name = "apply",
      description = {
        "Make the cluster equal to a file. Unlike 'import', it changes the arguments of queues.",
        "",
        "The whole file is checked first. If something in it is refused, nothing changes. It adds"
            + " before it removes, asks before it removes, and prints the commands that undo the"
            + " removals. After an interruption, repeat it."
      },
      footer = {
        "  quorate definitions apply shop.json",
        "  quorate definitions apply shop.json --prune '^shop\\.'"
      })
  void apply(@Mixin Target target, @Mixin Deletion change) {
    DefinitionsFile file = DefinitionsFile.read(target.path, spec.commandLine().getErr());
    try (AdminClient client = root.connect()) {
      ApplyDefinitionsRequest request = target.toRequest();
      // Only a diff beforehand has the values that undo a prune which fails halfway.
      DefinitionsDiff plan =
          change.plan || root.wouldAsk(change) || request.hasPrune()
              ? file.diff(client, request)
              : DefinitionsDiff.getDefaultInstance();
      if (change.plan || plan.getRefusedCount() > 0) {
        show(plan);
        return;
      }
      if (root.wouldAsk(change)) {
        confirm(change, plan);
        request = request.toBuilder().setRemovalsDigest(plan.getRemovalsDigest()).build();
      }
      DefinitionsDiff made;
      try {
        made = file.apply(client, request);
      } catch (AdminException e) {
        printUndoOfInterrupted(plan);
        throw e;
      }
      ImpactLines.warnIfRepeated(root, change, client);
      if (client.wasRepeated()) {
        printUndoOfInterrupted(plan);
      }
      show(made);
    }
  }

  /** No reply names what an interrupted attempt has removed, so the plan has to stand in for it. */
  private void printUndoOfInterrupted(DefinitionsDiff plan) {
    if (plan.getRemoved() > 0) {
      root.printNote("an attempt has failed, and may have made some of the planned removals");
      PrintWriter err = spec.commandLine().getErr();
      RemovalUndo.print(plan, err);
      err.flush();
    }
  }

  private void confirm(Deletion change, DefinitionsDiff plan) {
    if (plan.getRemoved() == 0) {
      ImpactLines.confirm(root, change, plan.getImpact());
      return;
    }
    PrintWriter out = root.isJson() ? spec.commandLine().getErr() : spec.commandLine().getOut();
    DiffText.print(plan, out);
    out.flush();
    String effect = "remove " + Words.count(plan.getRemoved(), "definition");
    long messages = plan.getRemovedMessages();
    ImpactLines.confirm(
        root,
        change,
        messages == 0 ? effect : effect + " with " + Words.count(messages, "message"),
        plan.getImpact());
  }

  /** Ends the command if something is refused. */
  private void show(DefinitionsDiff diff) {
    root.print(
        diff,
        out -> {
          DiffText.print(diff, out);
          print("Warnings:", diff.getWarningsList(), out);
          print("Refused:", diff.getRefusedList(), out);
          if (diff.getDifferencesCount() + diff.getWarningsCount() + diff.getRefusedCount() > 0) {
            out.println();
          }
          out.println(DiffText.summary(diff));
          if (diff.getApplied()) {
            RemovalUndo.print(diff, out);
          }
          ImpactLines.print(diff.getImpact(), !diff.getApplied(), out);
        });
    if (diff.getRefusedCount() > 0) {
      throw AdminException.failed("the file cannot be applied, since a part of it is refused");
    }
  }

  // ---- the report of an import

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
