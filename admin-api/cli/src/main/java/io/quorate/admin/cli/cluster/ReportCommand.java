package io.quorate.admin.cli.cluster;

import com.google.gson.Gson;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.quorate.admin.cli.client.AdminClient;
import io.quorate.admin.cli.client.AdminException;
import io.quorate.admin.cli.client.ExitCodes;
import io.quorate.admin.cli.command.PrivateFile;
import io.quorate.admin.cli.command.Subcommand;
import io.quorate.admin.cli.text.Durations;
import io.quorate.admin.cli.text.ProtoJson;
import io.quorate.admin.v1.ClusterServiceGrpc;
import io.quorate.admin.v1.DiagnosisServiceGrpc;
import io.quorate.admin.v1.GetReportRequest;
import io.quorate.admin.v1.GetReportResponse;
import io.quorate.admin.v1.GetStatusRequest;
import io.quorate.admin.v1.ListShardsRequest;
import io.quorate.admin.v1.ShardServiceGrpc;
import io.quorate.raftqueue.system.PlainText;
import io.quorate.raftqueue.system.TextFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code quorate report} */
@Command(
    name = "report",
    description = {
      "Write one archive for a bug report. With --key it also works without a majority.",
      "",
      "It has the status, the definitions, and each node's versions, settings, metrics, recent log and threads. It has names, but no passwords, tokens or messages."
    })
public final class ReportCommand extends Subcommand {

  @Parameters(
      paramLabel = "FILE",
      arity = "0..1",
      description = "Is replaced if it exists (default: quorate-report-TIME.zip).")
  private @Nullable Path file;

  @Override
  public void run() {
    Path target =
        file != null
            ? file
            : Path.of(
                "quorate-report-"
                    + Durations.moment(System.currentTimeMillis()).replaceAll("[-:]", "")
                    + ".zip");
    List<String> gaps = new ArrayList<>();
    try (AdminClient client = root.connect()) {
      PrivateFile.write(collect(client, gaps), target);
    } catch (IOException e) {
      throw AdminException.failed(
          "cannot write the report to %s: %s".formatted(target, TextFile.reason(e)));
    } catch (AdminException e) {
      throw e.exitCode() == ExitCodes.UNREACHABLE
          ? e.withHint("check --endpoint; a node without a majority answers only with --key")
          : e;
    }
    root.print(
        out -> out.println(PlainText.printable("wrote " + target)),
        () -> new Gson().toJsonTree(Map.of("file", target.toString(), "gaps", gaps)));
    gaps.forEach(root::printNote);
  }

  private static ByteString collect(AdminClient client, List<String> gaps) throws IOException {
    GetReportResponse report =
        client.call(
            DiagnosisServiceGrpc.getGetReportMethod(), GetReportRequest.getDefaultInstance());
    report
        .getSilentNodesList()
        .forEach(node -> gaps.add("node " + node + " has not answered, so its files are missing"));
    Map<String, Supplier<Message>> views =
        Map.of(
            "status.json",
                () ->
                    client.call(
                        ClusterServiceGrpc.getGetStatusMethod(),
                        GetStatusRequest.getDefaultInstance()),
            "shards.json",
                () ->
                    client.call(
                        ShardServiceGrpc.getListShardsMethod(),
                        ListShardsRequest.getDefaultInstance()));
    ByteString.Output archive = ByteString.newOutput();
    try (ZipInputStream ofNodes = new ZipInputStream(report.getArchive().newInput());
        ZipOutputStream zip = new ZipOutputStream(archive)) {
      for (ZipEntry entry = ofNodes.getNextEntry(); entry != null; entry = ofNodes.getNextEntry()) {
        zip.putNextEntry(new ZipEntry(entry.getName()));
        ofNodes.transferTo(zip);
      }
      for (Map.Entry<String, Supplier<Message>> view : views.entrySet()) {
        try {
          add(zip, view.getKey(), ProtoJson.print(ProtoJson.toJson(view.getValue().get())));
        } catch (AdminException e) {
          gaps.add(view.getKey() + " is missing: " + e.text());
        }
      }
      if (!gaps.isEmpty()) {
        add(zip, "gaps.txt", String.join("\n", gaps));
      }
    }
    return archive.toByteString();
  }

  private static void add(ZipOutputStream zip, String name, String text) throws IOException {
    zip.putNextEntry(new ZipEntry(name));
    zip.write((text + "\n").getBytes(StandardCharsets.UTF_8));
  }
}
