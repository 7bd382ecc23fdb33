package io.quorate.raftqueue.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Keys and certificates as people save them. */
@Tag("raft")
class KeyFileTest {

  @TempDir static Path directory;

  @BeforeAll
  static void makeFiles() throws Exception {
    OpenSsl.run(
        directory,
        """
        for name in root middle ec; do openssl ecparam -name prime256v1 -genkey -out $name.key; done
        openssl genrsa -traditional -out rsa.key 2048
        openssl genpkey -algorithm RSA-PSS -out pss.key
        openssl genpkey -algorithm ed25519 -out ed25519.key
        openssl genpkey -algorithm ed448 -out ed448.key
        openssl ecparam -name secp384r1 -genkey -noout -out p384.key
        openssl ecparam -name secp256k1 -genkey -noout -out k1.key
        openssl req -x509 -key root.key -subj /CN=root -out root.crt
        openssl req -x509 -key middle.key -subj /CN=middle -CA root.crt -CAkey root.key -out middle.crt
        for name in rsa pss ec p384 ed25519 ed448; do
          openssl req -x509 -key $name.key -subj /CN=$name -CA middle.crt -CAkey middle.key -out $name.crt
        done
        openssl pkey -in rsa.key -out rsa.p8
        sed 's/RSA PRIVATE/PRIVATE/' rsa.key > rsa.relabelled
        openssl rsa -in rsa.key -traditional -outform der -out rsa.der
        openssl ec -in ec.key -outform der -out ec.der
        openssl pkey -in ed25519.key -outform der -out ed25519.der
        openssl x509 -in ec.crt -outform der -out ec.cer
        openssl crl2pkcs7 -nocrl -certfile middle.crt -certfile ec.crt -out ec.p7b
        out="-passout pass:secret -out"
        openssl pkey -in ec.key -aes256 $out ec.aes
        openssl pkey -in ec.key -des3 $out ec.des3
        openssl pkcs8 -topk8 -in ec.key -v2 aes128 -v2prf hmacWithSHA1 -outform der $out ec.aesder
        openssl pkcs8 -topk8 -in ec.key -v1 PBE-SHA1-3DES $out ec.pbes1
        openssl pkcs8 -topk8 -in ec.key -scrypt $out ec.scrypt
        openssl rsa -in rsa.key -traditional -aes256 $out rsa.aes
        openssl ec -in ec.key -des3 $out ec.traditional
        openssl pkcs12 -export -in ec.crt -inkey ec.key -certfile middle.crt $out ec.p12
        openssl pkcs12 -export -in ec.crt -inkey ec.key -passout pass: -out open.p12
        openssl pkcs12 -in ec.p12 -passin pass:secret -nodes -out ec.bag
        openssl pkey -in ec.key -pubout -out ec.pub
        openssl req -new -key ec.key -subj /CN=ec -out ec.csr
        cat root.crt ec.crt middle.crt ec.crt > shuffled.crt
        cat root.crt rsa.crt middle.crt > bundle.crt
        base64 ec.key > ec.base64
        head -n 5 rsa.key > rsa.cut
        sed 4d rsa.key > rsa.gap
        sed '4s/^./*/' rsa.key > rsa.star
        sed 4d ec.crt > gap.crt
        head -c 300 ec.p12 > cut.p12
        sed 's/PRIVATE/OPENSSH PRIVATE/' ed25519.key > ssh.key
        : > empty
        echo hello > text
        mkdir folder
        """);
  }

  private static Path file(String name) {
    return directory.resolve(name);
  }

  private static KeyEntryManager.Entry read(String certificate, String key, String password)
      throws IOException {
    return Identity.read(
        file(certificate), file(key), new KeyFile.Password(password, "tls.key-password"), null);
  }

  private static List<String> names(KeyEntryManager.Entry entry) {
    return Arrays.stream(entry.chain())
        .map(one -> one.getSubjectX500Principal().getName())
        .toList();
  }

  @ParameterizedTest
  @CsvSource({
    "rsa.crt, rsa.key, ''", "rsa.crt, rsa.p8, ''", "rsa.crt, rsa.relabelled, ''",
    "rsa.crt, rsa.der, ''", "ec.cer, ec.der, ''", "ed25519.crt, ed25519.der, ''",
    "ec.p7b, ec.key, ''", "ec.bag, ec.bag, ''", "open.p12, open.p12, ''",
    "ec.crt, ec.key, unneeded", "ec.crt, ec.aes, secret", "ec.crt, ec.des3, secret",
    "ec.crt, ec.aesder, secret", "ec.crt, ec.pbes1, secret", "rsa.crt, rsa.aes, secret",
    "ec.crt, ec.traditional, secret", "ec.p12, ec.p12, secret"
  })
  void everyFormatGivesTheKeyOfTheCertificate(String certificate, String key, String password)
      throws Exception {
    assertThat(names(read(certificate, key, password)).get(0))
        .isEqualTo("CN=" + key.replace("open", "ec").replaceFirst("\\..*", ""));
  }

  @Test
  void theWayOfSavingTheTextDoesNotMatter() throws Exception {
    String text = Files.readString(file("ec.crt")) + Files.readString(file("ec.traditional"));
    String windows = "\ufeff" + text.replace("\n", "\r\n");
    for (byte[] saved :
        List.of(
            windows.getBytes(UTF_8),
            ("für München\n" + text).getBytes(ISO_8859_1),
            ("\ufeff" + Files.readString(file("rsa.crt")).replaceAll("(?m)^", "# ") + text)
                .getBytes(UTF_8),
            text.indent(4).getBytes(UTF_8),
            text.replace("-\n-", "--").strip().getBytes(UTF_8),
            text.replace("\n", "\r").getBytes(UTF_8),
            text.replace("\n", " ").getBytes(UTF_8),
            text.replace("\n", "\\n").getBytes(UTF_8))) {
      Files.write(file("saved"), saved);
      assertThat(names(read("saved", "saved", "secret"))).containsExactly("CN=ec");
    }
  }

  @Test
  void aFileInUtf16IsRefusedWithItsCause() throws Exception {
    String text = Files.readString(file("ec.crt"));
    for (byte[] saved : List.of(text.getBytes(UTF_16), text.getBytes(UTF_16LE))) {
      Path wide = Files.write(file("wide"), saved);
      assertThatThrownBy(() -> KeyFile.read(wide))
          .hasMessageStartingWith(wide + ": expected a PEM file in UTF-8");
    }
  }

  @Test
  void chainsArePutInOrderAndCompleted() throws Exception {
    assertThat(names(read("shuffled.crt", "ec.key", "")))
        .containsExactly("CN=ec", "CN=middle", "CN=root");
    assertThat(
            names(
                Identity.read(
                    file("ec.crt"), file("ec.key"), KeyFile.Password.NONE, file("bundle.crt"))))
        .containsExactly("CN=ec", "CN=middle");
  }

  @Test
  void theDepthLimitsTheIssuersBelowTheAuthority() throws Exception {
    X509Certificate[] chain = read("ec.p7b", "ec.key", "").chain();
    ServerTls.trust(file("root.crt"), 1).checkClientTrusted(chain, "EC");
    assertThatThrownBy(() -> ServerTls.trust(file("root.crt"), 0).checkClientTrusted(chain, "EC"))
        .isInstanceOf(CertificateException.class);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ec.crt  | rsa.key        | ''    | rsa.key: the private key does not belong to the certificate of 'CN=ec' in
          ec.crt  | p384.key       | ''    | p384.key: the private key does not belong
          ec.key  | ec.crt         | ''    | ec.key, line 1: expected a certificate, got a block of the kind EC PARAMETERS
          ec.csr  | ec.key         | ''    | ec.csr, line 1: expected a certificate, got a block of the kind CERTIFICATE REQUEST
          ec.crt  | ec.pub         | ''    | ec.pub, line 1: expected a private key, got a block of the kind PUBLIC KEY
          ec.crt  | ec.cer         | ''    | ec.cer: expected a private key, got a block of the kind CERTIFICATE
          ec.crt  | ec.aes         | ''    | ec.aes, line 1: the encrypted private key is protected by a password: set tls.key-password
          ec.crt  | ec.pbes1       | ''    | ec.pbes1, line 1: the encrypted private key is protected by a password
          ec.crt  | ec.aes         | wrong | ec.aes, line 1: the encrypted private key cannot be opened with the password in tls.key-password
          ec.crt  | ec.traditional | wrong | cannot be opened with the password in tls.key-password
          ec.crt  | ec.scrypt      | secret| ec.scrypt, line 1: the private key is encrypted by an unknown method
          ec.p12  | ec.p12         | ''    | ec.p12: the PKCS #12 file is protected by a password: set tls.key-password
          ec.p12  | ec.p12         | wrong | ec.p12: the PKCS #12 file cannot be opened with the password
          cut.p12 | ec.key         | ''    | cut.p12: the file is binary (DER or PKCS #12), and it is incomplete
          ec.crt  | k1.key         | ''    | k1.key, line 1: this kind of private key cannot be used
          ec.crt  | ssh.key        | ''    | got a key for SSH
          ec.crt  | ec.base64      | ''    | ec.base64: the file is encoded in base64 once more
          rsa.crt | rsa.cut        | ''    | rsa.cut, line 1: the line -----END RSA PRIVATE KEY----- is missing
          rsa.crt | rsa.gap        | ''    | rsa.gap, line 1: the RSA PRIVATE KEY is damaged
          rsa.crt | rsa.star       | ''    | rsa.star, line 4: the RSA PRIVATE KEY is damaged
          gap.crt | ec.key         | ''    | gap.crt, line 1: the CERTIFICATE is damaged
          ec.crt  | empty          | ''    | empty: the file is empty
          ec.crt  | text           | ''    | text: expected a PEM file
          ec.crt  | absent         | ''    | absent: no such file
          ec.crt  | folder         | ''    | folder: expected a file, got a directory
          """)
  void aMistakeIsNamed(String certificate, String key, String password, String message) {
    assertThatThrownBy(() -> read(certificate, key, password))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(message)
        .hasMessageNotContaining("Exception");
  }

  @ParameterizedTest
  @ValueSource(strings = {"rsa.der", "ec.der", "ed25519.der", "ec.cer", "ec.traditional"})
  void anyDamageIsReportedWithTheFile(String name) throws Exception {
    Random random = new Random(1);
    for (int i = 0; i < 100; i++) {
      byte[] bytes = Files.readAllBytes(file(name));
      bytes[random.nextInt(Math.min(bytes.length, 120))] = (byte) random.nextInt();
      Files.write(file("damaged"), bytes);
      boolean isCertificate = name.endsWith(".cer");
      assertThatThrownBy(
              () ->
                  read(
                      isCertificate ? "damaged" : "root.crt",
                      isCertificate ? "root.key" : "damaged",
                      "secret"))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("damaged")
          .hasMessageNotContaining("Exception");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"rsa", "pss", "ec", "p384", "ed25519", "ed448"})
  void everyKindOfKeyServesBothVersions(String name) throws Exception {
    ServerTls tls =
        ServerTls.open(
            new ServerTls.Options(
                file(name + ".crt"),
                file(name + ".key"),
                "",
                file("bundle.crt"),
                List.of("TLSv1.3", "TLSv1.2"),
                null));
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(
        new KeyManager[] {tls.keyManager()},
        new TrustManager[] {ClientTls.trust(file("root.crt"))},
        null);
    InetAddress loopback = InetAddress.getLoopbackAddress();
    for (String version : tls.versions()) {
      try (var server = context.getServerSocketFactory().createServerSocket(0, 1, loopback);
          var client =
              (SSLSocket) context.getSocketFactory().createSocket(loopback, server.getLocalPort());
          var accepted = server.accept()) {
        FutureTask<Integer> received = new FutureTask<>(() -> accepted.getInputStream().read());
        new Thread(received).start();
        client.setEnabledProtocols(new String[] {version});
        client.getOutputStream().write(7);
        assertThat(received.get(60, TimeUnit.SECONDS)).as(version).isEqualTo(7);
      }
    }
  }
}
