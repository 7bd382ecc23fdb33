package io.quorate.raftqueue.tls;

import static io.quorate.raftqueue.tls.CertificateNames.Source.COMMON_NAME;
import static io.quorate.raftqueue.tls.CertificateNames.Source.DISTINGUISHED_NAME;
import static io.quorate.raftqueue.tls.CertificateNames.Source.SUBJECT_ALTERNATIVE_NAME;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The expected names are those of RabbitMQ 4.2.4, which gives raw bytes for an IP address. */
@Tag("raft")
class CertificateNamesTest {

  @TempDir Path directory;

  private X509Certificate issue(String subject) throws Exception {
    OpenSsl.run(
        directory,
        """
        names='DNS:a.example,email:a@example.com,DNS:b.example,URI:spiffe://example/a,IP:10.0.0.1'
        openssl req -x509 -newkey ed25519 -nodes -keyout key -out crt -utf8 -multivalue-rdn \
          -subj '%s' -addext "subjectAltName=$names,otherName:1.3.6.1.4.1.311.20.2.3;UTF8:a@corp"
        """
            .formatted(subject));
    return KeyFile.read(directory.resolve("crt")).certificates().get(0);
  }

  private static CertificateNames from(CertificateNames.Source... sources) {
    return new CertificateNames(List.of(sources), "dns", 0);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          /C=DE/ST=Bavaria/L=Munich/O=Acme, Inc./OU=Ops/CN=billing | CN=billing,OU=Ops,O=Acme\\, Inc.,L=Munich,ST=Bavaria,C=DE | billing
          /DC=com/DC=acme/UID=7/CN=a/CN=b/emailAddress=a@acme.com | EMAILADDRESS=a@acme.com,CN=b,CN=a,UID=7,DC=acme,DC=com | a,b
          '/O=Müller ~ Söhne/CN=#1 a=b+OU=x\\+y ' | OU=x\\+y\\ +CN=\\#1 a=b,O=M\\C3\\BCller \\7E S\\C3\\B6hne | #1 a=b
          /serialNumber=12/SN=Doe/GN=Jo/title=Dr/street=Main/postalCode=123/CN=c | CN=c,2.5.4.17=123,2.5.4.9=Main,TITLE=Dr,GIVENNAME=Jo,SN=Doe,SERIALNUMBER=12 | c
          """)
  void subjects(String subject, String distinguished, String common) throws Exception {
    X509Certificate certificate = issue(subject);
    assertThat(from(DISTINGUISHED_NAME).findUser(certificate, name -> true))
        .isEqualTo(distinguished);
    assertThat(from(COMMON_NAME).findUser(certificate, name -> true)).isEqualTo(common);
  }

  @ParameterizedTest
  @CsvSource({
    "dns, 0, a.example",
    "dns, 1, b.example",
    "dns, 2,",
    "email, 0, a@example.com",
    "uri, 0, spiffe://example/a",
    "ip, 0, 10.0.0.1",
    "other_name, 0, a@corp"
  })
  void alternativeNames(String type, int index, String expected) throws Exception {
    assertThat(
            new CertificateNames(List.of(SUBJECT_ALTERNATIVE_NAME), type, index)
                .findUser(issue("/CN=a"), name -> true))
        .isEqualTo(expected);
  }

  @Test
  void theFirstNameOfAUserCounts() throws Exception {
    X509Certificate certificate = issue("/O=b/CN=a");
    CertificateNames both = from(COMMON_NAME, DISTINGUISHED_NAME);
    assertThat(both.findUser(certificate, name -> true)).isEqualTo("a");
    assertThat(both.findUser(certificate, "CN=a,O=b"::equals)).isEqualTo("CN=a,O=b");
    assertThat(both.findUser(certificate, name -> false)).isEqualTo("a");
    assertThat(both.findUser(issue("/O=b"), name -> false)).isNull();
    assertThat(from().findUser(certificate, name -> true)).isNull();
  }
}
