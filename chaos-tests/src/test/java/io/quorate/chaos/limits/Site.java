package io.quorate.chaos.limits;

import static io.quorate.chaos.limits.Protocol.AMQP_091;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.chaos.cluster.Cluster;
import java.io.IOException;
import java.util.Base64;
import java.util.Map;

/** Where clients connect, and as whom. */
record Site(Cluster cluster, int node, String vhost, String user, Ledger ledger) {
  /** The queue of all messages, and the key by which {@code amq.topic} routes to it. */
  static final String QUEUE = "kept";

  /** The same for the messages of streams. */
  static final String STREAM = "log";

  static final String PASSWORD = "guest";

  /** Creates a virtual host with {@link #QUEUE} and {@link #STREAM}. */
  static Site create(Cluster cluster, int node, String vhost) throws IOException {
    Site site = new Site(cluster, node, vhost, "guest", new Ledger());
    site.call("PUT", "vhosts/" + vhost, "{}");
    site.permit("guest");
    try (Amqp091Client client = AMQP_091.open(site)) {
      client.declare(QUEUE, Map.of());
      client.bind(QUEUE, QUEUE);
      client.declare(STREAM, Map.of("x-queue-type", "stream"));
      client.bind(STREAM, STREAM);
    }
    return site;
  }

  Site addUser(String name) throws IOException {
    call("PUT", "users/" + name, "{'password':'" + PASSWORD + "','tags':'management'}");
    permit(name);
    return as(name);
  }

  private void permit(String name) throws IOException {
    call("PUT", "permissions/" + vhost + "/" + name, "{'configure':'.*','write':'.*','read':'.*'}");
  }

  Site as(String name) {
    return new Site(cluster, node, vhost, name, ledger);
  }

  Site on(int other) {
    return new Site(cluster, other, vhost, user, ledger);
  }

  /** Calls the HTTP API. Single quotes stand for double ones. */
  void call(String method, String path, String json) throws IOException {
    new HttpApiClient(this).call(method, path, Bytes.of(json.replace('\'', '"')));
  }

  String plainLogin() {
    return "\0" + user + "\0" + PASSWORD;
  }

  String basicLogin() {
    return "Basic " + Base64.getEncoder().encodeToString((user + ":" + PASSWORD).getBytes(UTF_8));
  }

  void delete() throws IOException {
    call("DELETE", "vhosts/" + vhost, "");
  }
}
