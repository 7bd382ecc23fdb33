package io.quorate.node;

import com.sun.management.UnixOperatingSystemMXBean;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.quorate.admin.service.LocalNode;
import io.quorate.admin.service.NodeUsage;
import io.quorate.frontend.core.AmqpSettings;
import io.quorate.raftqueue.api.admin.ClientConnections;
import io.quorate.raftqueue.api.admin.ClientConnections.ClientConnection;
import io.quorate.raftqueue.limits.LimitSettings;
import io.quorate.raftqueue.settings.SettingValues;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What the HTTP API shows of this node: its metrics, its ports, its clients. Thread-safe. */
final class RunningNode implements LocalNode {

  private static final int PAGE_BYTES = 4096;

  /** Before the node accepts clients. */
  private static final ClientConnections NO_CONNECTIONS =
      new ClientConnections() {
        @Override
        public CompletableFuture<List<ClientConnection>> list() {
          return CompletableFuture.completedFuture(List.of());
        }

        @Override
        public CompletableFuture<Boolean> close(String name, String reason) {
          return CompletableFuture.completedFuture(false);
        }
      };

  private final String clusterName;
  private final MeterRegistry metrics;
  private final SettingValues settings;
  private final @Nullable Path manual = findManual();

  /** By name, because a search of the registry visits all its meters. */
  private final Map<String, Meter> counters = new ConcurrentHashMap<>();

  private volatile ClientConnections connections = NO_CONNECTIONS;
  private volatile List<Listener> listeners = List.of();

  RunningNode(String clusterName, MeterRegistry metrics, SettingValues settings) {
    this.clusterName = clusterName;
    this.metrics = metrics;
    this.settings = settings;
    gauge("memory.process.bytes", "Memory of the process", RunningNode::processBytes);
    gauge(
        "memory.process.limit.bytes",
        "Memory of the process at which the memory alarm begins",
        () -> memoryLimit(processBytes()));
    gauge(
        "disk.free.limit.bytes",
        "Free disk space at which the disk alarm begins",
        () -> settings.get(LimitSettings.DISK_FREE_LIMIT));
  }

  private void gauge(String name, String description, Supplier<Number> value) {
    Gauge.builder("quorate." + name, value).description(description).register(metrics);
  }

  private long memoryLimit(long processBytes) {
    return Math.max(
        processBytes,
        processBytes
            - gauge("quorate.memory.resident.bytes")
            + LimitSettings.memoryAlarmBytes(settings));
  }

  void addListener(String protocol, String host, int port) {
    List<Listener> more = new ArrayList<>(listeners);
    more.add(new Listener(protocol, host, port));
    listeners = List.copyOf(more);
  }

  void setConnections(ClientConnections served) {
    connections = served;
  }

  @Override
  public String clusterName() {
    return clusterName;
  }

  @Override
  public ClientConnections connections() {
    return connections;
  }

  @Override
  public List<Listener> listeners() {
    return listeners;
  }

  @Override
  public @Nullable Path manual() {
    return manual;
  }

  /** The start script names the installation, and deploy/manual/add-site puts the site there. */
  private static @Nullable Path findManual() {
    String home = System.getenv("QUORATE_HOME");
    Path site = home == null ? null : Path.of(home, "manual", "site");
    return site != null && Files.isDirectory(site) ? site : null;
  }

  @Override
  public int maxConnections() {
    return settings.get(AmqpSettings.MAX_CONNECTIONS);
  }

  @Override
  public NodeUsage usage(
      String name, List<ClientConnection> connections, Map<String, Long> messages) {
    long process = processBytes();
    @Nullable UnixOperatingSystemMXBean system =
        ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
            ? unix
            : null;
    return new NodeUsage(
        ManagementFactory.getRuntimeMXBean().getUptime(),
        Long.toString(ProcessHandle.current().pid()),
        Runtime.getRuntime().availableProcessors(),
        process,
        memoryLimit(process),
        gauge("quorate.disk.free.bytes"),
        settings.get(LimitSettings.DISK_FREE_LIMIT),
        system == null ? 0 : system.getOpenFileDescriptorCount(),
        system == null ? 0 : system.getMaxFileDescriptorCount(),
        ManagementFactory.getThreadMXBean().getThreadCount(),
        connections.size(),
        connections.stream().mapToInt(one -> one.channels().size()).sum(),
        listeners().stream()
            .map(one -> new NodeUsage.Port(name, one.protocol(), one.host(), one.port(), Map.of()))
            .toList(),
        messages,
        churn(),
        Map.of("accepted", count("logins.accepted"), "refused", count("logins.refused")));
  }

  @Override
  public Map<String, Long> churn() {
    return Map.of(
        "connection_created",
        count("connections.opened"),
        "connection_closed",
        count("connections.closed"),
        "channel_created",
        count("channels.opened"),
        "channel_closed",
        count("channels.closed"),
        "queue_declared",
        count("queues.declared"),
        "queue_created",
        count("new.queues"),
        "queue_deleted",
        total("quorate.queues.deleted"));
  }

  private long gauge(String name) {
    Gauge gauge = metrics.find(name).gauge();
    return gauge == null ? 0 : (long) gauge.value();
  }

  private long count(String name) {
    return total("quorate.amqp." + name);
  }

  private long total(String name) {
    Meter counter = counters.computeIfAbsent(name, same -> metrics.find(name).meter());
    return counter == null ? 0 : (long) counter.measure().iterator().next().getValue();
  }

  /** What the process has in memory; the heap if the system does not tell. */
  private static long processBytes() {
    try {
      String[] pages = Files.readString(Path.of("/proc/self/statm")).split(" ");
      return Long.parseLong(pages[1]) * PAGE_BYTES;
    } catch (IOException | RuntimeException e) {
      return Runtime.getRuntime().totalMemory();
    }
  }
}
