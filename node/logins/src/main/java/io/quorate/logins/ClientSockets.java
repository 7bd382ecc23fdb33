package io.quorate.logins;

import io.quorate.raftqueue.tls.ClientTls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The TLS sockets for a backend. Its files are read again when one has changed. Thread-safe. */
final class ClientSockets {

  private static final Logger LOG = LoggerFactory.getLogger(ClientSockets.class);

  private final String group;
  private final String authorities;
  private final String certificate;
  private final String key;
  private List<String> versions;

  /**
   * Null until it is needed if there are no files, since Java's own authorities are slow to read.
   */
  private @Nullable SSLSocketFactory sockets;

  /**
   * Each path can be empty.
   *
   * @param group what the names of the settings begin with
   * @throws IOException if a file cannot be used; the message names its setting
   */
  ClientSockets(String group, String authorities, String certificate, String key)
      throws IOException {
    this.group = group;
    this.authorities = authorities;
    this.certificate = certificate;
    this.key = key.isEmpty() ? certificate : key;
    this.versions = readVersions();
    this.sockets = authorities.isEmpty() && certificate.isEmpty() ? null : read();
  }

  /** Keeps the last good files: a certificate and its key are not replaced in one step. */
  synchronized SSLSocketFactory current() {
    List<String> now = readVersions();
    if (sockets == null) {
      sockets = HttpsURLConnection.getDefaultSSLSocketFactory();
    } else if (!now.equals(versions)) {
      versions = now;
      try {
        sockets = read();
      } catch (IOException e) {
        LOG.warn("keeping the old certificates: {}", e.getMessage());
      }
    }
    return sockets;
  }

  private List<String> readVersions() {
    return Stream.of(authorities, certificate, key)
        .filter(path -> !path.isEmpty())
        .map(ClientSockets::readVersion)
        .toList();
  }

  private static String readVersion(String path) {
    try {
      BasicFileAttributes file = Files.readAttributes(Path.of(path), BasicFileAttributes.class);
      return file.fileKey() + " " + file.size() + " " + file.lastModifiedTime();
    } catch (IOException e) {
      return "unreadable";
    }
  }

  private SSLSocketFactory read() throws IOException {
    String reading = "ca";
    try {
      TrustManager[] trust =
          authorities.isEmpty() ? null : new TrustManager[] {ClientTls.trust(Path.of(authorities))};
      reading = "certificate";
      KeyManager[] own =
          certificate.isEmpty()
              ? null
              : new KeyManager[] {ClientTls.keyManager(Path.of(certificate), Path.of(key))};
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(own, trust, null);
      return context.getSocketFactory();
    } catch (IOException e) {
      throw new IOException("cannot read %s.%s %s".formatted(group, reading, e.getMessage()), e);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java has no TLS", e);
    }
  }
}
