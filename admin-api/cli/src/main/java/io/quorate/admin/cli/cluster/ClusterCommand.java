package io.quorate.admin.cli.cluster;

import com.google.protobuf.ByteString;
import io.quorate.admin.EnumNames;
import io.quorate.admin.cli.backup.BackupRunCommand;
import io.quorate.admin.cli.client.AdminClient;
import io.quorate.admin.cli.client.AdminException;
import io.quorate.admin.cli.command.CommandGroup;
import io.quorate.admin.cli.command.PrivateFile;
import io.quorate.admin.cli.text.Durations;
import io.quorate.admin.cli.text.Table;
import io.quorate.admin.cli.text.Words;
import io.quorate.admin.v1.ClusterServiceGrpc;
import io.quorate.admin.v1.Copy;
import io.quorate.admin.v1.FoundRequest;
import io.quorate.admin.v1.FoundResponse;
import io.quorate.admin.v1.GetStatusRequest;
import io.quorate.admin.v1.GetStatusResponse;
import io.quorate.admin.v1.MovingQueue;
import io.quorate.admin.v1.Node;
import io.quorate.admin.v1.RecoverRequest;
import io.quorate.admin.v1.RecoverResponse;
import io.quorate.admin.v1.UpgradeRequest;
import io.quorate.admin.v1.UpgradeResponse;
import io.quorate.raftqueue.system.PlainText;
import io.quorate.raftqueue.system.TextFile;
import io.quorate.raftqueue.tls.ClusterKey;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code quorate cluster …} */
@Command(name = "cluster", description = "Nodes and health of the cluster.")
public final class ClusterCommand extends CommandGroup {

  @Command(
      name = "status",
      description = {
        "Show the nodes, the leaders and the health of the cluster.",
        "",
        "Health: ok; degraded (a node or replica is unreachable or has a fault);"
            + " unavailable (a Raft group has no leader or no majority). A notice is only information."
      },
      footer = {"  quorate cluster status", "  quorate cluster status --output json | jq .health"})
  void status() {
    GetStatusResponse reply =
        root.call(ClusterServiceGrpc.getGetStatusMethod(), GetStatusRequest.getDefaultInstance());
    root.print(reply, out -> print(reply, out));
  }

  private static void print(GetStatusResponse status, PrintWriter out) {
    out.printf("Health:  %s%n", EnumNames.of(status.getHealth()));
    status
        .getProblemsList()
        .forEach(text -> out.println("         - " + PlainText.printable(text)));
    status.getNamedProblemsList().stream()
        .filter(problem -> !problem.getFailure())
        .forEach(problem -> out.println("Notice:  " + PlainText.printable(problem.getText())));
    out.printf("Shards:  %d of %d available%n", status.getShardsAvailable(), status.getShards());
    out.printf("Queues:  %d%n", status.getQueues());
    out.println("Spare:   " + spare(status.getNodesToLose()));
    if (status.getCatalogVotersCount() > 0) {
      out.printf(
          "Voters:  nodes %s; the others follow the catalog without a vote%n",
          Words.list(status.getCatalogVotersList()));
    }
    out.printf("Source:  node %d, version %s%n", status.getAnsweredBy(), status.getVersion());
    status.getCopiesList().forEach(copy -> out.println("Moving:  " + describe(copy)));
    if (!status.getBalance().isEmpty()) {
      out.println("Balance: " + PlainText.printable(status.getBalance()));
    }
    status.getMovingQueuesList().forEach(queue -> out.println("Moving:  " + describe(queue)));
    if (status.hasNextLevel()) {
      boolean waits = status.getUpgradeObstaclesCount() > 0;
      out.printf(
          "Level:   %d, can rise to %d%s%n",
          status.getLevel(),
          status.getNextLevel(),
          waits ? " when all nodes support that" : ": quorate cluster upgrade");
      status
          .getUpgradeObstaclesList()
          .forEach(text -> out.println("         - " + PlainText.printable(text)));
    }
    out.println();
    NodeCommand.table(status.getNodesList(), false).print(out);
    if (status.hasNextLevel() || versions(status) > 1) {
      out.println();
      releases(status.getNodesList()).print(out);
    }
  }

  private static long versions(GetStatusResponse status) {
    return status.getNodesList().stream()
        .map(Node::getVersion)
        .filter(version -> !version.isEmpty())
        .distinct()
        .count();
  }

  private static Table<Node> releases(List<Node> nodes) {
    return new Table<>(nodes)
        .right("NODE", Node::getId)
        .left("VERSION", node -> node.getVersion().isEmpty() ? "-" : node.getVersion())
        .left(
            "LEVELS",
            node ->
                node.getVersion().isEmpty()
                    ? "-"
                    : node.getMinLevel() + " to " + node.getMaxLevel());
  }

  private static String describe(MovingQueue queue) {
    return PlainText.printable(
        "queue '%s' in '%s' from shard %d to %d: %s"
            .formatted(
                queue.getName(),
                queue.getVhost(),
                queue.getFromShard(),
                queue.getToShard(),
                queue.getReason()));
  }

  static String describe(Copy copy) {
    String what = "%s to node %d".formatted(ShardCommand.name(copy.getShard()), copy.getNode());
    if (!copy.getWaits().isEmpty()) {
      return what + ": waits, since " + PlainText.printable(copy.getWaits());
    }
    if (copy.getTotalBytes() > 0 && copy.getSentBytes() >= copy.getTotalBytes()) {
      // Comparing or installing takes a time that the rate does not predict.
      return "%s: the node processes the %d MiB that have arrived"
          .formatted(what, copy.getSentBytes() >> 20);
    }
    long rate = copy.getBytesPerSecond();
    return copy.getTotalBytes() == 0
        ? what + ": catches up with the log"
        : "%s: %d of %d MiB, %d MiB/s%s"
            .formatted(
                what,
                copy.getSentBytes() >> 20,
                copy.getTotalBytes() >> 20,
                rate >> 20,
                rate == 0
                    ? ""
                    : ", %d s left".formatted((copy.getTotalBytes() - copy.getSentBytes()) / rate));
  }

  static String spare(int nodes) {
    return switch (nodes) {
      case 0 -> "no node may fail";
      case 1 -> "1 more node may fail";
      default -> nodes + " more nodes may fail";
    };
  }

  @Command(
      name = "restart",
      description = {
        "Lead through a restart of the nodes, one at a time and without a failover.",
        "",
        "It drains a node, tells you to restart it, waits until it has caught up, resumes it, and goes on with the next. It also serves for a rolling upgrade."
      },
      footer = {
        "  quorate cluster restart",
        "  quorate cluster restart 2 3",
        "  quorate cluster restart --jobs --wait 1h"
      })
  void restart(
      @Parameters(
              paramLabel = "NODE",
              arity = "0..*",
              description = "Numbers of the nodes (default: all).")
          @Nullable List<Integer> nodes,
      @Option(
              names = "--wait",
              paramLabel = "TIME",
              converter = Durations.class,
              description =
                  "Fail if a single step takes longer. Otherwise the command waits until the end.")
          @Nullable Duration wait,
      @Option(
              names = NodeJobs.OPTION,
              description =
                  "Before each restart, also wait until the node's clients have acknowledged all"
                      + " their messages.")
          boolean awaitsJobs) {
    try (AdminClient client = root.connect()) {
      GetStatusResponse after =
          new RollingRestart(root, client, wait, awaitsJobs).run(nodes == null ? List.of() : nodes);
      root.printLine(after, "the nodes have restarted; " + spare(after.getNodesToLose()));
    }
  }

  @Command(
      name = "found",
      description = {
        "Begin a new cluster although a node of cluster.nodes does not run.",
        "",
        "Empty nodes wait for all listed nodes, because a missing one may have the data. Use this"
            + " command only if none has. It needs --key, since there are no users yet."
      },
      footer = "  quorate --key /var/lib/quorate/data/operator.key cluster found")
  void found() {
    FoundResponse reply =
        root.call(ClusterServiceGrpc.getFoundMethod(), FoundRequest.getDefaultInstance());
    root.printLine(
        reply,
        "the cluster is founded; these nodes get their replicas when they start: "
            + Words.list(reply.getAbsentNodesList()));
  }

  @Command(
      name = "recover",
      description = {
        "Show how the cluster would continue without the nodes that do not answer.",
        "",
        "Nothing changes until you accept that plan. Do so only if those nodes can never return"
            + " with their data. The command needs --key, since no user can log in without a"
            + " majority."
      },
      footer = {
        "  quorate --key /var/lib/quorate/data/operator.key cluster recover",
        "  quorate --key /var/lib/quorate/data/operator.key cluster recover --accept-loss-of 2,3"
      })
  void recover(
      @Option(
              names = "--accept-loss-of",
              paramLabel = "NODE",
              split = ",",
              description = "Apply the plan. Name exactly the nodes that it lists as silent.")
          @Nullable List<Integer> lost) {
    RecoverRequest request =
        RecoverRequest.newBuilder().addAllAcceptedLoss(lost == null ? List.of() : lost).build();
    RecoverResponse reply = root.call(ClusterServiceGrpc.getRecoverMethod(), request);
    root.print(reply, out -> RecoveryText.print(reply, out));
  }

  @Command(
      name = "backup",
      description = {
        "Save the whole cluster in a directory or a bucket, while it runs: definitions, users and"
            + " messages. Each run is incremental: it copies only what the backups there lack.",
        "A new node founds a cluster from it: quorate-node --cluster-restore BACKUPS"
      },
      footer = "  quorate cluster backup /backup/monday")
  void backup(@Mixin BackupRunCommand backup) {
    backup.run(root);
  }

  @Command(
      name = "upgrade",
      description = {
        "Use the new formats of a release that all nodes run. Then no node can return to the"
            + " earlier release.",
        "",
        "Without this command the cluster does so by itself after the time cluster.upgrade-after."
      })
  void upgrade(@Option(names = "--plan", description = Words.PLAN) boolean plan) {
    UpgradeRequest request = UpgradeRequest.newBuilder().setPlan(plan).build();
    UpgradeResponse reply = root.call(ClusterServiceGrpc.getUpgradeMethod(), request);
    root.print(reply, out -> print(reply, plan, out));
  }

  private static void print(UpgradeResponse reply, boolean plan, PrintWriter out) {
    if (reply.getLevel() == reply.getPreviousLevel()) {
      out.printf(
          "the cluster stays at level %d: no node supports a higher one%n", reply.getLevel());
    } else if (plan) {
      out.printf(
          "the cluster would rise from level %d to %d (only a plan)%n",
          reply.getPreviousLevel(), reply.getLevel());
    } else {
      out.printf("the cluster has level %d now%n", reply.getLevel());
    }
  }

  @Command(
      name = "key",
      description = {
        "Write a new key for a cluster to a file that only you can read.",
        "Every node needs the same file, as cluster.key.",
        "Example: quorate cluster key cluster.pem"
      })
  void key(
      @Parameters(
              paramLabel = "FILE",
              arity = "0..1",
              description = "Must be new or empty. Default, or -: the standard output.")
          @Nullable Path file) {
    refuseJson("a PEM file");
    if (file == null || PrivateFile.isStandardOutput(file)) {
      PrintWriter out = spec.commandLine().getOut();
      out.print(ClusterKey.create());
      out.flush();
      return;
    }
    try {
      if (Files.isRegularFile(file) && Files.size(file) > 0) {
        throw AdminException.failed(
            "%s exists, and may be the key of a cluster: expected a new file".formatted(file));
      }
      PrivateFile.write(ByteString.copyFromUtf8(ClusterKey.create()), file);
    } catch (IOException e) {
      throw AdminException.failed(
          "cannot write the key to %s: %s".formatted(file, TextFile.reason(e)));
    }
  }
}
