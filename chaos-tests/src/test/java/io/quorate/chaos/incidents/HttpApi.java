package io.quorate.chaos.incidents;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import io.quorate.chaos.cluster.Cluster;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Base64;

/** RabbitMQ's HTTP API at one node. */
record HttpApi(Cluster cluster, int node) {
  private static final HttpClient CLIENT =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .proxy(HttpClient.Builder.NO_PROXY)
          .build();

  JsonElement get(String path) throws IOException, InterruptedException {
    return JsonParser.parseString(send(request(cluster.apiUri(node) + "/api" + path)));
  }

  String scrape() throws IOException, InterruptedException {
    return send(request("http://" + cluster.metricsAddress(node) + "/metrics"));
  }

  void setPolicy(String queue, String key, long value) throws IOException, InterruptedException {
    String body = "{\"pattern\":\"^%s$\",\"definition\":{\"%s\":%d}}".formatted(queue, key, value);
    send(
        request(cluster.apiUri(node) + "/api/policies/%2f/" + queue)
            .header("Content-Type", "application/json")
            .PUT(HttpRequest.BodyPublishers.ofString(body)));
  }

  private static HttpRequest.Builder request(String uri) {
    String login = Base64.getEncoder().encodeToString("guest:guest".getBytes(UTF_8));
    return HttpRequest.newBuilder(URI.create(uri))
        .timeout(Replay.PATIENCE)
        .header("Authorization", "Basic " + login);
  }

  private static String send(HttpRequest.Builder request) throws IOException, InterruptedException {
    HttpResponse<String> response =
        CLIENT.send(request.build(), HttpResponse.BodyHandlers.ofString());
    assertThat(response.statusCode())
        .as(() -> response.uri() + ": " + response.body())
        .isBetween(200, 299);
    return response.body();
  }
}
