package io.quorate.raftqueue.api.login;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.rights.Answers;
import io.quorate.raftqueue.api.rights.Authority;
import io.quorate.raftqueue.api.rights.Permissions;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The answer to a login.
 *
 * @param user null if it was refused
 * @param expiresMs when the token of the user ends, in milliseconds since 1970; {@link #NEVER} for
 *     passwords
 * @param roles for a user of a directory, the users of the catalog whose rights it has; else empty
 * @param authority null unless a backend decides each right. Then {@link #enter} gives the user its
 *     virtual hosts
 */
public record Login(
    @Nullable UserDefinition user,
    long expiresMs,
    List<String> roles,
    @Nullable Authority authority) {

  public static final long NEVER = Long.MAX_VALUE;

  public static final Login REFUSED = new Login(null, NEVER);

  private static final int QUESTIONS_AT_ONCE = 4;

  /** A header in base64 that has white space after its brace, and two more parts. */
  private static final Pattern SPACED_TOKEN =
      Pattern.compile("e[wy][\\w-]{16,}(\\.[\\w-]{16,}){2}\\s*");

  public Login(@Nullable UserDefinition user, long expiresMs) {
    this(user, expiresMs, List.of(), null);
  }

  /** For a user whose rights a backend decides. */
  public static Login of(String name, Set<String> tags, Authority authority) {
    return new Login(
        new UserDefinition(name, null, tags, Map.of(), Map.of(), UserDefinition.NEW),
        NEVER,
        List.of(),
        authority);
  }

  /**
   * The user, with those of these virtual hosts that its authority opens. Fails with UNAVAILABLE.
   */
  public CompletableFuture<UserDefinition> enter(List<String> vhosts) {
    UserDefinition known = Objects.requireNonNull(user);
    Authority backend = authority;
    if (backend == null) {
      return completedFuture(known);
    }
    Permissions decided = Permissions.decidedBy(new Answers(backend, System::nanoTime));
    Map<String, Permissions> open = new ConcurrentHashMap<>();
    CompletableFuture<?>[] lanes = new CompletableFuture<?>[QUESTIONS_AT_ONCE];
    Arrays.fill(lanes, completedFuture(true));
    for (int i = 0; i < vhosts.size(); i++) {
      String vhost = vhosts.get(i);
      lanes[i % lanes.length] =
          lanes[i % lanes.length]
              .thenCompose(before -> backend.mayEnter(vhost))
              .thenAccept(
                  isOpen -> {
                    if (isOpen) {
                      open.put(vhost, decided);
                    }
                  });
    }
    return CompletableFuture.allOf(lanes)
        .thenApply(
            all ->
                new UserDefinition(
                    known.name(),
                    null,
                    known.tags(),
                    Map.copyOf(open),
                    Map.of(),
                    UserDefinition.NEW));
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
