package io.quorate.chaos.limits;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.SocketException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The HTTP API, with a connection for each request. */
final class HttpApiClient implements ApiClient {
  private final Site site;
  private volatile @Nullable Wire current;
  private volatile boolean isClosed;

  HttpApiClient(Site site) {
    this.site = site;
  }

  @Override
  public void logIn() throws IOException {
    call("GET", "whoami", new Bytes());
  }

  @Override
  public void publish(int count, int size) throws IOException {
    for (int i = 0; i < count; i++) {
      Ledger.Message message = site.ledger().newMessage(size, Site.QUEUE);
      call(
          "POST",
          "exchanges/" + site.vhost() + "/amq.topic/publish",
          Bytes.of("{\"properties\":{},\"routing_key\":\"" + Site.QUEUE)
              .add("\",\"payload_encoding\":\"string\",\"payload\":\"")
              .add(message.body())
              .add("\"}"));
      site.ledger().onConfirmed(message);
    }
  }

  @Override
  public void read(int count) throws IOException {
    call(
        "POST",
        "queues/" + site.vhost() + "/" + Site.QUEUE + "/get",
        Bytes.of(
            "{\"ackmode\":\"ack_requeue_true\",\"encoding\":\"auto\",\"count\":" + count + "}"));
  }

  @Override
  public void importDefinitions(Bytes json) throws IOException {
    call("POST", "definitions/" + site.vhost(), json);
  }

  @Override
  public void list() throws IOException {
    for (String list : List.of("connections", "channels", "consumers", "bindings")) {
      call("GET", list, new Bytes());
    }
  }

  void call(String method, String path, Bytes body) throws IOException {
    URI api = URI.create(site.cluster().apiUri(site.node()));
    try (Wire wire = new Wire(api.getHost(), api.getPort())) {
      current = wire;
      if (isClosed) {
        throw new IOException("the client is closed");
      }
      wire.write(
          Bytes.of(method + " /api/" + path + " HTTP/1.1\r\nHost: " + api.getAuthority())
              .add("\r\nAuthorization: " + site.basicLogin() + "\r\nConnection: close\r\n")
              .add("Content-Type: application/json\r\nContent-Length: " + body.size() + "\r\n\r\n")
              .add(body));
      int status = Integer.parseInt(wire.readLine().split(" ")[1]);
      Map<String, String> headers = wire.readHeaders();
      ByteBuffer reply =
          wire.readStart(Integer.parseInt(headers.getOrDefault("content-length", "0")));
      if (headers.containsKey("transfer-encoding")) {
        wire.in().transferTo(OutputStream.nullOutputStream());
      }
      site.ledger().onAnswer();
      if (status >= 300) {
        String answer = method + " " + path + ": " + status + " " + UTF_8.decode(reply);
        throw status == 500 ? new IOException(answer) : new Refusal(answer);
      }
    } catch (EOFException | SocketException e) {
      throw new Refusal(e); // at its limit of connections, the API closes the oldest
    }
  }

  @Override
  public void close() throws IOException {
    isClosed = true;
    Wire wire = current;
    if (wire != null) {
      wire.close();
    }
  }
}
