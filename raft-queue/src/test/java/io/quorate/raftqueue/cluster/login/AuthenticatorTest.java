package io.quorate.raftqueue.cluster.login;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.login.LoginBackends;
import io.quorate.raftqueue.api.login.LoginRequest;
import io.quorate.raftqueue.api.rights.PasswordHash;
import io.quorate.raftqueue.api.rights.PasswordHash.Algorithm;
import io.quorate.raftqueue.catalog.LocalCatalog;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("cluster")
class AuthenticatorTest {

  private static final PasswordHash HASH = PasswordHash.ofChosen("right");

  private final Authenticator authenticator = new Authenticator(LoginBackends.NONE);
  private final Map<PasswordHash, LocalCatalog> catalogs = new HashMap<>();

  /** Without a hash the user does not exist. */
  private static LocalCatalog catalogWith(@Nullable PasswordHash hash) {
    LocalCatalog catalog = new LocalCatalog(queue -> {});
    UserDefinition user =
        new UserDefinition(
            hash == null ? "other" : "ann", hash, Set.of(), Map.of(), Map.of(), UserDefinition.NEW);
    catalog.apply(1, List.of(new CatalogChange.PutUser(user)));
    return catalog;
  }

  private CompletableFuture<Boolean> check(
      @Nullable PasswordHash hash, String password, String address) {
    return authenticator
        .login(
            new LoginRequest("ann", password, address),
            catalogs.computeIfAbsent(hash, AuthenticatorTest::catalogWith))
        .thenApply(login -> login.user() != null);
  }

  @Test
  void correctPasswordsAreRemembered() {
    assertThat(check(HASH, "right", "a").join()).isTrue();
    assertThat(check(HASH, "right", "a")).isCompletedWithValue(true);
    assertThat(check(PasswordHash.ofRandom("changed"), "right", "a").join()).isFalse();
  }

  /** Also of users that do not exist: the time does not tell which names do. */
  @Test
  void aRefusalTakesASecond() {
    for (PasswordHash hash : new PasswordHash[] {HASH, null}) {
      for (String wrong : new String[] {"wrong", "", "no user has this password"}) {
        long start = System.nanoTime();
        assertThat(check(hash, wrong, "a").join()).isFalse();
        assertThat(System.nanoTime() - start).isGreaterThan(900_000_000L);
      }
    }
  }

  @Test
  void aClientThatGuessesPasswordsDelaysOnlyItself() {
    // A thousand guesses still wait at the end. With all iterations they would run for minutes.
    PasswordHash guessed = new PasswordHash(Algorithm.PBKDF2, HASH.salt(), 2_500, HASH.hash());
    AtomicInteger guesses = new AtomicInteger();
    List<CompletableFuture<?>> slowChecks = new ArrayList<>();
    authenticator.onSlowCheck(slowChecks::add);
    for (int i = 0; i < 2_000; i++) {
      check(guessed, "guess " + i, "flood")
          .whenComplete((isRight, refusal) -> guesses.incrementAndGet());
    }
    // Counted as the login ends: the guesses go on while this thread wakes up.
    CompletableFuture<Boolean> other = check(HASH, "right", "other");
    int answered = other.thenApply(isRight -> guesses.get()).join();
    assertThat(other).isCompletedWithValue(true);
    assertThat(answered).as("answered before").isLessThan(1_100);
    slowChecks.forEach(check -> check.cancel(false)); // they would run beside the next tests
  }

  @Test
  void passwordsOfRabbitMqAreChecked() throws GeneralSecurityException {
    byte[] salt = {1, 2, 3, 4};
    Map<Algorithm, String> digests =
        Map.of(Algorithm.SHA256, "SHA-256", Algorithm.SHA512, "SHA-512", Algorithm.MD5, "MD5");
    for (Map.Entry<Algorithm, String> entry : digests.entrySet()) {
      MessageDigest digest = MessageDigest.getInstance(entry.getValue());
      digest.update(salt);
      ByteString hash =
          ByteString.copyFrom(digest.digest("guest".getBytes(StandardCharsets.UTF_8)));
      PasswordHash password = new PasswordHash(entry.getKey(), ByteString.copyFrom(salt), 0, hash);
      assertThat(password.matches("guest")).isTrue();
      assertThat(password.matches("Guest")).isFalse();
    }
  }

  @Test
  void thePasswordOfADeletedUserIsForgotten() {
    PasswordHash hash = PasswordHash.ofRandom("right");
    AtomicInteger slowChecks = new AtomicInteger();
    authenticator.onSlowCheck(check -> slowChecks.incrementAndGet());
    check(hash, "right", "a").join();
    catalogs.remove(hash).restore(null);
    check(PasswordHash.ofRandom("next"), "next", "a").join();

    assertThat(check(hash, "right", "a").join()).isTrue();

    assertThat(slowChecks).hasValue(3);
  }
}
