package io.quorate.admin.cli.command;

import java.util.function.Consumer;
import java.util.regex.Pattern;

/** Passwords that come from a file or a pipe, where nobody sees a space at the end of a line. */
public final class Passwords {

  private static final Pattern SPACE_AT_AN_END = Pattern.compile("\\A[\\h\\p{Cf}]|[\\h\\p{Cf}]\\z");

  private Passwords() {}

  /**
   * Returns the password unchanged, since a space may be meant.
   *
   * @param source where the password is from, such as the name of a file
   * @param warnings gets a text if the password begins or ends with a space
   */
  public static String check(String password, String source, Consumer<String> warnings) {
    if (SPACE_AT_AN_END.matcher(password).find()) {
      warnings.accept(
          "the password in %s begins or ends with a space or another invisible character, which is a part of the password"
              .formatted(source));
    }
    return password;
  }
}
