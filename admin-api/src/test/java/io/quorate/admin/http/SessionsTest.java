package io.quorate.admin.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Without a node, whose {@code api.session} is at least a minute. */
class SessionsTest {

  @Test
  void aSessionEndsAfterItsTimeWithoutARequest() throws Exception {
    long idleNanos = TimeUnit.SECONDS.toNanos(2);
    Sessions sessions = new Sessions(1, idleNanos);
    String used = token(sessions.begin("alice"));
    String unused = token(sessions.begin("bob"));
    long begun = System.nanoTime();
    while (System.nanoTime() - begun <= idleNanos) {
      assertThat(sessions.use(used)).isEqualTo("alice");
      Thread.sleep(20);
    }
    assertThat(sessions.use(unused)).isNull();
    assertThat(sessions.ending(unused)).contains("api.session");
    assertThat(sessions.use(used)).isEqualTo("alice");
  }

  @Test
  void aSessionBeyondAThousandEndsTheOneThatWasNotUsedForTheLongestTime() {
    Sessions sessions = new Sessions(1, Long.MAX_VALUE);
    List<String> tokens =
        IntStream.range(0, 1_000).mapToObj(i -> token(sessions.begin("user " + i))).toList();
    assertThat(sessions.use(tokens.get(0))).isEqualTo("user 0");

    String further = token(sessions.begin("further"));
    assertThat(tokens)
        .filteredOn(token -> sessions.use(token) == null)
        .containsExactly(tokens.get(1));
    assertThat(sessions.ending(tokens.get(1))).contains("too many other logins");
    assertThat(sessions.use(further)).isEqualTo("further");
  }

  @Test
  void aSaltedDigestEndsOnlyTheSessionsWithItsCredentials() {
    Sessions sessions = new Sessions(1, Long.MAX_VALUE);
    String alice = token(sessions.begin("alice"));
    String bob = token(sessions.begin("bob"));
    String digest = Sessions.digest("salt", "alice");
    assertThat(sessions.end("other", digest)).isFalse();
    assertThat(sessions.end("salt", digest)).isTrue();
    assertThat(sessions.use(alice)).isNull();
    assertThat(sessions.use(bob)).isEqualTo("bob");
  }

  private static String token(String cookie) {
    return cookie.substring(cookie.indexOf('=') + 1, cookie.indexOf(';'));
  }
}
