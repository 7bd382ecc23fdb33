package io.quorate.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.admin.cli.Quorate;
import io.quorate.raftqueue.tls.ClusterKey;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The modes of files with secrets. */
class SecretFilesTest {

  @TempDir Path directory;

  private static void chmod(Path file, String mode) throws Exception {
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(mode));
  }

  private String check(String flag, Path file) throws Exception {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    String data = directory.resolve("data").toString();
    String[] arguments = {"--check-config", "--data-dir", data, flag, file.toString()};
    QuorateNode.configure(arguments, Map.of(), new PrintStream(out, true, UTF_8));
    return out.toString(UTF_8);
  }

  private static int makeKey(Path file) {
    PrintWriter ignored = new PrintWriter(Writer.nullWriter());
    return Quorate.run(
        new String[] {"cluster", "key", file.toString()}, ignored, ignored, Map.of());
  }

  @Test
  void aNewKeyIsPrivateAndReplacesNoOther() throws Exception {
    Path key = directory.resolve("cluster.pem");
    assertThat(makeKey(key)).isZero();
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(key)))
        .isEqualTo("rw-------");
    ClusterKey.read(key);

    String first = Files.readString(key);
    assertThat(makeKey(key)).isOne();
    assertThat(key).hasContent(first);
  }

  @ParameterizedTest
  @CsvSource({
    "--cluster-key, KEY, true",
    "--config, default.password = apple, true",
    "--config, cluster.name = shop, false",
    "--definitions-file, '{\"users\": [{\"password_hash\": \"\"}]}', true",
    "--definitions-file, '{\"queues\": []}', false",
    "--bridge-files, apple, true",
    "--bridge-files, -----BEGIN CERTIFICATE-----, false"
  })
  void aSecretThatAllCanReadIsNamed(String flag, String text, boolean isSecret) throws Exception {
    Path file =
        Files.writeString(
            directory.resolve("file"), text.equals("KEY") ? ClusterKey.create() : text);
    Path named = flag.equals("--bridge-files") ? directory : file;
    String warning = "warning: all users of this machine can read " + file;
    chmod(file, "rw-r--r--");
    chmod(directory, "rwx------");
    assertThat(check(flag, named)).doesNotContain(warning);

    chmod(directory, "rwxr-xr-x");
    assertThat(check(flag, named).contains(warning)).isEqualTo(isSecret);

    chmod(file, "rw-r-----");
    assertThat(check(flag, named)).doesNotContain(warning);
  }
}
