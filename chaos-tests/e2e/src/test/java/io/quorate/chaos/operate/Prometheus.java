package io.quorate.chaos.operate;

import com.google.gson.JsonArray;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.yaml.snakeyaml.Yaml;

/** A Prometheus that reads nodes every second. */
final class Prometheus implements AutoCloseable {

  private final HttpClient http = HttpClient.newHttpClient();
  private final Process process;
  private final int port;
  private final Path log;

  private Prometheus(Process process, int port, Path log) {
    this.process = process;
    this.port = port;
    this.log = log;
  }

  /**
   * @param directory for its data and its log
   * @param targets addresses of nodes
   */
  static Prometheus start(Path directory, List<String> targets) throws IOException {
    Path configuration = directory.resolve("prometheus.yaml");
    Map<String, Object> job =
        Map.of(
            "job_name",
            "quorate",
            "scrape_interval",
            "1s",
            "static_configs",
            List.of(Map.of("targets", targets)));
    Files.writeString(configuration, new Yaml().dump(Map.of("scrape_configs", List.of(job))));
    int port = ReservedPort.next();
    Path log = directory.resolve("log");
    Process process =
        new ProcessBuilder(
                "prometheus",
                "--config.file=" + configuration,
                "--storage.tsdb.path=" + directory.resolve("data"),
                "--web.listen-address=127.0.0.1:" + port)
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    return new Prometheus(process, port, log);
  }

  /** Whether a query has a result now, with numbers only. */
  boolean hasData(String query) {
    String uri =
        "http://127.0.0.1:%d/api/v1/query?query=%s"
            .formatted(port, URLEncoder.encode(query, StandardCharsets.UTF_8));
    String reply;
    try {
      reply =
          http.send(
                  HttpRequest.newBuilder(URI.create(uri)).build(),
                  HttpResponse.BodyHandlers.ofString())
              .body();
    } catch (IOException e) {
      if (process.isAlive()) {
        return false; // it does not listen yet
      }
      throw new AssertionError("Prometheus has stopped, see " + log, e);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
    if (!reply.startsWith("{\"status\":\"success\"")) {
      if (reply.contains("Service Unavailable")) {
        return false; // it is starting
      }
      throw new AssertionError(query + ": " + reply);
    }
    JsonArray rows =
        JsonParser.parseString(reply)
            .getAsJsonObject()
            .getAsJsonObject("data")
            .getAsJsonArray("result");
    for (var row : rows) {
      if (row.getAsJsonObject().getAsJsonArray("value").get(1).getAsString().equals("NaN")) {
        return false;
      }
    }
    return !rows.isEmpty();
  }

  @Override
  public void close() throws InterruptedException {
    process.destroy();
    process.waitFor(); // its directory is deleted then
  }
}
