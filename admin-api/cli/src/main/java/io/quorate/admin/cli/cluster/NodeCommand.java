package io.quorate.admin.cli.cluster;

import io.quorate.admin.EnumNames;
import io.quorate.admin.cli.client.AdminClient;
import io.quorate.admin.cli.client.AdminException;
import io.quorate.admin.cli.command.CommandGroup;
import io.quorate.admin.cli.command.Waiting;
import io.quorate.admin.cli.text.Durations;
import io.quorate.admin.cli.text.Table;
import io.quorate.admin.cli.text.Words;
import io.quorate.admin.v1.ClusterServiceGrpc;
import io.quorate.admin.v1.GetStatusRequest;
import io.quorate.admin.v1.GetStatusResponse;
import io.quorate.admin.v1.Move;
import io.quorate.admin.v1.Node;
import io.quorate.admin.v1.NodeState;
import io.quorate.admin.v1.SetNodeStateRequest;
import io.quorate.admin.v1.SetNodeStateResponse;
import io.quorate.admin.v1.Usage;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code quorate node …} */
@Command(
    name = "node",
    description = {
      "List, drain, replace and remove nodes.",
      "",
      "A new node joins when it starts with --cluster-join and the address of another node."
    })
public final class NodeCommand extends CommandGroup {

  private static final long POLL_MS = 200;

  /** Jobs can take hours, and each count walks through all consumers of the node. */
  private static final long JOBS_POLL_MS = 1_000;

  @Command(
      name = "list",
      description = {
        "List the nodes with their replicas and leaders.",
        "",
        "MEMORY: of its limit. FREE: disk space. CLIENTS: connections. UP: since its start. '-':"
            + " the node did not reply in time."
      })
  void list() {
    GetStatusRequest request = GetStatusRequest.newBuilder().setUsage(true).build();
    GetStatusResponse reply = root.call(ClusterServiceGrpc.getGetStatusMethod(), request);
    root.print(reply, table(reply.getNodesList(), true)::print);
  }

  static Table<Node> table(List<Node> nodes, boolean withUsage) {
    Table<Node> table =
        new Table<>(nodes)
            .right("NODE", Node::getId)
            .left("ADDRESS", node -> node.getHost() + ":" + node.getRaftPort())
            .left("STATE", NodeCommand::state);
    if (withUsage) {
      table
          .right(
              "MEMORY",
              usage(of -> of.getMemoryBytes() * 100 / Math.max(1, of.getMemoryLimitBytes()) + " %"))
          .right("FREE", usage(of -> (of.getDiskFreeBytes() >> 30) + " GiB"))
          .right("CLIENTS", usage(Usage::getConnections))
          .right("UP", usage(of -> Durations.text(Duration.ofMillis(of.getUptimeMs()))));
    }
    return table
        .left("REPLICAS", node -> groups(node.getReplicasList()))
        .left("LEADS", node -> groups(node.getLeadsList()));
  }

  private static String state(Node node) {
    return (node.getReachable() ? "up" : "down")
        + (node.getState() == NodeState.NODE_STATE_ACTIVE
            ? ""
            : ", " + EnumNames.of(node.getState()))
        + (node.getState() == NodeState.NODE_STATE_STANDBY ? ", " + lag(node) : "");
  }

  private static String lag(Node node) {
    return node.hasStandbyLagMs()
        ? String.format(Locale.ROOT, "%.1f s behind", node.getStandbyLagMs() / 1e3)
        : "not caught up";
  }

  private static String groups(List<Integer> groups) {
    return groups.isEmpty()
        ? "-"
        : groups.stream().map(ShardCommand::name).collect(Collectors.joining(", "));
  }

  private static Function<Node, Object> usage(Function<Usage, Object> cell) {
    return node -> node.hasUsage() ? cell.apply(node.getUsage()) : "-";
  }

  @Command(
      name = "drain",
      description = {
        "Let a node lead no shards and take no new jobs, and wait until it can be stopped.",
        "",
        "It keeps its replicas and its clients. Its consumers get no new messages of a queue that"
            + " has a consumer on another node."
      },
      footer = {"  quorate node drain 2 --wait 60s", "  quorate node drain 2 --wait 1h --jobs"})
  void drain(
      @Parameters(paramLabel = "NODE", description = "Number of the node.") int node,
      @Option(names = "--plan", description = Words.PLAN) boolean plan,
      @Option(names = "--force", description = "Also if no other active node answers.")
          boolean force,
      @Mixin Waiting waiting,
      @Option(
              names = NodeJobs.OPTION,
              description =
                  "Also wait until the node's clients have acknowledged all their messages, and"
                      + " show the progress. Without --wait there is no time limit.")
          boolean awaitsJobs) {
    boolean waits = waiting.isWanted();
    if (awaitsJobs && !waits) {
      throw invalid("expected either " + NodeJobs.OPTION + " or --no-wait");
    }
    try (AdminClient client = root.connect()) {
      StatusWait status = newWait(client, waiting.limit());
      if (awaitsJobs) {
        NodeJobs.requireSupport(status.read());
      }
      SetNodeStateResponse reply =
          set(change(plan, node, NodeState.NODE_STATE_DRAINING).setForce(force), "is draining");
      if (plan || !waits) {
        if (reply.getNodesToLose() == 0 && !reply.getMayStop()) {
          beginNotes().show(mustNotStop(node));
        }
        return;
      }
      if (awaitsJobs) {
        Notes notes = beginNotes();
        status.await(JOBS_POLL_MS, () -> notes.show(whyNotIdle(client, status.read(), node)));
      } else {
        Function<GetStatusResponse, @Nullable String> obstacle =
            explained(waiting, now -> whyNotToStop(now, node));
        GetStatusResponse last = status.await(POLL_MS, () -> obstacle.apply(status.read()));
        NodeJobs.mention(root, client, last, node);
      }
      root.printNote("node " + node + " can be stopped now");
    }
  }

  @Command(
      name = "resume",
      description = "Let a node stay that was drained, is leaving or is to be replaced.")
  void resume(
      @Parameters(paramLabel = "NODE", description = "Number of the node.") int node,
      @Option(names = "--plan", description = Words.PLAN) boolean plan) {
    set(change(plan, node, NodeState.NODE_STATE_ACTIVE), "is active");
  }

  @Command(
      name = "remove",
      description = {
        "Move the replicas of a node to other nodes, and then remove the node.",
        "",
        "The node may be dead. If the command is interrupted, the work goes on. The number of a"
            + " removed node is not used again."
      })
  void remove(
      @Parameters(paramLabel = "NODE", description = "Number of the node.") int node,
      @Option(names = "--plan", description = Words.PLAN) boolean plan,
      @Option(
              names = "--force",
              description =
                  "Also if no other node can take its place. The node leaves when one can.")
          boolean force,
      @Mixin Waiting waiting) {
    boolean waits = waiting.isWanted();
    set(change(plan, node, NodeState.NODE_STATE_LEAVING).setForce(force), "is leaving");
    if (waits && !plan) {
      AtomicBoolean wasLeaving = new AtomicBoolean();
      await(waiting.limit(), explained(waiting, status -> whyNotRemoved(status, node, wasLeaving)));
      root.printNote("node " + node + " was removed");
    }
  }

  @Command(
      name = "replace",
      description = {
        "Give the place of a dead or a living node to a new server, and show the progress.",
        "",
        "Run this command first, at another node. Then start the new server with an empty data"
            + " directory. With the old configuration file, or at the old address, it gets the old"
            + " number. Otherwise it gets a new number, and the old node is removed. If the command"
            + " is interrupted, the work goes on. 'quorate node resume' cancels it."
      })
  void replace(
      @Parameters(paramLabel = "NODE", description = "Number of the node.") int node,
      @Option(names = "--plan", description = Words.PLAN) boolean plan,
      @Option(
              names = "--wait",
              paramLabel = "TIME",
              converter = Durations.class,
              description = "Fail after this time. Otherwise the command waits until the end.")
          @Nullable Duration wait) {
    GetStatusResponse before =
        root.call(ClusterServiceGrpc.getGetStatusMethod(), GetStatusRequest.getDefaultInstance());
    if (plan || !ReplacementProgress.hasSuccessor(before, node)) {
      SetNodeStateResponse reply = request(change(plan, node, NodeState.NODE_STATE_REPLACING));
      root.printLine(reply, "node " + node + " is to be replaced" + Words.onlyPlanned(plan));
    }
    if (!plan) {
      Notes notes = beginNotes();
      GetStatusResponse after =
          await(wait, status -> notes.show(ReplacementProgress.findObstacle(status, node)));
      root.printNote(ReplacementProgress.describeEnd(after, node));
    }
  }

  /** A wait without a limit never names its obstacle in an error, so it does so meanwhile. */
  private Function<GetStatusResponse, @Nullable String> explained(
      Waiting waiting, Function<GetStatusResponse, @Nullable String> obstacle) {
    if (waiting.limit() != null) {
      return obstacle;
    }
    Notes notes = beginNotes();
    return status -> notes.show(obstacle.apply(status));
  }

  private Notes beginNotes() {
    spec.commandLine().getOut().flush(); // or what was printed would follow the notes
    return new Notes(root);
  }

  /** As {@link #whyNotToStop}, but null only if the node has no jobs either. */
  static @Nullable String whyNotIdle(AdminClient client, GetStatusResponse status, int number) {
    String reason = whyNotToStop(status, number);
    String jobs = NodeJobs.whyNotEmpty(client, number);
    return reason == null ? jobs : jobs == null ? reason : reason + "; " + jobs;
  }

  /** Null if the node can be stopped, and all shards and the catalog have a majority then. */
  static @Nullable String whyNotToStop(GetStatusResponse status, int number) {
    for (Node node : status.getNodesList()) {
      if (node.getId() == number && node.getLeadsCount() > 0) {
        int group = node.getLeads(0);
        return "node %d still leads %s"
            .formatted(number, group == ShardCommand.CATALOG ? "the catalog" : "shard " + group);
      }
    }
    return status.getNodesList().stream()
            .noneMatch(node -> node.getId() == number && !node.getMayStop())
        ? null
        : mustNotStop(number);
  }

  private static String mustNotStop(int node) {
    return "node %d must not stop, since no node may fail".formatted(node);
  }

  /**
   * @param wasLeaving tells a cancelled removal from one that the answering node has not seen yet
   */
  private static @Nullable String whyNotRemoved(
      GetStatusResponse status, int number, AtomicBoolean wasLeaving) {
    for (Node node : status.getNodesList()) {
      if (node.getId() == number) {
        if (node.getState() == NodeState.NODE_STATE_LEAVING) {
          wasLeaving.set(true);
        } else if (wasLeaving.get()) {
          throw AdminException.failed("the removal of node %d was cancelled".formatted(number));
        }
        return "node %d still has replicas".formatted(number);
      }
    }
    return null;
  }

  /**
   * Asks for the state of the cluster until nothing is left to wait for.
   *
   * @param limit null for none
   * @param obstacle what the command waits for; null if it is done
   * @return the last state
   */
  private GetStatusResponse await(
      @Nullable Duration limit, Function<GetStatusResponse, @Nullable String> obstacle) {
    try (AdminClient client = root.connect()) {
      StatusWait status = newWait(client, limit);
      return status.await(POLL_MS, () -> obstacle.apply(status.read()));
    }
  }

  private static StatusWait newWait(AdminClient client, @Nullable Duration limit) {
    return new StatusWait(
        client,
        GetStatusRequest.getDefaultInstance(),
        limit,
        reason ->
            AdminException.failed(reason + "; the work goes on: see 'quorate cluster status'"));
  }

  private static SetNodeStateRequest.Builder change(boolean plan, int node, NodeState state) {
    return SetNodeStateRequest.newBuilder().setNode(node).setState(state).setPlan(plan);
  }

  private SetNodeStateResponse request(SetNodeStateRequest.Builder change) {
    return root.call(ClusterServiceGrpc.getSetNodeStateMethod(), change.build());
  }

  private SetNodeStateResponse set(SetNodeStateRequest.Builder change, String done) {
    SetNodeStateResponse reply = request(change);
    root.print(reply, out -> print(reply, change.getPlan(), done, out));
    return reply;
  }

  private static void print(
      SetNodeStateResponse reply, boolean plan, String done, PrintWriter out) {
    if (!reply.getChanged() && !plan) {
      out.printf("node %d already %s%n", reply.getNode(), done);
      return;
    }
    out.printf("node %d %s%s%n", reply.getNode(), done, Words.onlyPlanned(plan));
    for (Move move : reply.getMovesList()) {
      out.printf(
          "  shard %d moves from the nodes %s to %s%n",
          move.getShard(), Words.list(move.getFromList()), Words.list(move.getToList()));
    }
    out.printf("  when this is done, %s%n", ClusterCommand.spare(reply.getNodesToLose()));
  }
}
