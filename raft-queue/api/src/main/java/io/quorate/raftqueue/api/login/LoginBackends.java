package io.quorate.raftqueue.api.login;

import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.thread.Progress;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Decides who checks a login: the cluster, or a backend outside it. Thread-safe. */
public interface LoginBackends {

  /** Only the users of the catalog log in. */
  LoginBackends NONE = (request, catalog, ownCheck) -> ownCheck.get();

  /**
   * Fails with UNAVAILABLE if a backend could not check the login.
   *
   * @param ownCheck compares the password with that in the catalog
   */
  CompletableFuture<Login> login(
      LoginRequest request, Catalog catalog, Supplier<CompletableFuture<Login>> ownCheck);

  /** Of the threads that check tokens. They wait for no other server. */
  default Progress tokenChecks() {
    return nowMs -> Progress.IDLE;
  }

  /** What this node asks other servers, by words that complete "gets no answer to". */
  default Map<String, Progress> questions() {
    return Map.of();
  }
}
