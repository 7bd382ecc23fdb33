package io.quorate.admin.service;

import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The login of a call whose request is still to be read. The client chooses when its request ends,
 * so the call runs with the rights of that moment, which {@link #confirm} finds. Thread-safe.
 */
public final class Admission {

  /** The catalog does not tell when a token or a session ends, or a backend changes its answer. */
  private static final long TRUSTED_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Broker broker;
  private final Supplier<CompletableFuture<UserDefinition>> login;
  private final UserDefinition user;
  private final long accessVersion;
  private final long admittedNanos = System.nanoTime();

  private Admission(
      Broker broker,
      Supplier<CompletableFuture<UserDefinition>> login,
      UserDefinition user,
      long accessVersion) {
    this.broker = broker;
    this.login = login;
    this.user = user;
    this.accessVersion = accessVersion;
  }

  /** Runs the login, and fails as it does. */
  public static CompletableFuture<Admission> of(
      Broker broker, Supplier<CompletableFuture<UserDefinition>> login) {
    long version = broker.catalog().accessVersion(); // first: the user is as new, or newer
    return login.get().thenApply(user -> new Admission(broker, login, user, version));
  }

  /** The user as of now. Repeats the login if its result may have changed. */
  public CompletableFuture<UserDefinition> confirm() {
    boolean isUnchanged =
        System.nanoTime() - admittedNanos < TRUSTED_NANOS
            && broker.isCatalogCurrent()
            && broker.catalog().accessVersion() == accessVersion;
    return isUnchanged ? CompletableFuture.completedFuture(user) : login.get();
  }
}
