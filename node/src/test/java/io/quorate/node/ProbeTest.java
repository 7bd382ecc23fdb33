package io.quorate.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The image's stand-ins for curl, wget and nc honour each option, or refuse it. */
class ProbeTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          curl -fsS URL/ready                             |  0 | body of /ready
          curl -fsu a:b URL/login                         |  0 | body of /login
          curl -fs URL/login                              | 22 | curl: the server replied with 401
          curl -s -o /dev/null -w %{http_code} URL/moved  |  0 | 302
          curl -fsL URL/moved                             |  0 | body of /ready
          curl -fsL URL/circle                            | 47 | curl: more than 50 redirects
          curl -si URL/ready                              |  0 | HTTP.* 200 OK.*body of /ready
          curl -sI URL/ready                              |  0 | HTTP.* 200 OK(?!.*body).*
          curl -fs --max-time 60 URL/ready                |  0 | body of /ready
          curl -fs -m 0.3 URL/silent                      | 28 | curl: no whole reply within 0.3 s
          curl -fs4 --connect-timeout 60 URL/ready        |  0 | body of /ready
          curl --max-time soon URL/ready                  |  2 | .*expected a positive number.*
          curl -fs --retry 3 URL/ready                    |  0 | body of /ready
          curl -fs --retry 1 URL/login                    | 22 | (curl: the server replied with 401\\s*){2}
          wget --tries=2 URL/login                        | 22 | (wget: the server replied with 401\\s*){2}
          wget --tries=0 URL/ready                        |  2 | .*does not know --tries 0
          curl -w %{time_total} URL/ready                 |  2 | .*does not know -w .*
          curl --proxy-user a:b URL/ready                 |  2 | .*does not know --proxy-user
          wget -qO- URL/moved                             |  0 | body of /ready
          wget -nv --tries=1 --spider URL/ready           |  0 | ''
          wget -q --user=a --password=b -O - URL/login    |  0 | body of /login
          wget --read-timeout=0.3 URL/silent              | 52 | wget: no reply from .*
          wget -i URL/ready                               |  2 | .*does not know -i
          nc -zw 60 localhost PORT                        |  0 | ''
          nc -zk localhost PORT                           |  2 | .*does not know -k
          """)
  void anOptionIsHonouredOrRefused(String line, int code, String output, @TempDir Path directory)
      throws Exception {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", ProbeTest::reply);
    server.start();
    try {
      List<String> words =
          new ArrayList<>(
              List.of(
                  line.replace("URL", "http://localhost:PORT")
                      .replace("PORT", "" + server.getAddress().getPort())
                      .split(" ", -1)));
      Path program = Path.of("src/main/dist/bin/probe").toAbsolutePath();
      words.set(0, Files.createSymbolicLink(directory.resolve(words.get(0)), program).toString());
      Process probe = new ProcessBuilder(words).redirectErrorStream(true).start();

      assertThat(new String(probe.getInputStream().readAllBytes(), UTF_8).strip())
          .matches("(?s)" + output);
      assertThat(probe.waitFor()).isEqualTo(code);
    } finally {
      server.stop(0);
    }
  }

  private static void reply(HttpExchange exchange) throws IOException {
    String path = exchange.getRequestURI().getPath();
    if (path.equals("/silent")) {
      return;
    }
    boolean hasLogin = "Basic YTpi".equals(exchange.getRequestHeaders().getFirst("Authorization"));
    int status =
        switch (path) {
          case "/moved", "/circle" -> 302;
          case "/login" -> hasLogin ? 200 : 401;
          default -> 200;
        };
    exchange.getResponseHeaders().add("Location", path.equals("/moved") ? "/ready" : "circle");
    byte[] body = ("body of " + path).getBytes(UTF_8);
    exchange.sendResponseHeaders(status, body.length);
    exchange.getResponseBody().write(body);
    exchange.close();
  }
}
