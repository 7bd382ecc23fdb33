package io.quorate.frontend.server;

import static io.quorate.testing.Polling.within;

import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.quorate.frontend.core.AmqpSettings;
import io.quorate.frontend.core.events.Monitoring;
import io.quorate.frontend.message.DeathHeaders;
import io.quorate.frontend.transform.Transformation;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.login.LoginBackends;
import io.quorate.raftqueue.api.rights.PasswordHash;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.cluster.ClusterMember;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import io.quorate.raftqueue.limits.LimitSettings;
import io.quorate.raftqueue.queue.storage.PagingSettings;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.raftqueue.system.FreePort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** A broker of one node in this process: a real store on disk, a real server on loopback. */
public final class TestBroker implements AutoCloseable {

  /** Below the default, so that the tests of this limit need not send 16 MiB each. */
  public static final int MAX_MESSAGE_BYTES = 1 << 20;

  private final Path dir;
  private final ClusterMember store;
  public final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  public final FrontendServer server;

  public TestBroker(UnaryOperator<SettingValues> settings) throws Exception {
    this(settings, config -> config);
  }

  /** A broker whose store may hold so many bytes of messages in memory, and pages nothing out. */
  public static TestBroker withResidentBytes(long bytes) throws Exception {
    return new TestBroker(
        config -> config,
        store ->
            store
                .with(LimitSettings.MEMORY_ALARM_BYTES, bytes)
                .with(PagingSettings.PAGE_OUT_BYTES, 1L << 40));
  }

  /** A broker with so much memory for each direction, which soon gives up on stalled clients. */
  public static TestBroker withMemoryBudget(long bytes) throws Exception {
    return new TestBroker(
        config -> config.with(AmqpSettings.SEND_TIMEOUT, Duration.ofSeconds(9)),
        store -> store.with(LimitSettings.MEMORY_BUDGET_BYTES, bytes));
  }

  /** A broker whose queues are in several shards, in turn. */
  public static TestBroker withShards(int shards) throws Exception {
    return new TestBroker(config -> config, store -> store.with(ClusterSettings.SHARDS, shards));
  }

  public TestBroker(
      UnaryOperator<SettingValues> settings, UnaryOperator<ClusterConfig> storeSettings)
      throws Exception {
    dir = Files.createTempDirectory("quorate-amqp-test");
    int raftPort = FreePort.reserve();
    store =
        ClusterMember.open(
            storeSettings.apply(
                ClusterConfig.of(
                    "test", 1, List.of(new ClusterConfig.Node(1, "127.0.0.1", raftPort)), dir)),
            registry,
            new DeathHeaders(),
            LoginBackends.NONE);
    store.checkTransformations(Transformation::problem);
    awaitReady();
    putUser("guest", Set.of(UserDefinition.ADMINISTRATOR), Map.of("/", Permissions.ALL));
    server =
        FrontendServer.start(
            "127.0.0.1",
            settings.apply(defaults()),
            null,
            store.broker(),
            registry,
            Monitoring.NONE);
  }

  /** A further server on this store, which reaches the store through another broker. */
  public FrontendServer serverWith(UnaryOperator<Broker> between) throws Exception {
    return FrontendServer.start(
        "127.0.0.1",
        defaults(),
        null,
        between.apply(store.broker()),
        new SimpleMeterRegistry(),
        Monitoring.NONE);
  }

  /** Creates or replaces a user, whose password is its name. */
  public void putUser(String name, Set<String> tags, Map<String, Permissions> permissions)
      throws Exception {
    UserDefinition known = store.broker().catalog().user(name);
    changeCatalog(
        new CatalogChange.PutUser(
            new UserDefinition(
                name,
                PasswordHash.ofRandom(name),
                tags,
                permissions,
                Map.of(),
                known == null ? UserDefinition.NEW : known.revision())));
  }

  public void changeCatalog(CatalogChange command) throws Exception {
    store.broker().changeCatalog(command).get(30, TimeUnit.SECONDS);
  }

  private void awaitReady() {
    within(Duration.ofMinutes(1)).alias("the broker is ready").until(store::ready);
  }

  private static SettingValues defaults() {
    return SettingValues.DEFAULTS
        .with(AmqpSettings.PORT, 0)
        .with(AmqpSettings.MAX_MESSAGE, (long) (MAX_MESSAGE_BYTES));
  }

  public Broker queues() {
    return store.broker();
  }

  public int maxMessageBytes() {
    return MAX_MESSAGE_BYTES;
  }

  public int port() {
    return server.port();
  }

  /** A factory for the ordinary Java client, without its recovery. */
  public ConnectionFactory factory() {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setHost("127.0.0.1");
    factory.setPort(port());
    factory.setAutomaticRecoveryEnabled(false);
    factory.setChannelRpcTimeout(20_000);
    return factory;
  }

  public Connection connect() throws Exception {
    return factory().newConnection("test");
  }

  public double count(String counter) {
    return registry.get(counter).counter().count();
  }

  @Override
  public void close() throws IOException {
    server.close();
    store.close();
    try (Stream<Path> files = Files.walk(dir)) {
      files.sorted(Comparator.reverseOrder()).forEach(file -> file.toFile().delete());
    }
  }
}
