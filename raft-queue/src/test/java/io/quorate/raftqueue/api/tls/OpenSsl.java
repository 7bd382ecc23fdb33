package io.quorate.raftqueue.api.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** Makes keys and certificates with the program that people use for it. */
public final class OpenSsl {

  private OpenSsl() {}

  /** Runs a shell script. */
  public static void run(Path directory, String script) throws IOException, InterruptedException {
    boolean isInstalled =
        new ProcessBuilder("sh", "-c", "command -v openssl").start().waitFor() == 0;
    assertThat(isInstalled).as("needs openssl: apt-get install openssl").isTrue();
    Process shell =
        new ProcessBuilder("sh", "-e")
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .start();
    try (var input = shell.getOutputStream()) {
      // as a whole, so that no command reads the rest of the script
      input.write(("{\n" + script + "\n} </dev/null\n").getBytes(StandardCharsets.UTF_8));
    }
    String output = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(shell.waitFor()).as(output).isZero();
  }
}
