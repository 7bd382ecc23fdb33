package io.quorate.raftqueue.raft.ratis;

import io.quorate.raftqueue.link.route.Route;
import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.raft.RaftNode;
import io.quorate.raftqueue.raft.ReplicaSummary;
import io.quorate.raftqueue.raft.ReplicatedState;
import io.quorate.raftqueue.raft.election.ElectionClock;
import io.quorate.raftqueue.raft.election.Floor;
import io.quorate.raftqueue.raft.election.Suspects;
import io.quorate.raftqueue.raft.ratis.group.ElectionCandidate;
import io.quorate.raftqueue.raft.ratis.group.ElectionTimer;
import io.quorate.raftqueue.raft.ratis.group.GroupRegistry;
import io.quorate.raftqueue.raft.ratis.group.PeerPings;
import io.quorate.raftqueue.raft.ratis.group.RaftRpcFactory;
import io.quorate.raftqueue.raft.ratis.group.RatisGroup;
import io.quorate.raftqueue.raft.ratis.group.RatisProperties;
import io.quorate.raftqueue.raft.ratis.group.VoteChannels;
import io.quorate.raftqueue.raft.ratis.internals.RatisCalls;
import io.quorate.raftqueue.raft.ratis.internals.RatisInternals;
import io.quorate.raftqueue.raft.ratis.peers.PeerAddresses;
import io.quorate.raftqueue.raft.ratis.peers.RaftIdentity;
import io.quorate.raftqueue.raft.ratis.peers.RatisConfig;
import io.quorate.raftqueue.raft.ratis.storage.PeerIds;
import io.quorate.raftqueue.raft.ratis.stream.StreamNegotiator;
import io.quorate.raftqueue.system.DurableFiles;
import io.quorate.raftqueue.system.FileHandles;
import io.quorate.raftqueue.system.GroupNames;
import io.quorate.raftqueue.thread.DaemonThreads;
import io.quorate.raftqueue.tls.ClusterKey;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.thirdparty.com.google.common.base.Throwables;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandler;
import org.apache.ratis.util.ExitUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Raft server of a node on Apache Ratis. Its port serves Raft, the streams of leaders and the
 * services given to {@link #create}.
 */
public final class RatisNode implements RaftNode {
  private static final Logger LOG = LoggerFactory.getLogger(RatisNode.class);
  private static final int CLOSE_TIMEOUT_MS = 4500;

  /** Prefix of the directory of a removed replica, until it is deleted. */
  private static final String REMOVED_PREFIX = "removed-";

  /** The directory that Ratis searches for groups, and that stays empty. */
  static final String NO_GROUPS = "none";

  private final RatisConfig config;
  private final RaftServer server;
  private final GroupRegistry registry;
  private final List<RatisGroup> groups = new CopyOnWriteArrayList<>();

  private final PeerAddresses addresses;
  private final VoteChannels channels;
  private final ScheduledThreadPoolExecutor background;
  private final List<ElectionCandidate> candidates = new CopyOnWriteArrayList<>();
  private final ElectionClock clock = new ElectionClock(ElectionTimer::nowMs);
  private final Suspects suspects = new Suspects();
  private final PeerPings pings = new PeerPings();
  private final ElectionTimer electionTimer;
  private LongSupplier reservedBytes = () -> 0;
  private boolean started;
  private boolean closed;

  private RatisNode(
      RatisConfig config,
      PeerAddresses addresses,
      VoteChannels channels,
      RaftServer server,
      GroupRegistry registry) {
    this.config = config;
    this.addresses = addresses;
    this.channels = channels;
    this.server = server;
    this.registry = registry;
    this.background = new ScheduledThreadPoolExecutor(1, DaemonThreads.named("raft-background"));
    background.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);

    this.electionTimer = new ElectionTimer(config.limits(), clock, candidates);
  }

  /**
   * Creates a node. The port opens with {@link #start}.
   *
   * @param services further gRPC services on the port, built with the gRPC classes shaded into
   *     Ratis
   * @param protocols further protocols on the port, see {@link StreamNegotiator}
   * @throws IOException if the data directory cannot be created
   */
  public static RatisNode create(
      RatisConfig config,
      List<ServerServiceDefinition> services,
      Map<String, Supplier<ChannelHandler>> protocols)
      throws IOException {
    RatisLibrary.prepare();
    Files.createDirectories(config.dataDirectory());
    ReplicaFiles.finishMoves(config.dataDirectory());
    for (Path path : DurableFiles.list(config.dataDirectory())) {
      if (path.getFileName().toString().startsWith(REMOVED_PREFIX)) {
        DurableFiles.delete(path);
      }
    }
    PeerAddresses addresses = new PeerAddresses();
    config.peers().forEach(peer -> addresses.put(peer.node(), peer.host(), peer.port()));
    GroupRegistry registry = new GroupRegistry();
    RaftIdentity identity = new RaftIdentity(config);

    AppendReceiver receiver = new AppendReceiver(registry, identity);
    ClusterKey key = config.key();
    if (key != null) {
      key.onRevocation(addresses::reconnect);
    }
    StreamNegotiator streams =
        new StreamNegotiator(receiver, RatisProperties.MAX_MESSAGE_BYTES, key, protocols);
    streams.fitTo(FileHandles.limitOfProcess(), registry::size);
    Parameters parameters = new Parameters();
    VoteChannels channels = new VoteChannels(addresses, identity, key);
    RaftRpcFactory.set(parameters, registry, channels);
    GrpcConfigKeys.Server.setServicesCustomizer(
        parameters,
        (builder, types) -> {
          services.forEach(builder::addService);
          return streams
              .serve(builder)
              .callExecutor(RaftRpcInterceptor::executorFor)
              .intercept(new RaftRpcInterceptor(registry, identity));
        });
    RaftProperties properties = RatisProperties.create(config);
    // Ratis starts all groups in its storage directory with the members in their logs, and with
    // none
    // if a log is empty. start() adds the groups with their configured members, so Ratis must find
    // an empty directory here.
    RatisProperties.setStorage(properties, config.dataDirectory().resolve(NO_GROUPS));
    RaftServer server =
        RaftServer.newBuilder()
            .setServerId(PeerIds.peerId(config.node()))
            .setOption(RaftStorage.StartupOption.RECOVER)
            .setStateMachineRegistry(id -> registry.get(id).machine())
            .setProperties(properties)
            .setParameters(parameters)
            .build();
    receiver.setServer(server);
    GroupStarter.prepare(server);
    RatisProperties.setStorage(server.getProperties(), config.dataDirectory());
    return new RatisNode(config, addresses, channels, server, registry);
  }

  @Override
  public void addPeer(int node, String host, int port) {
    addresses.put(node, host, port);
  }

  /** Changes the way to a node, and closes the connections on the earlier one. Thread-safe. */
  public void setRoute(int node, Route route) {
    addresses.setRoute(node, route);
  }

  @Override
  public synchronized void reserveDiskSpace(LongSupplier bytes) {
    reservedBytes = bytes;
  }

  @Override
  public synchronized RaftGroup addGroup(int id, ReplicatedState state) {
    RatisGroup group =
        new RatisGroup(
            id,
            groupId(id),
            config,
            addresses,
            server,
            state,
            clock,
            suspects,
            pings,
            electionTimer::wake,
            background);
    group.setReservedBytes(reservedBytes);
    GroupNames.add(group.groupId().toString(), id);
    registry.add(group);
    return group;
  }

  @Override
  public synchronized void startGroup(RaftGroup added, List<Integer> founders) throws IOException {
    load((RatisGroup) added, founders);
  }

  @Override
  public synchronized void startGroups(Map<RaftGroup, List<Integer>> founders) throws IOException {
    GroupStarter.startAll(
        founders.entrySet(), group -> load((RatisGroup) group.getKey(), group.getValue()));
  }

  /** Runs on several threads at once, while the caller of all holds this node's lock. */
  private void load(RatisGroup group, List<Integer> founders) throws IOException {
    files(group.id()).repair();
    group.members().setJoins(founders.isEmpty());
    // With all nodes as members a replica that joins can vote before it is a member. The leader may
    // die when only a part of the members knows that this one was added: they need its vote.
    List<RaftPeer> voters = founders.isEmpty() ? addresses.all() : addresses.members(founders);
    RaftClientReply reply;
    try {
      reply =
          server.groupManagement(
              GroupManagementRequest.newAdd(
                  ClientId.randomId(),
                  server.getId(),
                  group.calls().next(),
                  org.apache.ratis.protocol.RaftGroup.valueOf(group.groupId(), voters),
                  false));
    } catch (IOException e) {
      // Ratis says only that it has failed, and leaves the damage of a log to the first cause.
      Throwable first = Throwables.getRootCause(e);
      throw new IOException(
          "cannot start the replica in " + directory(group) + ": " + first.getMessage(), e);
    }
    if (!reply.isSuccess()) {
      throw new IOException(
          "cannot start group " + group.id() + ": " + RatisCalls.failureReason(reply, null));
    }
    ElectionCandidate candidate =
        new ElectionCandidate(group, server.getDivision(group.groupId()), config, pings);
    candidate.start();
    group.election().start(founders.indexOf(config.node()) > 0);
    group.setStarted();
    groups.add(group);
    candidates.add(candidate);
    electionTimer.wake();
  }

  @Override
  public synchronized void removeGroup(RaftGroup leaving) throws IOException {
    closeGroup(leaving);
    Path directory = directory(leaving);
    Path removed = directory.resolveSibling(REMOVED_PREFIX + directory.getFileName());
    moveFiles(leaving.id(), removed);
    DurableFiles.delete(removed);
  }

  /** As {@link #removeGroup}, but leaves the files. */
  public synchronized void closeGroup(RaftGroup leaving) throws IOException {
    RatisGroup group = (RatisGroup) leaving;
    group.prepareClose();
    groups.remove(group);
    candidates.removeIf(candidate -> candidate.group() == group);
    server.groupManagement(
        GroupManagementRequest.newRemove(
            ClientId.randomId(),
            server.getId(),
            group.calls().next(),
            group.groupId(),
            false,
            false));
    registry.remove(group);
  }

  /** Moves the files of a replica that does not run. Its term and its vote stay. */
  public synchronized void moveFiles(int id, Path target) throws IOException {
    files(id).moveTo(target);
  }

  @Override
  public boolean isStored(int id) throws IOException {
    return files(id).exist();
  }

  private ReplicaFiles files(int id) {
    return new ReplicaFiles(directory(id));
  }

  private Path directory(int id) {
    return config.dataDirectory().resolve(groupId(id).getUuid().toString());
  }

  @Override
  public synchronized @Nullable ReplicaSummary summarize(int id) throws IOException {
    ReplicaFiles files = files(id);
    if (!files.exist()) {
      return null;
    }
    RatisGroup running = groups.stream().filter(group -> group.id() == id).findAny().orElse(null);
    return running == null ? files.read() : files.summarize(running);
  }

  @Override
  public void setFloor(int id, long term, long index) throws IOException {
    files(id).setFloor(Floor.entry(term, index));
  }

  @Override
  public void continueAlone(int id) throws IOException {
    ReplicaFiles files = files(id);
    files.setOnlyMember(files.read(), addresses.members(List.of(config.node())).get(0));
    files.setFloor(Floor.NO_ENTRY);
  }

  @Override
  public Path setAside(int id) throws IOException {
    Path directory = directory(id);
    Path target = directory.resolveSibling("replaced-" + directory.getFileName());
    files(id).moveTo(target);
    return target;
  }

  @Override
  public void refuse(Set<Integer> nodes) {
    registry.refuse(nodes);
  }

  private RaftGroupId groupId(int id) {
    return groupId(config.cluster(), id);
  }

  public static RaftGroupId groupId(String cluster, int id) {
    String name = "quorate/" + cluster + "/" + id;
    return RaftGroupId.valueOf(UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8)));
  }

  /**
   * Opens the port.
   *
   * @throws IOException if the port is in use; the node must be closed then
   */
  @Override
  public synchronized void start() throws IOException {
    if (started || closed) {
      throw new IllegalStateException("the node was started or closed before");
    }
    started = true;
    try {
      server.start();
    } catch (ExitUtils.ExitException e) {
      ExitUtils.clear();
      Throwable cause = e.getCause();
      throw new IOException(
          "cannot listen on "
              + config.bindHost()
              + ":"
              + config.self().port()
              + ": "
              + (cause == null ? e.getMessage() : cause.getMessage()),
          e);
    }
    RatisInternals.stopPauseMonitor(server);
    electionTimer.start();
  }

  @Override
  public void reachable(int node, boolean reachable) {
    if (reachable) {
      try {
        background.execute(() -> channels.reconnect(PeerIds.peerId(node)));
      } catch (RejectedExecutionException e) {
        // This node has stopped.
      }
    }
    pings.setReachable(node, reachable);
    electionTimer.wake();
    wakeGroups();
  }

  @Override
  public void wakeGroups() {
    groups.forEach(group -> group.sleep().use());
  }

  @Override
  public void onPing(int node, int nextInMs) {
    pings.onPing(node, nextInMs);
  }

  @Override
  public long repeatedPauseMs() {
    return clock.repeatedPauseMs();
  }

  @Override
  public int promiseMs() {
    int longest = 0;
    for (RatisGroup group : groups) {
      longest = Math.max(longest, group.election().promiseMs());
    }
    return longest;
  }

  /** Returns the directory with the files of a group. */
  public Path directory(RaftGroup group) {
    return directory(group.id());
  }

  @Override
  public synchronized void close() {
    if (closed) {
      return;
    }
    closed = true;
    electionTimer.close();
    groups.forEach(RatisGroup::prepareClose);
    channels.close();
    background.shutdown();
    Thread closer = DaemonThreads.of(this::closeServer, "raft-close");
    closer.start();
    try {
      closer.join(CLOSE_TIMEOUT_MS);
      if (closer.isAlive()) {
        LOG.warn("Raft not closed within {} ms, continuing without it", CLOSE_TIMEOUT_MS);
      }
      background.awaitTermination(100, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void closeServer() {
    try {
      server.close();
    } catch (IOException | RuntimeException e) {
      LOG.warn("failed to close Raft cleanly: {}", e.toString());
    }
  }
}
