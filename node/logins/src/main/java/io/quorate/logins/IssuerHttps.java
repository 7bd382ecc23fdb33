package io.quorate.logins;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.raftqueue.settings.SettingValues;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Requests to the server of the issuer of tokens. They are slow. Thread-safe. */
final class IssuerHttps {

  record Response(int status, String body) {}

  static final int TIMEOUT_MS = 5_000;

  private static final int MAX_BYTES = 1 << 20;

  private final ClientSockets sockets;

  /**
   * @throws IOException if a setting cannot be used
   */
  IssuerHttps(SettingValues settings) throws IOException {
    this.sockets = new ClientSockets("oauth", settings.get(TokenSettings.CA), "", "");
  }

  /**
   * @param source begins the message of an error
   */
  static URI findDiscoveryUrl(SettingValues settings, String source) throws IOException {
    return parseUrl(
        settings.get(TokenSettings.ISSUER).replaceFirst("/*$", "/")
            + settings.get(TokenSettings.DISCOVERY_PATH).replaceFirst("^/", ""),
        source);
  }

  static URI parseUrl(String text, String source) throws IOException {
    String problem = "%s: expected an https URL, got '%s'".formatted(source, text);
    try {
      URI url = new URI(text);
      if ("https".equalsIgnoreCase(url.getScheme()) && url.getAuthority() != null) {
        return url;
      }
    } catch (URISyntaxException e) {
      throw new IOException(problem, e);
    }
    throw new IOException(problem);
  }

  String get(URI location) throws IOException {
    HttpsURLConnection connection = open(location);
    try {
      if (connection.getResponseCode() != 200) {
        throw new IOException("expected the HTTP status 200, got " + connection.getResponseCode());
      }
      return read(connection.getInputStream());
    } catch (IOException e) {
      throw new IOException("cannot download " + location + ": " + describe(e), e);
    } finally {
      connection.disconnect();
    }
  }

  /**
   * Follows no redirect, which would lead the secrets in the form to another server.
   *
   * @param authorization the header; null without one
   */
  Response post(URI location, String form, @Nullable String authorization) throws IOException {
    HttpsURLConnection connection = open(location);
    try {
      connection.setInstanceFollowRedirects(false);
      connection.setDoOutput(true);
      connection.setRequestProperty("Content-Type", "application/x-www-form-urlencoded");
      if (authorization != null) {
        connection.setRequestProperty("Authorization", authorization);
      }
      try (OutputStream out = connection.getOutputStream()) {
        out.write(form.getBytes(UTF_8));
      }
      int status = connection.getResponseCode();
      return new Response(
          status, read(status < 400 ? connection.getInputStream() : connection.getErrorStream()));
    } catch (IOException e) {
      throw new IOException("cannot post to " + location + ": " + describe(e), e);
    } finally {
      connection.disconnect();
    }
  }

  private HttpsURLConnection open(URI location) throws IOException {
    HttpsURLConnection connection = (HttpsURLConnection) location.toURL().openConnection();
    connection.setSSLSocketFactory(sockets.current());
    connection.setConnectTimeout(TIMEOUT_MS);
    connection.setReadTimeout(TIMEOUT_MS);
    connection.setRequestProperty("Accept", "application/json, */*");
    return connection;
  }

  private static String read(@Nullable InputStream body) throws IOException {
    try (body) {
      return body == null ? "" : new String(body.readNBytes(MAX_BYTES), UTF_8);
    }
  }

  private static @Nullable String describe(IOException failure) {
    if (failure instanceof UnknownHostException) {
      return "the host name is unknown";
    } else if (failure instanceof SocketTimeoutException) {
      return "no answer within " + TIMEOUT_MS / 1_000 + " s";
    } else if (failure.getCause() instanceof CertificateException) {
      return "the server's certificate has expired, is for another host name, or is from an"
          + " unknown authority (oauth.ca)";
    }
    return failure instanceof SSLException ? "the handshake of TLS failed" : failure.getMessage();
  }
}
