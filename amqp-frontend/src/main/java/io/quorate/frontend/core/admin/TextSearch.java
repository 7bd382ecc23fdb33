package io.quorate.frontend.core.admin;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CodingErrorAction;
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
    return match(0, text) == wanted.length;
  }

  /** Reads the bytes as UTF-8, so it also finds a text within binary data. */
  boolean isIn(ByteString body) {
    CharsetDecoder decoder =
        StandardCharsets.UTF_8.newDecoder().onMalformedInput(CodingErrorAction.REPLACE);
    CharBuffer part = CharBuffer.allocate(BUFFER);
    int matched = 0;
    int from = 0;
    while (from < body.size() && matched < wanted.length) {
      // One buffer for all of a body that is in pieces would be a copy of it.
      int to = Math.min(body.size(), from + BUFFER);
      ByteBuffer bytes = body.substring(from, to).asReadOnlyByteBuffer();
      decoder.decode(bytes, part.clear(), to == body.size());
      from = to - bytes.remaining();
      matched = match(matched, part.flip());
    }
    return matched == wanted.length;
  }

  /** Continues a partial match of this length, and stops at a whole one. */
  private int match(int length, CharSequence text) {
    int matched = length;
    for (int i = 0; i < text.length() && matched < wanted.length; i++) {
      matched = extend(matched, fold(text.charAt(i)));
    }
    return matched;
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
