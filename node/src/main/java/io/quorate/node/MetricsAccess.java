package io.quorate.node;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpVersion;
import io.quorate.admin.service.AdminLogin;
import io.quorate.admin.service.LoginRefusedException;
import io.quorate.admin.service.Operation;
import io.quorate.admin.service.Services;
import io.quorate.node.http.Page;
import io.quorate.node.http.PageSource;
import io.quorate.node.http.Route;
import io.quorate.raftqueue.api.CurrentCatalog;
import io.quorate.raftqueue.api.access.ClientOrigin;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.system.PlainText;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides who gets the names that users have chosen at the port for metrics: a client on this
 * machine, or a user with the tag {@code monitoring}. Thread-safe.
 *
 * <p>A node that starts or is cut off from the majority may have missed the deletion of a user. Its
 * metrics matter most then, so a login that it cannot confirm gets the page without names.
 */
final class MetricsAccess {

  private enum Grant {
    NAMES,
    /** The client is on another machine, and has no login. */
    ANONYMOUS,
    /** The node cannot tell now whether the login is valid. */
    UNCONFIRMED
  }

  private record Scrape(String host, long nanos) {}

  private static final String CALL = "GET /metrics";

  /** For the catalog, well below the timeouts of scrapers. */
  private static final long CATCH_UP_MS = 500;

  /** For the check of a password, which may be stuck or wait for another server. */
  private static final long LOGIN_MS = 5_000;

  /** Prometheus takes a series for ended after this time without a scrape. */
  private static final Duration SCRAPE_PAUSE = Duration.ofMinutes(5);

  private static final Page NO_LOGIN =
      Page.text(401, "this page has the names of queues: expected a login with the tag monitoring");
  private static final Page NOT_NOW =
      Page.text(
          503, "cannot confirm the login: the node is starting or has no majority; try again");

  private final boolean isOpen;
  private final Supplier<@Nullable Services> services;
  private volatile @Nullable Scrape lastAnonymous;

  /**
   * @param isOpen whether everybody gets the names
   * @param services supplies null until the administration has started
   */
  MetricsAccess(boolean isOpen, Supplier<@Nullable Services> services) {
    this.isOpen = isOpen;
    this.services = services;
  }

  /** A page of metrics that also exists without names. */
  Route metrics(PageSource named, PageSource sums) {
    return noteScrapers(named, sums, sums);
  }

  /** A page that is there for its names. Without them it would tell of a node without queues. */
  Route metrics(PageSource named) {
    return noteScrapers(named, query -> NO_LOGIN, query -> NOT_NOW);
  }

  /** A page of health, whose readers need no login. */
  Route health(PageSource named, PageSource nameless) {
    return (request, from, to) -> choose(client(request, from, to), named, nameless, nameless);
  }

  /** The address that has lately read metrics without the login that it needs; empty if none. */
  String anonymousScraper() {
    Scrape last = lastAnonymous;
    return last != null && System.nanoTime() - last.nanos() < SCRAPE_PAUSE.toNanos()
        ? last.host()
        : "";
  }

  private Route noteScrapers(PageSource named, PageSource anonymous, PageSource unconfirmed) {
    return (request, from, to) -> {
      AdminLogin.Client client = client(request, from, to);
      PageSource noted =
          query -> {
            lastAnonymous = new Scrape(client.host(), System.nanoTime());
            return anonymous.create(query);
          };
      return choose(client, named, noted, unconfirmed);
    };
  }

  private CompletableFuture<PageSource> choose(
      AdminLogin.Client client, PageSource named, PageSource anonymous, PageSource unconfirmed) {
    return grant(client)
        .thenApply(
            grant ->
                switch (grant) {
                  case NAMES -> named;
                  case ANONYMOUS -> anonymous;
                  case UNCONFIRMED -> client.origin().isLocal() ? named : unconfirmed;
                })
        .exceptionally(failure -> query -> refusal(failure));
  }

  /** Fails if the login is wrong or lacks the tag. */
  private CompletableFuture<Grant> grant(AdminLogin.Client client) {
    if (isOpen) {
      return completedFuture(Grant.NAMES);
    }
    if (client.header() == null) {
      return completedFuture(client.origin().isLocal() ? Grant.NAMES : Grant.ANONYMOUS);
    }
    Services started = services.get();
    if (started == null) {
      return completedFuture(Grant.UNCONFIRMED);
    }
    // The catalog comes first, so that the login is checked against the latest users.
    return CurrentCatalog.await(started.broker())
        .orTimeout(CATCH_UP_MS, TimeUnit.MILLISECONDS)
        .handle((current, failure) -> failure == null ? Grant.NAMES : Grant.UNCONFIRMED)
        .thenCompose(
            grant ->
                started
                    .login()
                    .authorize(client, CALL, Operation.READ_METRICS)
                    .thenApply(user -> grant))
        .completeOnTimeout(Grant.UNCONFIRMED, LOGIN_MS, TimeUnit.MILLISECONDS)
        .exceptionallyCompose(
            failure ->
                RefusedException.cause(failure) instanceof RefusedException refused
                        && refused.reason() != RefusedException.Reason.ACCESS_REFUSED
                    ? completedFuture(Grant.UNCONFIRMED)
                    : CompletableFuture.failedFuture(failure));
  }

  private static Page refusal(Throwable failure) {
    Throwable cause = RefusedException.cause(failure);
    String text = PlainText.printable(String.valueOf(cause.getMessage()));
    if (cause instanceof LoginRefusedException) {
      return Page.text(401, text);
    }
    if (cause instanceof RefusedException) {
      return Page.text(403, text);
    }
    throw new IllegalStateException(cause);
  }

  private static AdminLogin.Client client(
      HttpRequest request, InetSocketAddress from, InetSocketAddress to) {
    boolean isHttp10 = request.protocolVersion().equals(HttpVersion.HTTP_1_0);
    return new AdminLogin.Client(
        request.headers().get(HttpHeaderNames.AUTHORIZATION),
        null,
        new ClientOrigin(from, to, ClientOrigin.showsProxy(isHttp10, request.headers())));
  }
}
