package io.quorate.node;

import io.quorate.admin.OperatorKey;
import io.quorate.admin.grpc.AdminServer;
import io.quorate.admin.http.HttpApi;
import io.quorate.admin.http.HttpSettings;
import io.quorate.admin.service.LocalReports;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.diagnosis.AuditFiles;
import io.quorate.admin.service.diagnosis.ClusterAudit;
import io.quorate.admin.service.diagnosis.ClusterReport;
import io.quorate.admin.service.diagnosis.Doctor;
import io.quorate.admin.service.flows.Flows;
import io.quorate.admin.service.map.Cartographer;
import io.quorate.admin.service.settings.ClusterConfiguration;
import io.quorate.admin.service.settings.LocalSettings;
import io.quorate.admin.service.stories.MessageSearch;
import io.quorate.frontend.core.admin.AdminMessages;
import io.quorate.logins.OpenIdClient;
import io.quorate.node.config.Configuration;
import io.quorate.node.config.NodeSettings;
import io.quorate.raftqueue.api.admin.Bridges;
import io.quorate.raftqueue.api.login.SignOn;
import io.quorate.raftqueue.cluster.ClusterMember;
import io.quorate.raftqueue.cluster.health.Watchdog;
import io.quorate.raftqueue.thread.LoopProgress;
import io.quorate.raftqueue.thread.Progress;
import io.quorate.raftqueue.tls.ServerTls;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The admin API and the HTTP API of a node. A broker for tests starts them when it is asked for a
 * port: most tests need neither, and they take a good part of its start time. Thread-safe.
 */
final class Administration implements AutoCloseable {

  private final Configuration settings;
  private final Path data;
  private final @Nullable ServerTls tls;
  private final ClusterMember member;
  private final RunningNode node;
  private final Bridges bridges;
  private final ReportFiles report;
  private final LocalSettings liveSettings;
  private final BooleanSupplier isScraped;
  private final Supplier<String> anonymousScraper;
  private @Nullable AuditFiles audit;
  private volatile @Nullable Services services;
  private @Nullable AdminServer admin;
  private @Nullable HttpApi api;
  private volatile boolean isClosed;
  private volatile boolean hasUsers;

  /**
   * @param data the data directory, which gets the operator key and the audit files
   * @param tls null without encryption
   */
  Administration(
      Configuration settings,
      Path data,
      @Nullable ServerTls tls,
      ClusterMember member,
      RunningNode node,
      Bridges bridges,
      ReportFiles report,
      LocalSettings liveSettings,
      BooleanSupplier isScraped,
      Supplier<String> anonymousScraper) {
    this.settings = settings;
    this.data = data;
    this.tls = tls;
    this.member = member;
    this.node = node;
    this.bridges = bridges;
    this.report = report;
    this.liveSettings = liveSettings;
    this.isScraped = isScraped;
    this.anonymousScraper = anonymousScraper;
  }

  /**
   * Starts to listen, unless this was done before.
   *
   * @throws IOException if a port is in use, or the key cannot be read
   */
  synchronized void start() throws IOException {
    if (isClosed || api != null) {
      return;
    }
    String host = settings.get(NodeSettings.BIND_HOST);
    OperatorKey key = OperatorKey.readOrCreate(data.resolve(NodeAssembly.OPERATOR_KEY));
    AdminMessages messages = new AdminMessages(member.broker(), settings.settings());
    Services shared =
        Services.create(
            settings.settings(),
            member.broker(),
            member.status(),
            messages,
            bridges,
            key,
            () -> hasUsers);
    services = shared;
    audit = new AuditFiles(data, member.status().nodeId());
    new ClusterAudit(shared).offer(audit);
    new ClusterReport(shared).offer(report);
    MessageSearch.offer(shared);
    Cartographer.offer(shared);
    Flows.offer(shared);
    ClusterConfiguration.offer(shared, liveSettings);
    Doctor.offer(shared, isScraped, anonymousScraper);
    new LocalReports(shared, node).start();
    admin = AdminServer.start(host, tls, shared);
    int maxConnections = settings.get(NodeSettings.HTTP_MAX_CONNECTIONS);
    SignOn signOn = OpenIdClient.of(settings.settings());
    HttpApi started = HttpApi.start(host, tls, maxConnections, shared, node, signOn);
    node.addListener(tls == null ? "http" : "https", host, started.port());
    int plainPort = settings.get(HttpSettings.PLAIN_PORT);
    if (plainPort != 0) {
      node.addListener("http", host, plainPort);
    }
    api = started;
    watch("connections to the HTTP API", new LoopProgress(started.loop()));
    watch("connections to the admin API", new LoopProgress(admin.loop()));
    watch("administration", Progress.ofPool(shared.executor()));
  }

  private void watch(String name, Progress thread) {
    member
        .watchdog()
        .watchThreads(
            Watchdog.Role.ADMINISTRATION, name, () -> isClosed ? List.of() : List.of(thread));
  }

  /** The node has the users of its cluster, so it can tell that a login is wrong. */
  void onUsersKnown() {
    hasUsers = true;
  }

  /** Null before the start. Takes no lock. */
  @Nullable Services services() {
    return services;
  }

  /** Of the gRPC API. */
  synchronized int adminPort() {
    startOnDemand();
    return Objects.requireNonNull(admin).port();
  }

  /** Of the HTTP API. */
  synchronized int apiPort() {
    startOnDemand();
    return Objects.requireNonNull(api).port();
  }

  private void startOnDemand() {
    if (isClosed && api == null) {
      throw new IllegalStateException("the node is closed");
    }
    try {
      start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The ports stay known. */
  @Override
  public synchronized void close() {
    isClosed = true;
    if (api != null) {
      api.close();
    }
    if (admin != null) {
      admin.close();
    }
    if (services != null) {
      services.close();
    }
    if (audit != null) {
      audit.close();
    }
  }
}
