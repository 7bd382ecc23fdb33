package io.quorate.admin.cli.queue;

import static io.quorate.admin.cli.text.Words.count;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import io.quorate.admin.Incomplete;
import io.quorate.admin.Structs;
import io.quorate.admin.cli.backup.TrashText;
import io.quorate.admin.cli.client.AdminClient;
import io.quorate.admin.cli.command.Arguments;
import io.quorate.admin.cli.command.CommandGroup;
import io.quorate.admin.cli.command.Deletion;
import io.quorate.admin.cli.command.ForeverOption;
import io.quorate.admin.cli.command.RootCommand;
import io.quorate.admin.cli.command.TypedValues;
import io.quorate.admin.cli.command.VhostFilter;
import io.quorate.admin.cli.command.VhostOption;
import io.quorate.admin.cli.text.ProtoJson;
import io.quorate.admin.cli.text.Words;
import io.quorate.admin.v1.DeclareQueueRequest;
import io.quorate.admin.v1.DeclareQueueResponse;
import io.quorate.admin.v1.DeleteQueueRequest;
import io.quorate.admin.v1.DeleteQueueResponse;
import io.quorate.admin.v1.DiagnosisServiceGrpc;
import io.quorate.admin.v1.GetQueueRequest;
import io.quorate.admin.v1.GetQueueResponse;
import io.quorate.admin.v1.ListQueueProblemsRequest;
import io.quorate.admin.v1.ListQueueProblemsResponse;
import io.quorate.admin.v1.ListQueuesRequest;
import io.quorate.admin.v1.ListQueuesResponse;
import io.quorate.admin.v1.ListTenantsRequest;
import io.quorate.admin.v1.ListTenantsResponse;
import io.quorate.admin.v1.MessageServiceGrpc;
import io.quorate.admin.v1.MoveMessagesRequest;
import io.quorate.admin.v1.PauseQueueRequest;
import io.quorate.admin.v1.PeekMessagesRequest;
import io.quorate.admin.v1.PeekMessagesResponse;
import io.quorate.admin.v1.PeekedMessage;
import io.quorate.admin.v1.PurgeQueueRequest;
import io.quorate.admin.v1.QuarantineQueueRequest;
import io.quorate.admin.v1.QuarantineQueueResponse;
import io.quorate.admin.v1.Queue;
import io.quorate.admin.v1.QueueServiceGrpc;
import io.quorate.admin.v1.QueueStats;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code quorate queue …} */
@Command(name = "queue", description = "Queues and their replicas.", addMethodSubcommands = false)
public final class QueueCommand extends CommandGroup {

  private static final int PAGE = 1000;
  private static final int MAX_LIMIT = 1_000_000;
  private static final int MAX_TENANTS = 100;

  /** Unless an option says otherwise. */
  static final int MAX_LISTED = 10_000;

  @Command(
      name = "list",
      description = {
        "List queues by virtual host and name.",
        "",
        "READY: messages that wait for a consumer. UNACKED: delivered, not yet acknowledged."
            + " LEADER: the node that serves the queue. '-': the leader did not reply in time."
      },
      footer = {
        "  quorate queue list",
        "  quorate queue list --vhost / --match 'orders.*'",
        "  quorate queue list --filter 'ready>1000 consumers=0'",
        "  quorate queue list --output json | jq '.queues[].name'"
      })
  void list(
      @Mixin VhostFilter vhost,
      @Option(
              names = "--match",
              paramLabel = "PATTERN",
              defaultValue = "",
              description =
                  "Only queues whose whole name matches: * matches any characters, ? one character,"
                      + " and \\ escapes the next character.")
          String match,
      @Option(
              names = "--filter",
              paramLabel = "CONDITIONS",
              defaultValue = "",
              description = {
                "Only queues for which all of these hold, such as 'ready>1000 consumers=0'.",
                "Figures with >, <, >=, <=, = or !=: messages, ready, unacked, consumers, bytes, in"
                    + " and out (messages per second), oldest (seconds).",
                "Texts with : or !=: vhost, type, policy, state (running, paused, down), problem"
                    + " (yes, no, or a kind such as no_consumer).",
                "Another word is a part of the name."
              })
          String filter,
      @Option(
              names = "--limit",
              paramLabel = "N",
              defaultValue = "" + MAX_LISTED,
              description = "Maximum queues in the list (default: ${DEFAULT-VALUE}).")
          int limit) {
    requireLimit(limit, MAX_LIMIT);
    Queues queues = read(root, vhost.name, match, filter, limit);
    root.print(out -> QueueText.table(queues.list(), out).print(out), () -> json(queues));
    if (!root.isJson()) { // JSON has the reason in each queue
      spec.commandLine().getOut().flush(); // or the table would follow the notes
      QueueText.explainDashes(queues.list()).forEach(root::printNote);
    }
    QueueText.explainOmissions(queues.undecided()).forEach(root::printNote);
    if (queues.isTruncated()) {
      root.printNote("the list is truncated after " + limit + " queues; raise --limit");
    }
  }

  /**
   * @param undecided those that may match the filter, but have no counts
   * @param incomplete the nodes and shards that were silent
   * @param isTruncated whether there are more
   */
  record Queues(
      List<Queue> list, List<Queue> undecided, Set<String> incomplete, boolean isTruncated) {}

  /** Adds the field that names the silent nodes and shards. */
  static JsonObject marked(JsonObject output, Set<String> incomplete) {
    JsonArray names = new JsonArray();
    incomplete.forEach(names::add);
    output.add(Incomplete.FIELD, names);
    return output;
  }

  /** Reads all pages. */
  static Queues read(RootCommand root, String vhost, String match, String filter, int limit) {
    List<Queue> queues = new ArrayList<>();
    List<Queue> undecided = new ArrayList<>();
    Set<String> incomplete = new LinkedHashSet<>();
    String token = "";
    try (AdminClient client = root.connect()) {
      do {
        ListQueuesRequest request =
            ListQueuesRequest.newBuilder()
                .setPageSize(Math.min(PAGE, limit - queues.size()))
                .setPageToken(token)
                .setVhost(vhost)
                .setNamePattern(match)
                .setFilter(filter)
                .build();
        ListQueuesResponse page = client.call(QueueServiceGrpc.getListQueuesMethod(), request);
        queues.addAll(page.getQueuesList());
        undecided.addAll(page.getUndecidedQueuesList());
        incomplete.addAll(page.getIncompleteList());
        token = page.getNextPageToken();
      } while (!token.isEmpty() && queues.size() < limit);
    }
    return new Queues(queues, undecided, incomplete, !token.isEmpty());
  }

  /** All that a queue has. */
  static long messages(Queue queue) {
    QueueStats stats = queue.getStats();
    return stats.getReady() + stats.getUnacked() + stats.getDelayed() + stats.getDeadLetters();
  }

  @Command(
      name = "problems",
      description = {
        "Show the queues that need attention, with equal problems in one group.",
        "",
        "The most severe problem comes first. Among equally severe ones, queues that grow or lose"
            + " messages come before those that rest. A group names its five most urgent queues."
      },
      footer = {"  quorate queue problems"})
  void problems() {
    ListQueueProblemsResponse reply =
        root.call(
            DiagnosisServiceGrpc.getListQueueProblemsMethod(),
            ListQueueProblemsRequest.getDefaultInstance());
    root.print(reply, out -> ProblemText.print(reply, out));
  }

  @Command(
      name = "show",
      description = {
        "Show the statistics and the replicas of a queue, who fills it and who consumes from it."
      },
      footer = {"  quorate queue show orders", "  quorate queue show orders --vhost shop"})
  void show(
      @Parameters(paramLabel = "NAME", description = "Name of the queue.") String name,
      @Mixin VhostOption vhost) {
    GetQueueRequest request =
        GetQueueRequest.newBuilder().setVhost(vhost.name).setName(name).setWithFlows(true).build();
    GetQueueResponse reply = root.call(QueueServiceGrpc.getGetQueueMethod(), request);
    root.print(reply, out -> QueueText.print(reply, out));
  }

  @Command(
      name = "tenants",
      description = {
        "List the tenants of a queue that have the most messages.",
        "",
        "OLDEST: the age of its oldest ready or unacknowledged message. HELD BY: the caps that hold"
            + " its messages back, or refuse its next one."
      },
      footer = "  quorate queue tenants orders --watch")
  void tenants(
      @Parameters(paramLabel = "QUEUE", description = "Name of the queue.") String name,
      @Mixin VhostOption vhost,
      @Option(
              names = "--limit",
              paramLabel = "N",
              defaultValue = "20",
              description = "Maximum tenants, up to 100 (default: ${DEFAULT-VALUE}).")
          int limit) {
    requireLimit(limit, MAX_TENANTS);
    ListTenantsResponse reply =
        root.call(
            QueueServiceGrpc.getListTenantsMethod(),
            ListTenantsRequest.newBuilder()
                .setVhost(vhost.name)
                .setQueue(name)
                .setLimit(limit)
                .build());
    root.print(reply, out -> TenantText.print(reply, out));
  }

  @Command(
      name = "declare",
      description = {
        "Declare a durable, replicated queue, a stream, or a super stream.",
        "One that exists with the same arguments is no error."
      },
      footer = {
        "  quorate queue declare orders",
        "  quorate queue declare orders --argument x-max-length=100000 --type quorum",
        "  quorate queue declare events --type stream --argument x-max-age=7D",
        "  quorate queue declare invoices --partitions 3"
      })
  void declare(
      @Parameters(paramLabel = "NAME", description = "Name of the queue.") String name,
      @Mixin VhostOption vhost,
      @Mixin Kind kind,
      @Mixin Arguments arguments,
      @Option(names = "--plan", description = Words.PLAN) boolean plan) {
    DeclareQueueRequest request =
        DeclareQueueRequest.newBuilder()
            .setVhost(vhost.name)
            .setName(name)
            .setAutoDelete(kind.autoDelete)
            .setArguments(withType(arguments.table(TypedValues::ofArgument), kind.type))
            .setPartitions(kind.partitions == null ? 0 : kind.partitions)
            .addAllBindingKeys(kind.bindingKeys)
            .setPlan(plan)
            .build();
    if (kind.partitions != null && kind.partitions < 1) {
      throw invalid("invalid --partitions: expected 1 or more, got " + kind.partitions);
    }
    DeclareQueueResponse reply = root.call(QueueServiceGrpc.getDeclareQueueMethod(), request);
    reply.getWarningsList().forEach(root::printNote);
    String outcome = reply.getCreated() ? " is declared" : " exists";
    String what =
        kind.partitions == null && kind.bindingKeys.isEmpty() ? "queue " : "super stream ";
    root.printLine(reply, what + name + outcome + Words.onlyPlanned(plan));
  }

  @Command(
      name = "change",
      description = {
        "Give a queue other arguments while clients use it.",
        "",
        "Messages, bindings and consumers stay. Declarations with the previous arguments still"
            + " succeed, so old and new versions of a program run side by side. An argument can"
            + " change if a policy can set it too."
      },
      footer = {
        "  quorate queue change orders --argument x-dead-letter-exchange=dead",
        "  quorate queue change orders --argument x-message-ttl=60000 --plan",
        "  quorate queue change orders --remove-argument x-max-length",
        "  quorate queue change orders --strict"
      })
  void change(
      @Parameters(paramLabel = "QUEUE", description = "Name of the queue.") String name,
      @Mixin VhostOption vhost,
      @Mixin ChangeOptions change) {
    if (change.isEmpty()) {
      throw invalid("nothing to change: expected --argument, --remove-argument or --strict");
    }
    change.run(root, vhost.name, name);
  }

  /** What is declared. */
  static final class Kind {
    @Option(names = "--auto-delete", description = "It is deleted with its last consumer.")
    private boolean autoDelete;

    @Option(names = "--type", paramLabel = "TYPE", description = "classic, quorum or stream.")
    private @Nullable String type;

    @Option(
        names = "--partitions",
        paramLabel = "N",
        description =
            "A super stream: the exchange NAME, and the streams NAME-0, NAME-1 and so on.")
    private @Nullable Integer partitions;

    @Option(
        names = "--binding-keys",
        paramLabel = "KEY",
        split = ",",
        description = "A super stream with the stream NAME-KEY for each key.")
    private List<String> bindingKeys = new ArrayList<>();
  }

  private Struct withType(Struct arguments, @Nullable String type) {
    if (type == null) {
      return arguments;
    }
    Value value = Structs.value(type);
    if (!value.equals(arguments.getFieldsOrDefault("x-queue-type", value))) {
      throw invalid("--type and the argument x-queue-type differ: expected one of them");
    }
    return arguments.toBuilder().putFields("x-queue-type", value).build();
  }

  @Command(
      name = "peek",
      description = {
        "Read messages without taking them: also those that a consumer has.",
        "",
        "Nothing changes: messages are not flagged, counted or requeued. They are in the order in"
            + " which they were published."
      },
      footer = {
        "  quorate queue peek orders",
        "  quorate queue peek orders --from end --limit 1",
        "  quorate queue peek orders --header customer=acme",
        "  quorate queue peek events --from 10m",
        "  quorate queue peek orders --output json | jq -r '.messages[].message.body'"
      })
  void peek(
      @Parameters(paramLabel = "QUEUE", description = "Name of the queue.") String name,
      @Mixin VhostOption vhost,
      @Option(
              names = "--from",
              paramLabel = "PLACE",
              defaultValue = "front",
              description =
                  "front: the oldest messages; end: the newest; or a position. In a stream: an"
                      + " offset, an age such as 10m, or a time such as 2026-03-01T09:30:00Z"
                      + " (default: ${DEFAULT-VALUE}).")
          String from,
      @Option(
              names = "--limit",
              paramLabel = "N",
              defaultValue = "10",
              description = "Maximum messages (default: ${DEFAULT-VALUE}).")
          int limit,
      @Mixin SelectorOptions selector) {
    requireLimit(limit, MAX_LIMIT);
    boolean isEnd = from.equals("end");
    if (!isEnd && !from.matches("front|first|last|next|\\d.*")) {
      throw invalid(
          "invalid --from: expected front, end, a position, an age or a time, got '" + from + "'");
    }
    PeekMessagesRequest.Builder request =
        PeekMessagesRequest.newBuilder()
            .setVhost(vhost.name)
            .setQueue(name)
            .setBackwards(isEnd)
            .setFrom(isEnd || from.equals("front") ? "" : from);
    if (selector.isGiven()) {
      request.setSelector(selector.toSelector(this));
    }
    if (!root.isJson()) {
      request.setMaxBodyBytes(MessageText.MAX_BODY_BYTES);
    }
    List<PeekedMessage> messages = new ArrayList<>();
    long next;
    try (AdminClient client = root.connect()) {
      do {
        PeekMessagesRequest page =
            request.setMaxMessages(Math.min(PAGE, limit - messages.size())).build();
        PeekMessagesResponse reply = client.call(MessageServiceGrpc.getPeekMessagesMethod(), page);
        if (selector.isGiven() && !reply.getSelected()) {
          throw SelectorOptions.unknownToNode();
        }
        messages.addAll(reply.getMessagesList());
        next = reply.getNextPosition();
        request.setPosition(next).clearFrom();
      } while (next > 0 && messages.size() < limit);
    }
    if (isEnd) {
      Collections.reverse(messages);
    }
    PeekMessagesResponse all =
        PeekMessagesResponse.newBuilder()
            .addAllMessages(messages)
            .setNextPosition(next)
            .setSelected(selector.isGiven())
            .build();
    root.print(all, out -> MessageText.printPeeked(messages, out));
    if (next > 0 && !isEnd) {
      boolean isStream = !messages.isEmpty() && messages.get(0).hasOffset();
      root.printNote(
          (selector.isGiven() ? "more messages may match" : "there are more messages")
              + "; continue with --from "
              + (isStream ? next - 1 : next));
    }
  }

  @Command(
      name = "move",
      description = {
        "Move a queue to another shard while clients use it, and wait until it is there.",
        "",
        "Its messages are copied first; then clients pause for a moment. The move goes on if the command is ended."
      },
      footer = {"  quorate queue move orders 2 --plan", "  quorate queue move orders --cancel"})
  void move(@Mixin ShardMove move, @Mixin VhostOption vhost) {
    if (move.cancel == (move.shard != null)) {
      throw invalid("expected either SHARD or --cancel");
    }
    move.run(root, vhost.name);
  }

  @Command(
      name = "move-messages",
      description = {
        "Move the ready messages of a queue to another one, and wait until they are there.",
        "",
        "A shovel moves them, so none is lost or doubled, and it goes on if the command is ended."
      },
      footer = "  quorate queue move-messages orders.dead orders --limit 100")
  void moveMessages(
      @Parameters(paramLabel = "FROM", description = "The queue that has them.") String from,
      @Parameters(paramLabel = "TO", description = "The queue that gets them.") String to,
      @Mixin VhostOption vhost,
      @Option(names = "--limit", paramLabel = "N", description = "Maximum messages (default: all).")
          @Nullable Long limit,
      @Mixin Deletion options) {
    if (limit != null && limit < 1) {
      throw invalid("invalid --limit: expected 1 or more, got " + limit);
    }
    MessageMove.run(
        root,
        MoveMessagesRequest.newBuilder()
            .setVhost(vhost.name)
            .setFrom(from)
            .setTo(to)
            .setLimit(limit == null ? 0 : limit),
        options);
  }

  @Command(
      name = "purge",
      description =
          "Remove the ready and delayed messages of a queue. Consumers keep what they have.")
  void purge(
      @Parameters(paramLabel = "QUEUE", description = "Name of the queue.") String name,
      @Mixin VhostOption vhost,
      @Mixin ForeverOption forever,
      @Mixin Deletion options) {
    PurgeQueueRequest.Builder request =
        PurgeQueueRequest.newBuilder().setForever(forever.isSet).setVhost(vhost.name).setName(name);
    root.delete(
        options,
        QueueServiceGrpc.getPurgeQueueMethod(),
        plan -> request.setPlan(plan).build(),
        plan ->
            plan.getMessages() == 0
                ? null
                : "remove %s of queue %s".formatted(count(plan.getMessages(), "message"), name)
                    + forever.warning(plan.getUndo()),
        reply -> "queue %s is purged of %s".formatted(name, count(reply.getMessages(), "message")),
        reply -> forever.advice(TrashText.undo(reply.getUndo())));
  }

  @Command(
      name = "pause",
      description = {
        "Stop the deliveries of a queue, until it is resumed.",
        "",
        "Consumers stay connected, and can acknowledge what they have. Publishers go on."
      })
  void pause(
      @Parameters(paramLabel = "QUEUE", description = "Name of the queue.") String name,
      @Mixin VhostOption vhost) {
    setPaused(name, vhost, true);
  }

  @Command(name = "resume", description = "Let a paused queue deliver again.")
  void resume(
      @Parameters(paramLabel = "QUEUE", description = "Name of the queue.") String name,
      @Mixin VhostOption vhost) {
    setPaused(name, vhost, false);
  }

  private void setPaused(String name, VhostOption vhost, boolean isPaused) {
    PauseQueueRequest request =
        PauseQueueRequest.newBuilder()
            .setVhost(vhost.name)
            .setName(name)
            .setResume(!isPaused)
            .build();
    root.printLine(
        root.call(QueueServiceGrpc.getPauseQueueMethod(), request),
        "queue " + name + (isPaused ? " is paused" : " is running"));
  }

  @Command(
      name = "quarantine",
      description = {
        "Set a queue aside whose defect has stopped its shard.",
        "",
        "The other queues of the shard go on when you have restarted the nodes that the command"
            + " names. The queue keeps its messages for 'queue peek', and refuses publishers and"
            + " consumers until you delete it. This cannot be undone."
      })
  void quarantine(
      @Parameters(paramLabel = "QUEUE", description = "Name of the queue.") String name,
      @Mixin VhostOption vhost,
      @Option(
              names = "--shard",
              paramLabel = "SHARD",
              description =
                  "For a queue that is deleted already: its shard. QUEUE is then the number that 'cluster status' names.")
          @Nullable Integer shard) {
    QuarantineQueueRequest.Builder request =
        QuarantineQueueRequest.newBuilder().setVhost(vhost.name).setName(name);
    if (shard != null) {
      if (!name.matches("[0-9]{1,18}")) {
        throw invalid("with --shard: expected the number of a queue, got '" + name + "'");
      }
      request.setShard(shard).setNumber(Long.parseLong(name));
    }
    QuarantineQueueResponse reply =
        root.call(QueueServiceGrpc.getQuarantineQueueMethod(), request.build());
    String nodes = Words.list(reply.getRestartNodesList());
    root.printLine(
        reply,
        "to set queue %s aside, restart these nodes, one at a time: %s".formatted(name, nodes));
  }

  @Command(
      name = "delete",
      description = "Delete a queue with its messages. One that does not exist is no error.")
  void delete(
      @Parameters(paramLabel = "QUEUE", description = "Name of the queue.") String name,
      @Mixin VhostOption vhost,
      @Mixin ForeverOption forever,
      @Mixin Deletion options) {
    DeleteQueueRequest.Builder request =
        DeleteQueueRequest.newBuilder()
            .setForever(forever.isSet)
            .setVhost(vhost.name)
            .setName(name);
    root.delete(
        options,
        QueueServiceGrpc.getDeleteQueueMethod(),
        plan -> request.setPlan(plan).build(),
        plan ->
            plan.getMissing()
                ? null
                : "delete queue "
                    + name
                    + " with "
                    + contents(plan)
                    + forever.warning(plan.getUndo()),
        reply -> "queue " + name + (reply.getMissing() ? " does not exist" : " is deleted"),
        reply -> forever.advice(TrashText.undo(reply.getUndo())));
  }

  private static String contents(DeleteQueueResponse queue) {
    String messages = queue.hasMessages() ? count(queue.getMessages(), "message") : "its messages";
    return queue.getConsumers() == 0
        ? messages
        : messages + " and " + count(queue.getConsumers(), "consumer");
  }

  private void requireLimit(int limit, int max) {
    if (limit < 1 || limit > max) {
      throw invalid("invalid --limit: expected 1 to " + max + ", got " + limit);
    }
  }

  private static JsonObject json(Queues queues) {
    JsonObject object = ProtoJson.listOf("queues", queues.list().stream().map(ProtoJson::toJson));
    object.addProperty("truncated", queues.isTruncated());
    JsonArray undecided = new JsonArray();
    queues.undecided().stream().map(ProtoJson::toJson).forEach(undecided::add);
    object.add("undecided_queues", undecided);
    return marked(object, queues.incomplete());
  }
}
