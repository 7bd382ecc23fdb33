package io.quorate.admin.cli.cluster;

import io.quorate.admin.cli.command.Subcommand;
import io.quorate.admin.cli.text.Durations;
import io.quorate.admin.cli.text.Table;
import io.quorate.admin.v1.DiagnosisServiceGrpc;
import io.quorate.admin.v1.ListAuditRequest;
import io.quorate.admin.v1.ListAuditResponse;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code quorate audit} */
@Command(
    name = "audit",
    description = {
      "Show who has changed what, who was refused, and what has purged or deleted messages.",
      "",
      "It reads the audit lines of all nodes, and prints the oldest first."
    },
    footer = {"  quorate audit orders", "  quorate audit PurgeQueue --since 48h"})
public final class AuditCommand extends Subcommand {

  @Parameters(
      arity = "0..1",
      paramLabel = "TEXT",
      defaultValue = "",
      description = "Only the lines with this text, such as a queue, a user or an action.")
  private String text = "";

  @Option(
      names = "--since",
      paramLabel = "AGE",
      converter = Durations.Ages.class,
      description = "Only the lines of this last period, such as 30m or 48h.")
  private @Nullable Duration age;

  @Option(
      names = "--limit",
      paramLabel = "N",
      defaultValue = "100",
      description = "Show the latest N lines (default: ${DEFAULT-VALUE}).")
  private int limit;

  @Override
  public void run() {
    long sinceMs = age == null ? 0 : System.currentTimeMillis() - age.toMillis();
    ListAuditResponse reply =
        root.call(
            DiagnosisServiceGrpc.getListAuditMethod(),
            ListAuditRequest.newBuilder()
                .setText(text)
                .setSinceMs(sinceMs)
                .setLimit(limit)
                .build());
    root.printList(
        reply,
        new Table<>(reply.getLinesList())
            .left("TIME", line -> Durations.moment(line.getTimeMs()))
            .right("NODE", ListAuditResponse.Line::getNode)
            .left(
                "USER",
                line -> line.getUser().isEmpty() && isDone(line) ? "(operator)" : line.getUser())
            .left("FROM", ListAuditResponse.Line::getPeer)
            .left("ACTION", ListAuditResponse.Line::getAction)
            .left("DETAILS", AuditCommand::details),
        false);
    reply.getGapsList().forEach(root::printNote);
  }

  private static boolean isDone(ListAuditResponse.Line line) {
    return line.getOutcome().equals("done");
  }

  private static String details(ListAuditResponse.Line line) {
    return isDone(line) || line.getOutcome().isEmpty()
        ? line.getDetails()
        : "failed (" + line.getOutcome() + ") " + line.getDetails();
  }
}
