package io.quorate.raftqueue.catalog;

import java.util.regex.Pattern;

/**
 * Tells the names that one program makes up from other names. Replicas apply entries by it, so
 * another rule needs a feature level.
 */
public final class NameFamily {

  private static final Pattern WORD = Pattern.compile("[0-9A-Za-z]+");
  private static final Pattern DIGIT = Pattern.compile("[0-9]");

  private NameFamily() {}

  /** Equal for names that differ only in words with digits, such as job.17 and job.a3f9. */
  public static String of(String name) {
    return WORD.matcher(name).replaceAll(word -> DIGIT.matcher(word.group()).find() ? "0" : "$0");
  }
}
