package io.quorate.admin.service.diagnosis;

import com.google.gson.reflect.TypeToken;
import com.google.protobuf.ByteString;
import io.quorate.admin.service.Gathering;
import io.quorate.admin.service.NodeReports;
import io.quorate.admin.service.Secrets;
import io.quorate.admin.service.Services;
import io.quorate.admin.v1.GetReportResponse;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/** Collects the archive for a bug report. It asks no leader, so it needs no majority. */
public record ClusterReport(Services services) {

  private static final NodeReports.Kind<Map<String, String>> FILES =
      new NodeReports.Kind<>("report", new TypeToken<Map<String, String>>() {});

  /** Lets all nodes collect the files of this one, which are texts by their names. */
  public void offer(Supplier<CompletableFuture<Map<String, String>>> own) {
    services
        .reports()
        .replyTo(
            FILES,
            query ->
                own.get()
                    .thenApplyAsync(
                        files -> {
                          Map<String, String> shown = new TreeMap<>(files);
                          shown.replaceAll((name, text) -> Secrets.hide(text));
                          return shown;
                        },
                        services.executor()));
  }

  public CompletableFuture<GetReportResponse> collect(Gathering gathering) {
    return services
        .reports()
        .all(FILES, gathering)
        .thenApplyAsync(
            nodes ->
                GetReportResponse.newBuilder()
                    .setArchive(pack(nodes))
                    .addAllSilentNodes(services.reports().nodesWithout(nodes))
                    .build(),
            services.executor());
  }

  private ByteString pack(Map<Integer, Map<String, String>> nodes) {
    ByteString.Output archive = ByteString.newOutput();
    try (ZipOutputStream zip = new ZipOutputStream(archive)) {
      zip.putNextEntry(new ZipEntry("definitions.json"));
      services
          .definitions()
          .exportWithoutSecretsTo(new OutputStreamWriter(zip, StandardCharsets.UTF_8));
      for (Map.Entry<Integer, Map<String, String>> node : nodes.entrySet()) {
        for (Map.Entry<String, String> file : node.getValue().entrySet()) {
          zip.putNextEntry(new ZipEntry("node-" + node.getKey() + "/" + file.getKey()));
          zip.write(file.getValue().getBytes(StandardCharsets.UTF_8));
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return archive.toByteString();
  }
}
