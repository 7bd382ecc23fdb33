package io.quorate.admin.cli.cluster;

import io.quorate.admin.cli.client.AdminException;
import io.quorate.admin.cli.command.Subcommand;
import io.quorate.admin.v1.DiagnosisServiceGrpc;
import io.quorate.admin.v1.ListFindingsRequest;
import io.quorate.admin.v1.ListFindingsResponse;
import io.quorate.admin.v1.ListFindingsResponse.Finding;
import io.quorate.raftqueue.system.PlainText;
import java.io.PrintWriter;
import picocli.CommandLine.Command;

/** {@code quorate doctor} */
@Command(
    name = "doctor",
    description = {
      "Check the running cluster against the production checklist, and say how to mend each finding.",
      "",
      "It changes nothing. It fails if a finding has another severity than 'info'."
    })
public final class DoctorCommand extends Subcommand {

  @Override
  public void run() {
    ListFindingsResponse reply =
        root.call(
            DiagnosisServiceGrpc.getListFindingsMethod(), ListFindingsRequest.getDefaultInstance());
    root.print(reply, out -> print(reply, out));
    long serious =
        reply.getFindingsList().stream().filter(one -> !one.getSeverity().equals("info")).count();
    if (serious > 0) {
      throw AdminException.failed(
          serious == 1 ? "1 finding needs a remedy" : serious + " findings need a remedy");
    }
  }

  private static void print(ListFindingsResponse reply, PrintWriter out) {
    if (reply.getFindingsCount() == 0) {
      out.printf("No findings.%n");
    }
    for (Finding finding : reply.getFindingsList()) {
      out.printf("%-9s %s%n", finding.getSeverity() + ":", PlainText.printable(finding.getText()));
      out.printf("%-9s %s%n", "", PlainText.printable(finding.getRemedy()));
    }
    out.printf("%nNo node can see the following, so check it yourself:%n");
    reply.getNotCheckedList().forEach(step -> out.println("  - " + step));
  }
}
