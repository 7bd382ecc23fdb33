package io.quorate.admin.cli.cluster;

import io.quorate.admin.EnumNames;
import io.quorate.admin.cli.command.CommandGroup;
import io.quorate.admin.cli.text.Table;
import io.quorate.admin.cli.text.Words;
import io.quorate.admin.v1.ListShardsRequest;
import io.quorate.admin.v1.ListShardsResponse;
import io.quorate.admin.v1.Replica;
import io.quorate.admin.v1.Shard;
import io.quorate.admin.v1.ShardServiceGrpc;
import io.quorate.admin.v1.TransferLeaderRequest;
import io.quorate.admin.v1.TransferLeaderResponse;
import java.io.PrintWriter;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code quorate shard …} */
@Command(name = "shard", description = "Shards: the Raft groups with the queues.")
public final class ShardCommand extends CommandGroup {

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
    ListShardsResponse reply =
        root.call(ShardServiceGrpc.getListShardsMethod(), ListShardsRequest.getDefaultInstance());
    root.print(reply, table(reply.getShardsList())::print);
  }

  @Command(
      name = "transfer-leader",
      description = {
        "Transfer the leadership of a shard to the replica on another node.",
        "",
        "No messages are lost. Clients continue after a short pause. Idempotent."
      },
      footer = {"  quorate shard transfer-leader 0 2", "  quorate shard transfer-leader catalog 3"})
  void transferLeader(
      @Parameters(paramLabel = "SHARD", description = "Number of the shard, or 'catalog'.")
          String shard,
      @Parameters(
              paramLabel = "NODE",
              description = "Number of the new leader; it must have a replica.")
          int node,
      @Option(names = "--plan", description = Words.PLAN) boolean plan) {
    TransferLeaderRequest request =
        TransferLeaderRequest.newBuilder()
            .setShard(number(shard))
            .setNode(node)
            .setPlan(plan)
            .build();
    TransferLeaderResponse reply = root.call(ShardServiceGrpc.getTransferLeaderMethod(), request);
    root.print(reply, out -> print(reply, plan, out));
  }

  /** The name of a group in arguments and tables. */
  static String name(int id) {
    return id == CATALOG ? CATALOG_NAME : Integer.toString(id);
  }

  /** A table with the replicas of a group. */
  public static Table<Replica> replicas(List<Replica> replicas) {
    return new Table<>(replicas)
        .right("NODE", Replica::getNode)
        .left("ROLE", replica -> replica.getReachable() ? EnumNames.of(replica.getRole()) : "down")
        .right("TERM", replica -> replica.getReachable() ? replica.getTerm() : "-")
        .right("COMMIT", replica -> replica.getReachable() ? replica.getCommitIndex() : "-")
        .right("APPLIED", replica -> replica.getReachable() ? replica.getAppliedIndex() : "-");
  }

  private int number(String shard) {
    if (shard.equals(CATALOG_NAME)) {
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
    throw invalid("invalid shard '" + shard + "': expected a number or '" + CATALOG_NAME + "'");
  }

  private static Table<Shard> table(List<Shard> shards) {
    return new Table<>(shards)
        .right("SHARD", shard -> name(shard.getId()))
        .right("LEADER", shard -> shard.hasLeader() ? shard.getLeader() : "none")
        .right("TERM", shard -> shard.hasTerm() ? shard.getTerm() : "-")
        .right("COMMIT", shard -> shard.hasCommitIndex() ? shard.getCommitIndex() : "-")
        .left("REPLICAS", ShardCommand::progress);
  }

  private static String progress(Shard shard) {
    return shard.getReplicasList().stream()
        .map(one -> one.getNode() + ":" + (one.getReachable() ? one.getAppliedIndex() : "down"))
        .collect(Collectors.joining("  "));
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
          reply.getLeader(), name, reply.getPreviousLeader(), Words.onlyPlanned(plan));
    }
  }
}
