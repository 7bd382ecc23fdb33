package io.quorate.chaos.client;

import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Command;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/** A server of OpenLDAP for {@code dc=example}. Each password is the name with {@code -secret}. */
public final class OpenLdap {

  private OpenLdap() {}

  /** Also makes the files {@code crt} and {@code key}. */
  public static Process start(Path directory, String settings, String entries, int port)
      throws Exception {
    Files.writeString(directory.resolve("slapd.conf"), settings);
    Files.writeString(directory.resolve("entries"), entries);
    Command.of(
            "sh",
            "-ec",
            "PATH=$PATH:/usr/sbin; openssl ecparam -name prime256v1 -noout -genkey -out key;"
                + " openssl req -x509 -key key -subj /CN=directory -out crt"
                + " -addext subjectAltName=IP:127.0.0.1;"
                + " mkdir data; slapadd -f slapd.conf -l entries")
        .withDirectory(directory)
        .runSuccessfully();
    Path log = directory.resolve("slapd.log");
    String line = "PATH=$PATH:/usr/sbin; exec slapd -d none -f slapd.conf -h ldap://127.0.0.1:";
    Process slapd =
        new ProcessBuilder("sh", "-c", line + port)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    Await.until(
        "slapd listens",
        Duration.ofSeconds(60),
        () -> {
          new Socket("127.0.0.1", port).close();
          return true;
        },
        () -> Files.readString(log));
    return slapd;
  }

  public static String account(String inDn, String name) {
    return "dn: uid=%s,dc=example\nobjectClass: account\nobjectClass: simpleSecurityObject\n"
            .formatted(inDn)
        + "uid: %s\nuserPassword: %s-secret\n\n".formatted(name, name);
  }

  public static String group(String name, String member) {
    return "dn: cn=%s,dc=example\nobjectClass: groupOfNames\ncn: %s\nmember: uid=%s,dc=example\n"
        .formatted(name, name, member);
  }
}
