package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.quorate.raftqueue.cluster.backup.repository.Store;
import io.quorate.raftqueue.system.FreePort;
import io.quorate.testing.S3Server;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/** Each client gets its server, region and credentials from the test, and looks for no others. */
@Tag("commands")
@Timeout(300)
class S3StoreTest {

  private static final Duration PATIENT = Duration.ofMinutes(1);
  private static final byte[] DIGITS = "0123456789".getBytes(StandardCharsets.UTF_8);

  private static S3Server server;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    server = new S3Server(directory, FreePort::reserve);
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  private static Store open(
      String endpoint, String secret, Duration timeout, String bucket, String prefix)
      throws IOException {
    return S3Store.open(
        () ->
            S3Client.builder()
                .endpointOverride(URI.create(endpoint))
                .region(Region.of(S3Server.REGION))
                .credentialsProvider(
                    StaticCredentialsProvider.create(
                        AwsBasicCredentials.create(S3Server.KEY, secret))),
        timeout,
        bucket,
        prefix);
  }

  private static Store open(String prefix) throws IOException {
    return open(server.endpoint(), S3Server.SECRET, PATIENT, S3Server.BUCKET, prefix);
  }

  @Test
  void objectsBehaveAsTheFilesOfAStore() throws IOException {
    try (Store store = open("Zürich 1+1/");
        Store neighbour = open("Zürich 1+10/")) {
      neighbour.put("other", DIGITS, 1);
      assertThat(store.list("")).isEmpty();
      store.put("pieces/a", DIGITS, 8);

      assertThat(store.list("")).map(Store.Entry::name).containsExactly("pieces");
      assertThat(store.list("pieces/"))
          .map(entry -> entry.name() + entry.size())
          .containsExactly("a8");
      assertThat(store.read("pieces/a", 2, 3)).isEqualTo(ByteBuffer.wrap(DIGITS, 2, 3));
      assertThat(store.read("pieces/a", 6, 4)).isEqualTo(ByteBuffer.wrap(DIGITS, 6, 2));
      assertThat(store.read("pieces/a", 9, 1).remaining()).isZero();

      store.delete("pieces/a");
      store.delete("pieces/a");
      assertThat(store.list("pieces/")).isEmpty();
      assertThatThrownBy(() -> store.read("pieces/a", 0, 1))
          .isInstanceOf(NoSuchFileException.class);
    }
  }

  /** A reply has at most 1,000 keys, and a manifest that is missed would lose its pieces. */
  @Test
  void aListHasAllItsPages() throws IOException {
    List<String> names = IntStream.range(0, 1_005).mapToObj(Integer::toString).toList();
    try (Store store = open("many/")) {
      for (String name : names) {
        store.put("manifests/" + name, DIGITS, 1);
      }
      assertThat(store.list("manifests/"))
          .map(Store.Entry::name)
          .containsExactlyInAnyOrderElementsOf(names);
    }
  }

  @Test
  void aRefusalHasTheReasonOfTheServer() throws IOException {
    try (Store stranger = open(server.endpoint(), "wrong", PATIENT, S3Server.BUCKET, "");
        Store lost = open(server.endpoint(), S3Server.SECRET, PATIENT, "missing", "")) {
      assertThatThrownBy(() -> stranger.list(""))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("403 SignatureDoesNotMatch");
      assertThatThrownBy(() -> stranger.put("a", DIGITS, 1))
          .hasMessageContaining("403 SignatureDoesNotMatch");
      assertThatThrownBy(() -> stranger.put("a", new byte[8 << 20], 8 << 20))
          .hasMessageStartingWith("the server answers 403");
      assertThatThrownBy(() -> lost.list(""))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("404 NoSuchBucket");
    }
  }

  @Test
  void aBusyServerGetsTheWholeObjectAgain() throws IOException {
    List<String> bodies = new CopyOnWriteArrayList<>();
    HttpServer busy = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    busy.createContext(
        "/",
        call -> {
          bodies.add(new String(call.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
          call.sendResponseHeaders(List.of(503, 500, 200).get(bodies.size() - 1), -1);
          call.close();
        });
    busy.start();
    try (Store store =
        open("http://127.0.0.1:" + busy.getAddress().getPort(), "any", PATIENT, "busy", "")) {
      store.put("a", DIGITS, 4);
    } finally {
      busy.stop(0);
    }
    assertThat(bodies).containsExactly("0123", "0123", "0123");
  }

  @Test
  void aBucketInAnotherRegionNamesIt() throws IOException {
    HttpServer other = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    other.createContext(
        "/",
        call -> {
          call.getResponseHeaders().add("x-amz-bucket-region", "eu-west-1");
          call.sendResponseHeaders(301, -1);
          call.close();
        });
    other.start();
    try (Store store =
        open("http://127.0.0.1:" + other.getAddress().getPort(), "any", PATIENT, "far", "")) {
      assertThatThrownBy(() -> store.list("")).hasMessageContaining("AWS_REGION is eu-west-1");
    } finally {
      other.stop(0);
    }
  }

  /** A run that fails loses all that it has copied, so it waits for a server that restarts. */
  @Test
  void theAttemptsOutlastAShortOutage() throws IOException {
    Duration timeout = Duration.ofSeconds(12);
    List<Long> nanos = new CopyOnWriteArrayList<>();
    HttpServer down = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    down.createContext(
        "/",
        call -> {
          nanos.add(System.nanoTime());
          call.sendResponseHeaders(502, -1);
          call.close();
        });
    down.start();
    try (Store store =
        open("http://127.0.0.1:" + down.getAddress().getPort(), "any", timeout, "down", "")) {
      assertThatThrownBy(() -> store.list("")).hasMessageContaining("502");
    } finally {
      down.stop(0);
    }
    assertThat(Duration.ofNanos(nanos.get(nanos.size() - 1) - nanos.get(0)))
        .isGreaterThan(timeout.dividedBy(4));
  }

  @Test
  void aServerThatHangsFailsTheCall() throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        Store store =
            open(
                "http://127.0.0.1:" + silent.getLocalPort(),
                "any",
                Duration.ofMillis(200),
                "silent",
                "")) {
      assertThatThrownBy(() -> store.list("")).isInstanceOf(IOException.class);
      assertThatThrownBy(() -> store.put("a", new byte[8 << 20], 8 << 20))
          .isInstanceOf(IOException.class);
    }
  }
}
