package io.quorate.admin.cli.text;

import java.io.Console;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** What the command line asks of the terminal of its user. */
public interface Terminal {

  /**
   * Size in characters.
   *
   * @param rows 0 if it is unknown
   * @param columns 0 if it is unknown
   */
  record Size(int rows, int columns) {
    public static final Size UNKNOWN = new Size(0, 0);
  }

  /** Whether a user reads the output and can reply. Otherwise the other methods are not called. */
  boolean isPresent();

  Size size();

  /** Asks for a line; null at the end of the input. */
  @Nullable String ask(String question, boolean isSecret);

  /** For a program that reads the output. */
  Terminal NONE =
      new Terminal() {
        @Override
        public boolean isPresent() {
          return false;
        }

        @Override
        public Size size() {
          return Size.UNKNOWN;
        }

        @Override
        public @Nullable String ask(String question, boolean isSecret) {
          return null;
        }
      };

  /** That of this process, if both its input and its output are one. */
  static Terminal ofProcess() {
    Console console = System.console();
    return console == null
        ? NONE
        : new Terminal() {
          @Override
          public boolean isPresent() {
            return true;
          }

          @Override
          public Size size() {
            return sizeOfTerminal();
          }

          @Override
          public @Nullable String ask(String question, boolean isSecret) {
            if (isSecret) {
              char[] secret = console.readPassword("%s", question);
              return secret == null ? null : new String(secret);
            }
            return console.readLine("%s", question);
          }
        };
  }

  /** Java does not know it. */
  private static Size sizeOfTerminal() {
    try {
      Process stty =
          new ProcessBuilder("stty", "size")
              .redirectInput(new File("/dev/tty"))
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start();
      String[] size =
          new String(stty.getInputStream().readAllBytes(), StandardCharsets.US_ASCII)
              .strip()
              .split(" ");
      return stty.waitFor(1, TimeUnit.SECONDS) && size.length == 2
          ? new Size(Integer.parseInt(size[0]), Integer.parseInt(size[1]))
          : Size.UNKNOWN;
    } catch (IOException | NumberFormatException e) {
      return Size.UNKNOWN;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Size.UNKNOWN;
    }
  }
}
