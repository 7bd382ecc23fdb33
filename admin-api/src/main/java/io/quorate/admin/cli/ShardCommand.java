package io.quorate.admin.cli;

import io.quorate.admin.v1.ListShardsRequest;
import io.quorate.admin.v1.ListShardsResponse;
import io.quorate.admin.v1.Replica;
import io.quorate.admin.v1.Shard;
import io.quorate.admin.v1.ShardServiceGrpc;
import io.quorate.admin.v1.TransferLeaderRequest;
import io.quorate.admin.v1.TransferLeaderResponse;
import io.quorate.raftqueue.settings.FormerName;
import java.io.PrintWriter;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/** {@code quorate shard …} */
@Command(name = "shard", description = "Shards: the Raft groups with the queues.")
final class ShardCommand extends CommandGroup {

  static final int CATALOG = -1;
  private static final String CATALOG_NAME = "catalog";

  @Command(
      name = "list",
      description = {
        "List the leader and the replicas of each shard.",
        "",
        "COMMIT is the last committed Raft log index. REPLICAS has the last applied index of each"
            + " replica as node:index, or node:down. 'catalog' is the group with the virtual hosts,"
            + " users, exchanges, queues and bindings."
      })
  void list() {
    root.print(
        channel ->
            ShardServiceGrpc.newBlockingStub(channel)
                .listShards(ListShardsRequest.getDefaultInstance()),
        reply -> out -> print(reply, out));
  }

  @Command(
      name = "transfer-leader",
      description = {
        "Transfer the leadership of a shard to the replica on another node.",
        "",
        "No messages are lost. Clients continue after a short pause. Idempotent."
      },
      footerHeading = "%nExamples:%n",
      footer = {"  quorate shard transfer-leader 0 2", "  quorate shard transfer-leader catalog 3"})
  void transferLeader(
      @Parameters(paramLabel = "SHARD", description = "Number of the shard, or 'catalog'.")
          String shard,
      @Parameters(
              paramLabel = "NODE",
              description = "Number of the new leader; it must have a replica.")
          int node,
      @Option(names = "--plan", description = NodeCommand.PLAN) boolean plan) {
    TransferLeaderRequest request =
        TransferLeaderRequest.newBuilder()
            .setShard(number(shard))
            .setNode(node)
            .setPlan(plan)
            .build();
    root.print(
        channel -> ShardServiceGrpc.newBlockingStub(channel).transferLeader(request),
        reply -> out -> print(reply, plan, out));
  }

  /** The name of a group in arguments and tables. */
  static String name(int id) {
    return id == CATALOG ? CATALOG_NAME : Integer.toString(id);
  }

  /** A table with the replicas of a group. */
  static Table replicas(List<Replica> replicas) {
    Table table =
        new Table().right("NODE").left("ROLE").right("TERM").right("COMMIT").right("APPLIED");
    for (Replica replica : replicas) {
      if (replica.getReachable()) {
        table.row(
            replica.getNode(),
            EnumNames.of(replica.getRole()),
            replica.getTerm(),
            replica.getCommitIndex(),
            replica.getAppliedIndex());
      } else {
        table.row(replica.getNode(), "down", "-", "-", "-");
      }
    }
    return table;
  }

  private int number(String shard) {
    if (FormerName.currentName(FormerName.Kind.GROUP, shard).equals(CATALOG_NAME)) {
      return CATALOG;
    }
    try {
      int number = Integer.parseInt(shard);
      if (number >= 0) {
        return number;
      }
    } catch (NumberFormatException e) {
      // refused below, like negative numbers
    }
    throw new ParameterException(
        spec.commandLine(),
        "invalid shard '" + shard + "': expected a number or '" + CATALOG_NAME + "'");
  }

  private static void print(ListShardsResponse reply, PrintWriter out) {
    Table table =
        new Table().right("SHARD").right("LEADER").right("TERM").right("COMMIT").left("REPLICAS");
    for (Shard shard : reply.getShardsList()) {
      table.row(
          name(shard.getId()),
          shard.hasLeader() ? shard.getLeader() : "none",
          shard.getTerm(),
          shard.getCommitIndex(),
          shard.getReplicasList().stream()
              .map(ShardCommand::progress)
              .collect(Collectors.joining("  ")));
    }
    table.print(out);
  }

  private static String progress(Replica replica) {
    return replica.getNode()
        + ":"
        + (replica.getReachable() ? Long.toString(replica.getAppliedIndex()) : "down");
  }

  private static void print(TransferLeaderResponse reply, boolean plan, PrintWriter out) {
    String name = reply.getShard() == CATALOG ? "the catalog group" : "shard " + reply.getShard();
    boolean isLeader =
        plan
            ? reply.hasPreviousLeader() && reply.getPreviousLeader() == reply.getLeader()
            : !reply.getChanged();
    if (isLeader) {
      out.printf("node %d already leads %s%n", reply.getLeader(), name);
    } else {
      out.printf(
          "node %d now leads %s (previously node %d)%s%n",
          reply.getLeader(), name, reply.getPreviousLeader(), Quorate.onlyPlanned(plan));
    }
  }
}
