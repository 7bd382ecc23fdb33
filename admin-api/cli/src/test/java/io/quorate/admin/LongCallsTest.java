package io.quorate.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.admin.cli.Quorate;
import io.quorate.admin.cli.text.Terminal;
import io.quorate.admin.definitions.AcceptingBridges;
import io.quorate.admin.definitions.CatalogBroker;
import io.quorate.admin.grpc.AdminServer;
import io.quorate.admin.service.AdminSettings;
import io.quorate.admin.service.Services;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.admin.Bridges;
import io.quorate.raftqueue.api.admin.Migrations;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.MigrationParameter;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Calls that take longer than {@code admin.request-timeout}, and work that outlasts its call. */
@Tag("commands")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LongCallsTest {

  private static final Duration REQUEST_TIMEOUT = Duration.ofMillis(100);

  @TempDir Path directory;
  private final CatalogBroker cluster = new CatalogBroker();
  private final StringWriter out = new StringWriter();
  private Duration requestTimeout = REQUEST_TIMEOUT;

  @Test
  void anImportShowsItsProgressWhileItWaits() throws Exception {
    CompletableFuture<Void> shown = new CompletableFuture<>();
    StringWriter err =
        new StringWriter() {
          @Override
          public void flush() {
            if (toString().contains("1 of 2 changes are made.")) {
              shown.complete(null);
            }
          }
        };
    Broker slow =
        proxy(
            Broker.class,
            (self, method, arguments) -> {
              Object result = method.invoke(cluster.broker, arguments);
              return method.getName().equals("changeCatalog")
                      && arguments[0] instanceof CatalogChange.DeclareQueue
                  ? shown.thenCompose(done -> (CompletableFuture<?>) result)
                  : result;
            });
    Path file =
        Files.writeString(
            directory.resolve("definitions.json"),
            """
            {"vhosts": [{"name": "shop"}], "queues": [{"vhost": "shop", "name": "orders"}]}
            """);

    int code = run(slow, AcceptingBridges.INSTANCE, err, "definitions", "import", file.toString());

    assertThat(code).as(err.toString()).isZero();
    assertThat(err.toString()).contains("1 of 2 changes are made.");
    assertThat(out.toString()).contains("Imported.").doesNotContain("changes are made");
  }

  @Test
  void theStartOfAMigrationGetsItsAnswerAfterTheTimeoutOfRequests() throws Exception {
    Migrations slow =
        proxy(
            Migrations.class,
            (self, method, arguments) ->
                CompletableFuture.supplyAsync(
                    () -> {
                      throw new RefusedException(
                          RefusedException.Reason.PRECONDITION_FAILED, "the late answer");
                    },
                    CompletableFuture.delayedExecutor(
                        10 * REQUEST_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)));
    Bridges bridges =
        proxy(
            Bridges.class,
            (self, method, arguments) ->
                method.getName().equals("migrations")
                    ? slow
                    : method.invoke(AcceptingBridges.INSTANCE, arguments));
    Path password = Files.writeString(directory.resolve("password"), "secret\n");
    StringWriter err = new StringWriter();

    run(
        cluster.broker,
        bridges,
        err,
        "migrate",
        "start",
        "http://admin@127.0.0.1:1",
        "--password-file",
        password.toString());

    assertThat(err.toString()).contains("the late answer");
  }

  @ParameterizedTest
  @CsvSource({
    "finish, FINISHING, FINISHED, 0",
    "finish, FINISHING, ABORTED, 1",
    "finish --wait=1ms, FINISHING, FINISHING, 1",
    "finish --no-wait, FINISHING, FINISHING, 0",
    "abort --force, ABORTING, ABORTED, 0",
    "abort --force --wait=1ms, ABORTING, ABORTING, 1"
  })
  void theEndOfAMigrationSucceedsOnlyWhenItIsReached(
      String command, MigrationParameter.Phase first, MigrationParameter.Phase last, int expected)
      throws Exception {
    AtomicInteger reads = new AtomicInteger();
    Migrations migrations =
        proxy(
            Migrations.class,
            (self, method, arguments) ->
                switch (method.getName()) {
                  case "state" ->
                      new Migrations.State(
                          "rabbit",
                          reads.incrementAndGet() < 5 ? first : last,
                          1,
                          List.of(),
                          List.of(),
                          List.of());
                  case "report" -> new Migrations.Report(null, List.of(), List.of());
                  default -> CompletableFuture.completedFuture(null);
                });
    Bridges bridges =
        proxy(
            Bridges.class,
            (self, method, arguments) ->
                method.getName().equals("migrations")
                    ? migrations
                    : CompletableFuture.completedFuture(List.of()));
    StringWriter err = new StringWriter();
    requestTimeout = Duration.ofMinutes(1);

    int code = run(new InMemoryCluster().store(1), bridges, err, ("migrate " + command).split(" "));

    assertThat(out.toString()).as("%s", err).contains("is " + last.label());
    assertThat(code).as("%s", err).isEqualTo(expected);
  }

  @Test
  void aNewShovelIsCreatedAlsoIfItsCallIsRepeated() throws Exception {
    AtomicInteger starts = new AtomicInteger();
    Bridges bridges =
        proxy(
            Bridges.class,
            (self, method, arguments) ->
                method.getName().equals("awaitStart") && starts.incrementAndGet() == 1
                    ? CompletableFuture.failedFuture(
                        new RefusedException(RefusedException.Reason.UNAVAILABLE, "busy"))
                    : method.invoke(AcceptingBridges.INSTANCE, arguments));
    StringWriter err = new StringWriter();
    requestTimeout = Duration.ofMinutes(1);

    run(cluster.broker, bridges, err, "bridge", "set", "copy", "src-queue=in");

    assertThat(starts).as("%s", err).hasValue(2);
    assertThat(out.toString()).as("%s", err).isEqualTo("shovel copy is created\n");
  }

  private int run(Broker broker, Bridges bridges, StringWriter err, String... args)
      throws Exception {
    Path key = Files.writeString(directory.resolve("operator.key"), "secret");
    try (Services services =
            Services.create(
                TestCluster.ANY_PORT.with(AdminSettings.REQUEST_TIMEOUT, requestTimeout),
                broker,
                new InMemoryCluster().status(1),
                TestCluster.NO_MESSAGES,
                bridges,
                OperatorKey.read(key),
                () -> true);
        AdminServer server = AdminServer.start("127.0.0.1", null, services)) {
      Map<String, String> environment =
          Map.of(
              Quorate.ENVIRONMENT_VARIABLE,
              "127.0.0.1:%1$d,localhost:%1$d".formatted(server.port()),
              "QUORATE_KEY",
              key.toString());
      return Quorate.run(
          args, new PrintWriter(out), new PrintWriter(err), environment, Terminal.NONE);
    }
  }

  private static <T> T proxy(Class<T> type, InvocationHandler handler) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }
}
