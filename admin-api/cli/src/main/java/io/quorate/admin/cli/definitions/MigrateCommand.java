package io.quorate.admin.cli.definitions;

import io.quorate.admin.LongCalls;
import io.quorate.admin.cli.client.AdminClient;
import io.quorate.admin.cli.client.AdminException;
import io.quorate.admin.cli.command.CommandGroup;
import io.quorate.admin.cli.command.Passwords;
import io.quorate.admin.cli.command.Waiting;
import io.quorate.admin.cli.text.Table;
import io.quorate.admin.cli.text.Words;
import io.quorate.admin.v1.EndMigrationRequest;
import io.quorate.admin.v1.GetMigrationRequest;
import io.quorate.admin.v1.MigratedQueue;
import io.quorate.admin.v1.Migration;
import io.quorate.admin.v1.MigrationServiceGrpc;
import io.quorate.admin.v1.MigrationSide;
import io.quorate.admin.v1.MigrationTally;
import io.quorate.admin.v1.StartMigrationRequest;
import io.quorate.admin.v1.StartMigrationResponse;
import io.quorate.raftqueue.system.PlainText;
import io.quorate.raftqueue.system.TextFile;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/** {@code quorate migrate …} */
@Command(
    name = "migrate",
    description = "Move from a running RabbitMQ, with publishers and consumers in any order.")
public final class MigrateCommand extends CommandGroup {

  /** An import can take longer than other calls. The node ends the call before this. */
  private static final long START_MS = LongCalls.LIMIT_MS + 5 * 60_000;

  private static final long POLL_MS = 500;

  /** From this age on, the status says how old its figures are. */
  private static final int OLD_SECONDS = 15;

  private static final Pattern USER_WITHOUT_PASSWORD = Pattern.compile("\\w+://([^:/@]+)@[^@]*");

  /** Options of the commands that end a migration. */
  static final class Ending {

    @Option(names = "--force", description = "Also while the broker that is given up has clients.")
    private boolean force;

    @Option(
        names = "--now",
        description =
            "End at once, and leave the messages where they are: for a broker that is lost.")
    private boolean now;

    @Mixin private Waiting waiting = new Waiting();
  }

  @Command(
      name = "start",
      description = {
        "Import RabbitMQ's definitions, and from then on move messages to the broker that has their"
            + " consumers.",
        "",
        "The setting bridge.allow must have RabbitMQ's management port and its AMQP port. During a"
            + " migration this command imports again, and takes the new addresses."
      },
      footer = {
        "  quorate migrate start http://admin@rabbit:15672 --plan",
        "  quorate migrate start http://admin@rabbit-1:15672 http://rabbit-2:15672"
      })
  void start(
      @Parameters(
              paramLabel = "URL",
              arity = "1..*",
              description =
                  "RabbitMQ's management API, with an administrator (default: guest). One for each"
                      + " node that is to be tried.")
          List<String> urls,
      @Option(
              names = "--amqp",
              paramLabel = "URL",
              description =
                  "Such as amqp://rabbit:5672; can be repeated. Default: the same hosts, with the"
                      + " port that RabbitMQ names.")
          @Nullable List<String> amqpUrls,
      @Option(
              names = "--password-file",
              paramLabel = "FILE",
              description = "Its first line is the password at RabbitMQ. Default: it is asked for.")
          @Nullable Path passwordFile,
      @Option(names = "--plan", description = Words.PLAN) boolean plan,
      @Option(names = "--skip-refused", description = "Leave out the definitions that are refused.")
          boolean skipRefused,
      @Option(
              names = "--accept-harm",
              description =
                  "Start although the plan names something that would lose or reorder messages.")
          boolean acceptHarm,
      @Option(
              names = "--amqp10-queues",
              paramLabel = "REGEX",
              description =
                  "The queues whose messages are of AMQP 1.0, and cross over that protocol.")
          @Nullable String amqp10Queues) {
    StartMigrationRequest request =
        StartMigrationRequest.newBuilder()
            .addAllUrls(urls)
            .addAllAmqpUrls(amqpUrls == null ? List.of() : amqpUrls)
            .setPassword(password(urls.get(0), passwordFile))
            .setPlan(plan)
            .setSkipRefused(skipRefused)
            .setAcceptHarm(acceptHarm)
            .setAmqp10Queues(amqp10Queues == null ? "" : amqp10Queues)
            .build();
    StartMigrationResponse reply;
    try (AdminClient client = root.connect()) {
      reply =
          client.stream(
              (channel, ms) ->
                  MigrationServiceGrpc.newBlockingStub(channel)
                      .withDeadlineAfter(Math.max(ms, START_MS), TimeUnit.MILLISECONDS)
                      .startMigration(request));
    }
    root.print(reply, out -> print(reply, out));
    if (!acceptHarm && reply.getHarmsCount() > 0) {
      throw AdminException.failed(
          "nothing was started, since the migration would do harm: follow the advice above, and use --accept-harm for what remains");
    }
    if (!reply.getReport().getApplied() && reply.getReport().getRefusedCount() > 0) {
      throw AdminException.failed(
          skipRefused && !plan
              ? "the definitions cannot be imported without the refused ones: change them in RabbitMQ"
              : "nothing was started, since some definitions are refused: change them in RabbitMQ,"
                  + " or use --skip-refused");
    }
  }

  private String password(String url, @Nullable Path file) {
    if (file != null) {
      try {
        String line = TextFile.read(file).lines().findFirst().orElse("");
        return Passwords.check(line, file.toString(), root::printNote);
      } catch (TextFile.UnreadableException e) {
        throw invalid("cannot read the password: " + e.getMessage());
      }
    }
    Matcher user = USER_WITHOUT_PASSWORD.matcher(url);
    try {
      return user.matches() ? root.ask("Password of " + user.group(1) + " at RabbitMQ: ") : "";
    } catch (ParameterException e) {
      throw invalid("no password for RabbitMQ: expected --password-file, or a terminal to ask");
    }
  }

  private static void print(StartMigrationResponse reply, PrintWriter out) {
    DefinitionsCommand.print(reply.getReport(), out);
    DefinitionsCommand.print("What changes, or cannot cross:", reply.getWarningsList(), out);
    DefinitionsCommand.print("What would do harm:", reply.getHarmsList(), out);
    if (reply.getReport().getApplied()) {
      out.println();
      out.println("The migration runs. Point your clients at Quorate, in any order.");
      out.println(
          "'quorate migrate status --watch' shows it, and 'quorate migrate finish' ends it.");
    }
  }

  @Command(
      name = "status",
      description = {
        "Show the connections, consumers and messages of both brokers.",
        "",
        "A queue pulls from RabbitMQ, pushes to it, or rests. Empty and unused queues are left out."
            + " RabbitMQ's figures are up to ten seconds old, and about a minute with 5,000 queues."
      },
      footer = "  quorate migrate status --watch")
  void status() {
    Migration reply = read();
    root.print(reply, out -> print(reply, out));
  }

  private Migration read() {
    return root.call(
        MigrationServiceGrpc.getGetMigrationMethod(), GetMigrationRequest.getDefaultInstance());
  }

  @Command(
      name = "finish",
      description = {
        "Pull the rest of the messages from RabbitMQ, and end the migration.",
        "",
        "Refused while RabbitMQ has clients. Waits until the end, and reports the message"
            + " counts of each queue. Then you can stop RabbitMQ."
      })
  void finish(@Mixin Ending options) {
    end(false, options);
  }

  @Command(
      name = "abort",
      description = {
        "Push all messages back to RabbitMQ, and end the migration.",
        "",
        "Refused while Quorate has clients in the migrated virtual hosts."
      })
  void abort(@Mixin Ending options) {
    end(true, options);
  }

  private void end(boolean isAbort, Ending options) {
    boolean waits = options.waiting.isWanted();
    EndMigrationRequest request =
        EndMigrationRequest.newBuilder()
            .setAbort(isAbort)
            .setForce(options.force)
            .setNow(options.now)
            .build();
    Migration reply;
    try (AdminClient client = root.connect()) {
      // As a stream, since a silent node in this first reply leaves no gap in the account.
      reply =
          client.stream(
              (channel, ms) ->
                  MigrationServiceGrpc.newBlockingStub(channel)
                      .withDeadlineAfter(ms, TimeUnit.MILLISECONDS)
                      .endMigration(request));
    }
    Migration last = waits ? awaitEnd(reply, options.waiting.limit()) : reply;
    root.print(
        last,
        out -> {
          out.println(
              PlainText.printable(headline(last))
                  + (isOver(last) ? "" : " 'quorate migrate status --watch' shows its end."));
          DefinitionsCommand.print("Problems:", last.getProblemsList(), out);
          printAccount(last, out);
        });
    String goal = isAbort ? "aborted" : "finished";
    if (waits && !last.getPhase().equals(goal)) {
      throw AdminException.failed(
          "keep %s running: expected a migration that is %s, got one that is %s"
              .formatted(isAbort ? "Quorate" : "RabbitMQ", goal, last.getPhase()));
    }
  }

  /** Returns the latest state. It names each new problem, since some of them need a person. */
  private Migration awaitEnd(Migration begun, @Nullable Duration limit) {
    Migration last = begun;
    List<String> named = List.of();
    long beginNanos = System.nanoTime();
    try {
      while (!isOver(last) && (limit == null || System.nanoTime() - beginNanos < limit.toNanos())) {
        for (String problem : last.getProblemsList()) {
          if (!named.contains(problem)) {
            root.printNote("waiting: " + problem);
          }
        }
        named = last.getProblemsList();
        Thread.sleep(POLL_MS);
        last = read();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (AdminException e) {
      throw e.withHint("the migration goes on: repeat the command to wait for its end");
    }
    return last;
  }

  private static void printAccount(Migration migration, PrintWriter out) {
    if (migration.getAccountCount() == 0 || migration.getPhase().equals("running")) {
      return;
    }
    out.println();
    new Table<>(migration.getAccountList())
        .left("VHOST", MigrationTally::getVhost)
        .left("QUEUE", one -> one.getName().isEmpty() ? "(others)" : one.getName())
        .right("TAKEN", MigrationTally::getTaken)
        .right("STORED", MigrationTally::getStored)
        .right("RETURNED", MigrationTally::getReturned)
        .right("LEFT", MigrationTally::getLeft)
        .right("DROPPED", MigrationTally::getDropped)
        .print(out);
    long left = migration.getAccountList().stream().mapToLong(MigrationTally::getLeft).sum();
    if (left > 0 && migration.getPhase().equals("finished")) {
      out.printf("%nRabbitMQ still has %d messages, as --now or --accept-harm allowed.%n", left);
    }
  }

  private static boolean isOver(Migration migration) {
    return migration.getPhase().equals("finished") || migration.getPhase().equals("aborted");
  }

  private static String headline(Migration migration) {
    return "The migration from %s is %s.".formatted(migration.getSource(), migration.getPhase());
  }

  private static void print(Migration migration, PrintWriter out) {
    out.println(PlainText.printable(headline(migration)));
    printAccount(migration, out);
    if (isOver(migration)) {
      DefinitionsCommand.print("Problems:", migration.getProblemsList(), out);
      return;
    }
    out.println();
    boolean isRead = migration.getReadAt() != 0;
    Map.Entry<String, MigrationSide> here = Map.entry("Quorate", migration.getQuorate());
    new Table<>(
            isRead ? List.of(Map.entry("RabbitMQ", migration.getRabbitmq()), here) : List.of(here))
        .left("BROKER", Map.Entry::getKey)
        .right("CONNECTIONS", side -> side.getValue().getConnections())
        .right("CONSUMERS", side -> consumers(side.getValue()))
        .right("MESSAGES", side -> messages(side.getValue()))
        .print(out);
    List<String> ofQueues =
        migration.getQueuesList().stream()
            .filter(MigratedQueue::hasProblem)
            .map(queue -> "queue '%s': %s".formatted(queue.getName(), queue.getProblem()))
            .toList();
    DefinitionsCommand.print("Problems:", migration.getProblemsList(), out);
    DefinitionsCommand.print("Bridges that do not run:", ofQueues, out);
    DefinitionsCommand.print("Clients of RabbitMQ:", migration.getClientsList(), out);
    out.println();
    long ageSeconds = (System.currentTimeMillis() - migration.getReadAt()) / 1_000;
    if (!isRead) {
      out.printf("The figures of RabbitMQ have not been read yet.%n%n");
    } else if (ageSeconds >= OLD_SECONDS) {
      out.printf("The figures of RabbitMQ's queues are %d s old.%n%n", ageSeconds);
    }
    List<MigratedQueue> active =
        migration.getQueuesList().stream().filter(MigrateCommand::isActive).toList();
    if (active.isEmpty()) {
      out.printf("No queue has messages or consumers%s.%n", isRead ? "" : " in Quorate");
      return;
    }
    new Table<>(active)
        .left("VHOST", MigratedQueue::getVhost)
        .left("QUEUE", MigratedQueue::getName)
        .left("BRIDGE", MigratedQueue::getDirection)
        .right("MOVED", queue -> queue.hasMoved() ? queue.getMoved() : "-")
        .right("IN RABBITMQ", queue -> messages(queue.getRabbitmq()))
        .right("RABBITMQ CONSUMERS", queue -> consumers(queue.getRabbitmq()))
        .right("IN QUORATE", queue -> messages(queue.getQuorate()))
        .right("QUORATE CONSUMERS", queue -> consumers(queue.getQuorate()))
        .print(out);
  }

  private static boolean isActive(MigratedQueue queue) {
    return queue.getMoved() > 0
        || !queue.getDirection().equals("rest")
        || !queue.getQuorate().hasMessages()
        || (queue.getRabbitmq().hasConsumers() && !queue.getRabbitmq().hasMessages())
        || isUsed(queue.getRabbitmq())
        || isUsed(queue.getQuorate());
  }

  private static boolean isUsed(MigrationSide side) {
    return side.getMessages() > 0 || side.getConsumers() > 0;
  }

  private static Object messages(MigrationSide side) {
    return side.hasMessages() ? side.getMessages() : "-";
  }

  private static Object consumers(MigrationSide side) {
    return side.hasConsumers() ? side.getConsumers() : "-";
  }
}
