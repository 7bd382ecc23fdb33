package io.quorate.logins;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.raftqueue.api.login.Login;
import io.quorate.raftqueue.api.login.LoginRequest;
import io.quorate.raftqueue.api.rights.Authority;
import io.quorate.raftqueue.settings.Setting;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.raftqueue.thread.Progress;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.net.UnknownHostException;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks an HTTP service about passwords and rights, with the requests of RabbitMQ's plugin.
 * Thread-safe.
 */
final class HttpBackend {

  private static final Logger LOG = LoggerFactory.getLogger(HttpBackend.class);
  private static final int MAX_ANSWER_BYTES = 8 * 1024;
  private static final String ALLOW = "allow";

  /** The user without a name is the operator of a node. */
  private static final Pattern NAME = Pattern.compile("\\P{Cc}+");

  private final SettingValues settings;
  private final ClientSockets sockets;
  private final Inquiries<String> logins;
  private final Inquiries<String> rights;

  /**
   * Connects to nothing yet: a node must start while the service is down.
   *
   * @throws IOException if a setting cannot be used; the message names it
   */
  HttpBackend(SettingValues settings, boolean givesRights) throws IOException {
    this.settings = settings;
    this.sockets =
        new ClientSockets(
            "auth-http",
            settings.get(BackendSettings.CA),
            settings.get(BackendSettings.CERTIFICATE),
            settings.get(BackendSettings.KEY));
    this.logins = inquiries(settings, "the login");
    this.rights = inquiries(settings, "the right");
    locate(BackendSettings.USER_URL, "");
    if (givesRights) {
      locate(BackendSettings.VHOST_URL, "");
      locate(BackendSettings.RESOURCE_URL, "");
      locate(BackendSettings.TOPIC_URL, "");
    }
  }

  private static Inquiries<String> inquiries(SettingValues settings, String subject) {
    return new Inquiries<>(
        LOG,
        "the HTTP backend could not check " + subject,
        settings.get(BackendSettings.TIMEOUT),
        settings.get(BackendSettings.REMEMBER),
        answer -> answer.startsWith(ALLOW));
  }

  /**
   * Fails with UNAVAILABLE if the service does not answer in time.
   *
   * @param givenTags those of another backend that has checked the password; null to take those of
   *     the service
   */
  CompletableFuture<Login> login(LoginRequest request, @Nullable Set<String> givenTags) {
    if (!NAME.matcher(request.user()).matches()) {
      return completedFuture(Login.REFUSED);
    }
    Map<String, String> fields = commonFields(request);
    fields.put("password", request.password());
    return ask(logins, request.network(), BackendSettings.USER_URL, fields)
        .thenApply(
            answer -> {
              if (!answer.startsWith(ALLOW)) {
                return Login.REFUSED;
              }
              List<String> tags =
                  givenTags != null
                      ? givenTags.stream().sorted().toList()
                      : Stream.of(answer.split(" +", -1)).skip(1).toList();
              return Login.of(
                  request.user(), Set.copyOf(tags), new Rights(request, String.join(" ", tags)));
            });
  }

  private static Map<String, String> commonFields(LoginRequest request) {
    Map<String, String> fields = new LinkedHashMap<>();
    fields.put("username", request.user());
    LoginRequest.Mqtt mqtt = request.mqtt();
    if (mqtt != null) {
      fields.put("vhost", mqtt.vhost());
      fields.put("client_id", mqtt.clientId());
    }
    return fields;
  }

  private final class Rights implements Authority {
    private final String user;
    private final String ip;
    private final Map<String, String> common;

    Rights(LoginRequest request, String tags) {
      this.user = request.user();
      this.ip = request.ip();
      this.common = commonFields(request);
      common.put("tags", tags);
    }

    @Override
    public CompletableFuture<Boolean> mayEnter(String vhost) {
      Map<String, String> fields = new LinkedHashMap<>(common);
      fields.put("vhost", vhost);
      fields.put("ip", ip);
      return ask(rights, user, BackendSettings.VHOST_URL, fields).thenApply(ALLOW::equals);
    }

    @Override
    public CompletableFuture<Boolean> permits(Question question) {
      Map<String, String> fields = new LinkedHashMap<>(common);
      fields.put("vhost", question.vhost());
      fields.put("resource", question.resource());
      fields.put("name", question.name());
      fields.put("permission", question.permission());
      String key = question.routingKey();
      if (key != null) {
        fields.put("routing_key", key);
        fields.put("variable_map.username", user);
        fields.put("variable_map.vhost", question.vhost());
        String clientId = fields.remove("client_id");
        if (clientId != null) {
          fields.put("variable_map.client_id", clientId);
        }
      }
      return ask(
              rights,
              user,
              key == null ? BackendSettings.RESOURCE_URL : BackendSettings.TOPIC_URL,
              fields)
          .thenApply(ALLOW::equals);
    }
  }

  private CompletableFuture<String> ask(
      Inquiries<String> inquiries, String asker, Setting<String> url, Map<String, String> fields) {
    if (!fields.values().stream().allMatch(UTF_8.newEncoder()::canEncode)) {
      return completedFuture("deny"); // the service would be asked about another name
    }
    String form =
        fields.entrySet().stream()
            .map(field -> field.getKey() + "=" + URLEncoder.encode(field.getValue(), UTF_8))
            .collect(Collectors.joining("&"));
    return inquiries.ask(
        asker, List.of(url.name(), form), deadlineNs -> send(url, form, deadlineNs));
  }

  private URI locate(Setting<String> setting, String query) throws IOException {
    String base = settings.get(setting);
    String problem = "the backend http needs " + setting.name() + ": expected an http or https URL";
    try {
      URI location =
          new URI(query.isEmpty() ? base : base + (base.contains("?") ? "&" : "?") + query);
      if (location.getAuthority() != null) {
        return location;
      }
    } catch (URISyntaxException e) {
      throw new IOException(problem, e);
    }
    throw new IOException(problem);
  }

  /**
   * Returns the answer in lower case. No error has the URL or the answer, which may have a
   * password.
   */
  private String send(Setting<String> url, String form, long deadlineNs) throws IOException {
    boolean isPost = settings.get(BackendSettings.METHOD).equals("post");
    HttpURLConnection connection = open(locate(url, isPost ? "" : form).toURL(), deadlineNs);
    int status;
    String answer;
    try {
      if (isPost) {
        connection.setDoOutput(true);
        connection.setRequestProperty("Content-Type", "application/x-www-form-urlencoded");
        try (OutputStream out = connection.getOutputStream()) {
          out.write(form.getBytes(UTF_8));
        }
      }
      status = connection.getResponseCode();
      answer = status == 200 || status == 201 ? read(connection, deadlineNs) : "";
    } catch (IOException e) {
      connection.disconnect();
      throw new IOException(url.name() + ": " + describe(e), e);
    }
    boolean hasTags = url.equals(BackendSettings.USER_URL);
    if (!answer.matches(hasTags ? "(?s)(allow|deny)(\\s.*)?" : "(?s)allow|deny(\\s.*)?")) {
      connection.disconnect();
      throw new IOException(
          "%s: expected the HTTP status 200 with allow or deny and no line break, got another answer with the status %d"
              .formatted(url.name(), status));
    }
    return answer;
  }

  /** Neither a proxy nor a redirect may lead a password to another server. */
  private HttpURLConnection open(URL location, long deadlineNs) throws IOException {
    HttpURLConnection connection = (HttpURLConnection) location.openConnection(Proxy.NO_PROXY);
    connection.setInstanceFollowRedirects(false);
    if (connection instanceof HttpsURLConnection encrypted) {
      encrypted.setSSLSocketFactory(sockets.current());
    }
    if (location.getUserInfo() != null) {
      String login = URLDecoder.decode(location.getUserInfo().replace("+", "%2B"), UTF_8);
      connection.setRequestProperty(
          "Authorization", "Basic " + Base64.getEncoder().encodeToString(login.getBytes(UTF_8)));
    }
    int leftMs = (int) Math.max(1, TimeUnit.NANOSECONDS.toMillis(deadlineNs - System.nanoTime()));
    connection.setConnectTimeout(leftMs);
    connection.setReadTimeout(leftMs);
    connection.setRequestProperty("Accept", "*/*");
    return connection;
  }

  /**
   * Empty if the answer is too long or too slow. As in RabbitMQ, only spaces around it are dropped.
   */
  private static String read(HttpURLConnection connection, long deadlineNs) throws IOException {
    try (InputStream in = connection.getInputStream()) {
      ByteArrayOutputStream body = new ByteArrayOutputStream();
      for (int octet = in.read(); octet >= 0; octet = in.read()) {
        if (body.size() == MAX_ANSWER_BYTES || System.nanoTime() - deadlineNs > 0) {
          return "";
        }
        body.write(octet);
      }
      return body.toString(UTF_8).replaceAll("\\A +| +\\z", "").toLowerCase(Locale.ROOT);
    }
  }

  private static String describe(IOException failure) {
    if (failure instanceof UnknownHostException) {
      return "the host name is unknown";
    } else if (failure instanceof SocketTimeoutException) {
      return "no answer within auth-http.timeout";
    }
    return failure instanceof SSLException
        ? "the handshake of TLS failed; see auth-http.ca and auth-http.certificate"
        : "the connection failed";
  }

  Map<String, Progress> questions() {
    return Map.of(
        "logins through the HTTP backend",
        logins.progress(),
        "questions to the HTTP backend about rights",
        rights.progress());
  }
}
