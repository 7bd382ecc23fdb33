package io.quorate.chaos.incidents;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterOptions;
import io.quorate.chaos.cluster.Command;
import io.quorate.chaos.load.Amqp;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An incident with a certificate that a program renews in place. */
class CertificateIncidentsProof {
  private static final int TLS_PORT = 25_000;
  private static final String KEYTOOL =
      Path.of(System.getProperty("java.home"), "bin/keytool")
          + " -keystore ca.p12 -storepass secret -alias ca";

  @TempDir Path directory;

  @Test
  void renewedCertificateIgnored() throws Exception {
    shell(KEYTOOL + " -genkeypair -keyalg EC -dname CN=ca -ext bc:c -startdate -2d");
    shell(KEYTOOL + " -exportcert -rfc -file ca.pem");
    Replay.run(
        ClusterOptions.named("renewed-certificate-ignored")
            .with("amqp.tls-port", "" + TLS_PORT)
            .with("tls.certificate", directory.resolve("server.pem").toString())
            .with("tls.key", directory.resolve("server.key").toString()),
        cluster -> issue(cluster, "-1d+60S"),
        replay -> {
          Cluster cluster = replay.cluster;
          X509Certificate old = read("server.pem");
          ConnectionFactory factory = Amqp.factory(cluster, 1);
          factory.setPort(TLS_PORT);
          factory.useSslProtocol(trustAuthority());
          try (Connection early = factory.newConnection()) {
            assertThat(fetch(cluster.host(1), TLS_PORT)).isEqualTo(old);
            issue(cluster, "-1H");
            Await.pause(
                Duration.between(Instant.now(), old.getNotAfter().toInstant()).plusSeconds(2));
            for (int node : cluster.nodes()) {
              int apiPort = URI.create(cluster.apiUri(node)).getPort();
              int adminPort = URI.create("//" + cluster.admin(node).address()).getPort();
              for (int port : List.of(TLS_PORT, apiPort, adminPort)) {
                assertThat(fetch(cluster.host(node), port)).isEqualTo(read("server.pem"));
              }
            }
            early.createChannel().queueDeclare();
          }
        });
  }

  /** Writes a new key, and a certificate that is valid for a day from its start. */
  private void issue(Cluster cluster, String start) {
    shell("openssl ecparam -name prime256v1 -genkey -noout -out server.key");
    shell(
        "openssl req -new -key server.key -subj /CN=node | "
            + KEYTOOL
            + " -gencert -rfc -validity 1 -outfile server.pem -ext san=ip:%s -startdate %s"
                .formatted(cluster.host(1), start));
  }

  private void shell(String script) {
    Command.of("sh", "-ec", "umask 077; " + script).withDirectory(directory).runSuccessfully();
  }

  private X509Certificate read(String file) throws Exception {
    try (InputStream in = Files.newInputStream(directory.resolve(file))) {
      return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in);
    }
  }

  private SSLContext trustAuthority() throws Exception {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    store.setCertificateEntry("ca", read("ca.pem"));
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(store);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    return context;
  }

  /** A new context resumes no session, so it verifies what the port shows now. */
  private X509Certificate fetch(String host, int port) throws Exception {
    try (SSLSocket socket =
        (SSLSocket) trustAuthority().getSocketFactory().createSocket(host, port)) {
      return (X509Certificate) socket.getSession().getPeerCertificates()[0];
    }
  }
}
