package io.quorate.raftqueue.tls;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What stands between a BEGIN line and its END line (RFC 7468). Only blocks that are needed are
 * decoded.
 *
 * @param source the file
 * @param line where it begins; 0 if the file is binary
 * @param body null if the END line is missing
 */
record PemBlock(String source, int line, String label, @Nullable String body) {

  private static final Pattern BEGIN = Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----");
  private static final Pattern HEADER = Pattern.compile("(Proc-Type|DEK-Info): *([\\w,-]+)");

  /** Also line ends that a variable or a JSON string has turned into a backslash and a letter. */
  private static final Pattern SPACE = Pattern.compile("[\\h\\v]|\\\\[rn]");

  /** Other text is ignored, and so are blocks that are commented out. */
  static List<PemBlock> findAll(String text, String source) {
    List<PemBlock> blocks = new ArrayList<>();
    Matcher begin = BEGIN.matcher(text);
    int line = 1;
    int counted = 0;
    while (begin.find()) {
      line += (int) text.substring(counted, begin.start()).chars().filter(c -> c == '\n').count();
      counted = begin.start();
      String before = text.substring(text.lastIndexOf('\n', counted) + 1, counted);
      if (!before.matches("\\s*[#;]+\\s*")) {
        int end = text.indexOf("-----", begin.end());
        boolean isEnded = text.startsWith("-----END " + begin.group(1) + "-----", end);
        blocks.add(
            new PemBlock(
                source, line, begin.group(1), isEnded ? text.substring(begin.end(), end) : null));
      }
    }
    return blocks;
  }

  /** The content of a binary file. */
  static PemBlock of(String source, String label, byte[] der) {
    return new PemBlock(source, 0, label, Base64.getEncoder().encodeToString(der));
  }

  /** The value of the header {@code DEK-Info}; null without one. */
  @Nullable String encryption() {
    Matcher header = HEADER.matcher(body == null ? "" : body);
    while (header.find()) {
      if (header.group(1).equals("DEK-Info")) {
        return header.group(2);
      }
    }
    return null;
  }

  byte[] decode() throws IOException {
    if (body == null) {
      throw problem("the line -----END %s----- is missing or incomplete".formatted(label));
    }
    StringBuilder all = new StringBuilder();
    int at = line;
    for (String text : body.split("\n", -1)) {
      String clean = SPACE.matcher(HEADER.matcher(text).replaceAll("")).replaceAll("");
      if (!clean.matches("[A-Za-z0-9+/=]*")) {
        throw new IOException(
            "%s, line %d: the %s is damaged: expected only letters, digits, +, / and ="
                .formatted(source, at, label));
      }
      all.append(clean);
      at++;
    }
    try {
      return Base64.getDecoder().decode(all.toString());
    } catch (IllegalArgumentException e) {
      throw damaged();
    }
  }

  IOException damaged() {
    return problem("the %s is damaged: a part of it is missing or was changed".formatted(label));
  }

  IOException problem(String cause) {
    return new IOException(source + (line == 0 ? "" : ", line " + line) + ": " + cause);
  }

  /** Never the body, which can be a secret. */
  @Override
  public String toString() {
    return label + (line == 0 ? "" : " in line " + line);
  }
}
