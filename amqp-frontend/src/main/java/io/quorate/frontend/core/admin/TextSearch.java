package io.quorate.frontend.core.admin;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Reader;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/**
 * Looks for a text in any case of its letters. It copies no body, and by the algorithm of Knuth,
 * Morris and Pratt its time grows only with the length of the body. Thread-safe.
 */
final class TextSearch {

  private static final int BUFFER = 2_048;

  private final char[] wanted;

  /** For each length of a partial match, the length of the next shorter one that ends there too. */
  private final int[] shorter;

  TextSearch(String text) {
    wanted = text.toCharArray();
    shorter = new int[wanted.length + 1];
    for (int i = 0; i < wanted.length; i++) {
      wanted[i] = fold(wanted[i]);
      shorter[i + 1] = i == 0 ? 0 : extend(shorter[i], wanted[i]);
    }
  }

  boolean isIn(String text) {
    return isIn(new StringReader(text));
  }

  /** Reads the bytes as UTF-8, so it also finds a text within binary data. */
  boolean isIn(ByteString body) {
    return isIn(new InputStreamReader(body.newInput(), StandardCharsets.UTF_8));
  }

  private boolean isIn(Reader text) {
    char[] part = new char[BUFFER];
    int matched = 0;
    try (text) {
      for (int read = 0; read >= 0 && matched < wanted.length; read = text.read(part)) {
        for (int i = 0; i < read && matched < wanted.length; i++) {
          matched = extend(matched, fold(part[i]));
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return matched == wanted.length;
  }

  private int extend(int matched, char next) {
    int length = matched;
    while (length > 0 && wanted[length] != next) {
      length = shorter[length];
    }
    return wanted[length] == next ? length + 1 : 0;
  }

  private static char fold(char letter) {
    return Character.toLowerCase(Character.toUpperCase(letter));
  }
}
