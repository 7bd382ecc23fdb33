package io.quorate.raftqueue.api;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The answer to a login.
 *
 * @param user null if it was refused
 * @param expiresMs when the token of the user ends, in milliseconds since 1970; {@link #NEVER} for
 *     passwords
 * @param role for a user of a directory, the user of the catalog whose rights it has; else null
 */
public record Login(@Nullable UserDefinition user, long expiresMs, @Nullable String role) {

  public static final long NEVER = Long.MAX_VALUE;

  public static final Login REFUSED = new Login(null, NEVER);

  /** A header in base64 that has white space after its brace, and two more parts. */
  private static final Pattern SPACED_TOKEN =
      Pattern.compile("e[wy][\\w-]{16,}(\\.[\\w-]{16,}){2}\\s*");

  public Login(@Nullable UserDefinition user, long expiresMs) {
    this(user, expiresMs, null);
  }

  /**
   * Whether a password looks like a token (JWT), which mostly begins with {@code {"}} in base64.
   */
  public static boolean isToken(String password) {
    return password.startsWith("eyJ") || SPACED_TOKEN.matcher(password).matches();
  }

  /** Whether the rights are those of a token, not of the catalog. */
  public boolean isToken() {
    return user != null && expiresMs != NEVER;
  }
}
