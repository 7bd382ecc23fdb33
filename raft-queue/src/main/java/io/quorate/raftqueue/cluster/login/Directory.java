package io.quorate.raftqueue.cluster.login;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.raftqueue.api.Catalog;
import io.quorate.raftqueue.api.Login;
import io.quorate.raftqueue.api.RefusedException;
import io.quorate.raftqueue.api.UserDefinition;
import io.quorate.raftqueue.settings.SettingValues;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logins with the passwords of a directory (LDAP). They have threads of their own, so a server that
 * hangs delays no other login. Correct passwords are remembered as salted digests: a thousand
 * connections of one user ask the directory once. Thread-safe.
 *
 * <p>This class names no class of the library, which a node without a directory must not load.
 */
public final class Directory {

  /**
   * @param name of the user, as the directory spells it
   * @param role the user of the catalog whose rights it gets; null if none of its groups has one
   * @param refusal why the password was not accepted; null if it was
   */
  record Answer(String name, @Nullable String role, @Nullable String refusal) {

    static Answer accepted(String name, @Nullable String role) {
      return new Answer(name, role, null);
    }

    static Answer refusal(String reason) {
      return new Answer("", null, reason);
    }
  }

  private record Question(CompletableFuture<Answer> answer, long askedNs) {}

  static final String TOO_SLOW = "no answer within ldap.timeout";

  private static final Logger LOG = LoggerFactory.getLogger(Directory.class);

  /** They wait for the network, not for a processor. */
  private static final int MAX_CONNECTIONS = 16;

  private static final int MAX_REMEMBERED = 10_000;
  private static final int MAX_PASSWORD_LENGTH = 1_024;

  /** Directories drop control and direction characters and outer spaces before they compare. */
  private static final Pattern NAME =
      Pattern.compile("(?!\\p{Z})[^\\p{C}\\p{Zl}\\p{Zp}]{1,255}(?<!\\p{Z})");

  private final SettingValues settings;
  private final LdapLookup lookup;
  private final Turns turns = new Turns("ldap", MAX_CONNECTIONS);
  private final byte[] salt = new byte[16];

  /** Those that wait, and those that were accepted, by the digest of name and password. */
  private final Map<String, Question> questions = new LinkedHashMap<>(16, 0.75f, true);

  /** Whether no answer came in all the time of a question. Then one waits, and the others fail. */
  private boolean isStalled;

  private long answeredNs = System.nanoTime();
  private int waiting;

  private Directory(SettingValues settings) throws IOException {
    this.settings = settings;
    this.lookup = new LdapLookup(settings);
    new SecureRandom().nextBytes(salt);
  }

  /**
   * Null without a directory.
   *
   * @throws IOException if a setting cannot be used; the message names it
   */
  public static @Nullable Directory of(SettingValues settings) throws IOException {
    if (settings.get(LdapSettings.SERVERS).isEmpty()) {
      if (settings.get(LdapSettings.REQUIRED).equals("true")) {
        throw new IOException("ldap.required needs ldap.servers: expected the URL of a server");
      }
      return null;
    }
    if (settings.get(LdapSettings.ROLES).isEmpty()
        && settings.get(LdapSettings.CLUSTER_USERS).equals("false")) {
      throw new IOException(
          "nobody could log in through ldap.servers: expected ldap.roles or ldap.cluster-users");
    }
    return new Directory(settings);
  }

  /** Whether the passwords in the catalog are refused. */
  boolean isRequired() {
    return settings.get(LdapSettings.REQUIRED).equals("true");
  }

  /**
   * Whether the directory has the password of a name. Never of a role: an entry with that name
   * would get its rights without being in its group.
   *
   * @param known the user of the catalog with that name
   */
  boolean isAskedFor(@Nullable UserDefinition known) {
    return known == null
        || (settings.get(LdapSettings.CLUSTER_USERS).equals("true")
            && (known.password() == null || isRequired())
            && settings.get(LdapSettings.ROLES).stream()
                .noneMatch(role -> role.user().equals(known.name())));
  }

  /** Fails with UNAVAILABLE if the directory does not answer in time. */
  CompletableFuture<Login> login(String name, String password, String address, Catalog catalog) {
    // A bind without a password succeeds, anonymously. Some servers end a password at a zero.
    if (password.isEmpty()
        || password.indexOf('\0') >= 0
        || password.length() > MAX_PASSWORD_LENGTH
        || !NAME.matcher(name).matches()) {
      return completedFuture(Login.REFUSED);
    }
    return ask(name, password, address).thenApply(answer -> toLogin(name, answer, catalog));
  }

  private Login toLogin(String name, Answer answer, Catalog catalog) {
    if (answer.refusal() != null) {
      return refuse(name, answer.refusal());
    }
    UserDefinition known = catalog.user(name);
    if (known != null && isAskedFor(known)) {
      return new Login(known, Login.NEVER);
    } else if (known != null || catalog.user(answer.name()) != null) {
      return refuse(name, "the cluster has a user '%s' of its own".formatted(answer.name()));
    } else if (answer.role() == null) {
      return refuse(name, "it is in no group of ldap.roles");
    }
    UserDefinition role = catalog.user(answer.role());
    return role == null
        ? refuse(name, "the cluster has no user '%s' (ldap.roles)".formatted(answer.role()))
        : new Login(role.withName(answer.name()), Login.NEVER, role.name());
  }

  private static Login refuse(String name, String reason) {
    LOG.warn("the login of '{}' through the directory was refused: {}", name, reason);
    return Login.REFUSED;
  }

  private CompletableFuture<Answer> ask(String name, String password, String address) {
    String key = digest(name, password);
    Question question = new Question(new CompletableFuture<>(), System.nanoTime());
    synchronized (this) {
      Question known = questions.get(key);
      long keptNs = settings.get(LdapSettings.REMEMBER).toNanos();
      if (known != null
          && (!known.answer().isDone() || question.askedNs() - known.askedNs() < keptNs)) {
        return known.answer();
      } else if (isStalled && waiting > 0) {
        return CompletableFuture.failedFuture(unavailable());
      }
      waiting++;
      questions.put(key, question);
    }
    long timeoutNs = settings.get(LdapSettings.TIMEOUT).toNanos();
    turns
        .submit(address, () -> check(name, password, question.askedNs() + timeoutNs))
        .orTimeout(timeoutNs, TimeUnit.NANOSECONDS)
        .whenComplete((answer, failure) -> onAnswer(key, question, answer, failure));
    return question.answer();
  }

  private Answer check(String name, String password, long deadlineNs) {
    try {
      return lookup.check(name, password, deadlineNs);
    } catch (IOException e) {
      LOG.warn("the directory could not check a login: {}", e.getMessage());
      throw new UncheckedIOException(e);
    }
  }

  private void onAnswer(
      String key, Question question, @Nullable Answer answer, @Nullable Throwable failure) {
    long timeoutNs = settings.get(LdapSettings.TIMEOUT).toNanos();
    synchronized (this) {
      waiting--;
      long now = System.nanoTime();
      answeredNs = answer == null ? answeredNs : now;
      // the timer of the last server may be a little faster than ours
      isStalled = Math.min(now - answeredNs, now - question.askedNs()) > timeoutNs * 9 / 10;
      if (answer == null || answer.refusal() != null) {
        questions.remove(key);
      } else if (questions.size() > MAX_REMEMBERED) {
        questions.remove(questions.keySet().iterator().next());
      }
    }
    if (failure == null) {
      question.answer().complete(answer);
    } else {
      boolean isOfServer =
          failure instanceof TimeoutException || failure instanceof UncheckedIOException;
      question.answer().completeExceptionally(isOfServer ? unavailable() : failure);
    }
  }

  /** A client that has not logged in learns nothing about the servers. */
  private static RefusedException unavailable() {
    return new RefusedException(
        RefusedException.Reason.UNAVAILABLE,
        "the directory (LDAP) could not check the login; try again");
  }

  private String digest(String name, String password) {
    try {
      MessageDigest sha = MessageDigest.getInstance("SHA-256");
      sha.update(salt);
      return HexFormat.of().formatHex(sha.digest((name + "\0" + password).getBytes(UTF_8)));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this Java has no SHA-256", e);
    }
  }
}
