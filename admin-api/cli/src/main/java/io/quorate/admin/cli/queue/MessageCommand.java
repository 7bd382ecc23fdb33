package io.quorate.admin.cli.queue;

import com.google.protobuf.ByteString;
import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import io.grpc.MethodDescriptor;
import io.quorate.admin.Structs;
import io.quorate.admin.cli.client.AdminClient;
import io.quorate.admin.cli.client.AdminException;
import io.quorate.admin.cli.command.Arguments;
import io.quorate.admin.cli.command.CommandGroup;
import io.quorate.admin.cli.command.ForeverOption;
import io.quorate.admin.cli.command.Pair;
import io.quorate.admin.cli.command.TypedValues;
import io.quorate.admin.cli.command.VhostFilter;
import io.quorate.admin.cli.command.VhostOption;
import io.quorate.admin.cli.text.Durations;
import io.quorate.admin.cli.text.Words;
import io.quorate.admin.v1.CancelDelayedMessagesRequest;
import io.quorate.admin.v1.CancelDelayedMessagesResponse;
import io.quorate.admin.v1.DiagnosisServiceGrpc;
import io.quorate.admin.v1.FindMessagesResponse;
import io.quorate.admin.v1.GetMessagesRequest;
import io.quorate.admin.v1.GetMessagesResponse;
import io.quorate.admin.v1.GetTransformedMessageRequest;
import io.quorate.admin.v1.GetTransformedMessageResponse;
import io.quorate.admin.v1.ListPoliciesRequest;
import io.quorate.admin.v1.MessageServiceGrpc;
import io.quorate.admin.v1.PeekMessagesRequest;
import io.quorate.admin.v1.PolicyServiceGrpc;
import io.quorate.admin.v1.PolicySetting;
import io.quorate.admin.v1.PublishMessageRequest;
import io.quorate.admin.v1.PublishMessageResponse;
import io.quorate.admin.v1.ReleaseMode;
import io.quorate.admin.v1.RepairAction;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code quorate message …} */
@Command(name = "message", description = "Single messages, to find, to try and to repair.")
public final class MessageCommand extends CommandGroup {

  /** What becomes of the messages. */
  static final class Release {

    @Option(names = "--ack", description = "Remove the messages from the queue.")
    private boolean ack;

    @Option(
        names = "--reject",
        description = "Remove them, or make them dead letters if the queue has such.")
    private boolean reject;

    ReleaseMode mode() {
      return ack
          ? ReleaseMode.RELEASE_MODE_ACK
          : reject ? ReleaseMode.RELEASE_MODE_REJECT : ReleaseMode.RELEASE_MODE_REQUEUE;
    }
  }

  /** What a message has beside its key and a body on the command line. */
  static final class Content {

    @Option(
        names = "--file",
        paramLabel = "FILE",
        description = "The body is the content of this file; -: of the standard input.")
    private @Nullable Path file;

    @Option(
        names = "--exchange",
        paramLabel = "NAME",
        defaultValue = "",
        description = "Exchange (default: the default exchange).")
    private String exchange = "";

    @Option(
        names = "--property",
        paramLabel = "NAME=VALUE",
        description = "content_type, delivery_mode, expiration and so on. Can be repeated.")
    private List<Pair> properties = List.of();

    @Option(names = "--header", paramLabel = "NAME=VALUE", description = Arguments.HELP)
    private List<Pair> headers = List.of();

    @Option(names = "--text-header", paramLabel = "NAME=VALUE", description = Arguments.TEXT_HELP)
    private List<Pair> textHeaders = List.of();

    Struct properties() {
      Struct.Builder struct = Struct.newBuilder();
      properties.forEach(one -> struct.putFields(one.name(), Structs.value(one.value())));
      Struct table = Arguments.table(headers, textHeaders, TypedValues::ofHeader);
      if (table.getFieldsCount() > 0) {
        struct.putFields("headers", Value.newBuilder().setStructValue(table).build());
      }
      return struct.build();
    }
  }

  /** Where the steps of a transformation are. */
  static final class Steps {

    @Option(names = "--steps", paramLabel = "STEPS", description = "Such as 'remove body.card'.")
    private @Nullable String text;

    @Option(names = "--steps-file", paramLabel = "FILE", description = "A file with the steps.")
    private @Nullable Path file;

    @Option(names = "--policy", paramLabel = "NAME", description = "A policy with the steps.")
    private @Nullable String policy;
  }

  @Command(
      name = "publish",
      description = {
        "Publish a message and wait for its confirm.",
        "",
        "Needs the permissions that a client needs. A message that no queue takes is an error.",
        "--plan names the queues that would get it."
      },
      footer = {
        "  quorate message publish orders '{\"id\": 1}' --property content_type=application/json",
        "  quorate message publish order.new --exchange amq.topic --file order.json --header"
            + " retry=3"
      })
  void publish(
      @Parameters(
              index = "0",
              paramLabel = "KEY",
              description = "Routing key; without --exchange the name of a queue.")
          String key,
      @Parameters(
              index = "1",
              arity = "0..1",
              paramLabel = "BODY",
              description = "The body, as a text; or use --file.")
          @Nullable String body,
      @Mixin Content content,
      @Mixin VhostOption vhost,
      @Option(names = "--plan", description = Words.PLAN) boolean plan) {
    PublishMessageRequest.Builder request =
        PublishMessageRequest.newBuilder()
            .setVhost(vhost.name)
            .setExchange(content.exchange)
            .setRoutingKey(key)
            .setProperties(content.properties())
            .setBody(read(body, content.file));
    PublishMessageResponse reply;
    try (AdminClient client = root.connect()) {
      // finds a node that replies: the message itself must not be sent twice
      reply =
          client.call(MessageServiceGrpc.getPublishMessageMethod(), request.setPlan(true).build());
      if (!plan && reply.getRouted()) {
        reply =
            client.callOnce(
                MessageServiceGrpc.getPublishMessageMethod(), request.setPlan(false).build());
      }
    }
    if (!reply.getRouted()) {
      throw AdminException.failed(
          "no queue takes the message: expected a binding of exchange '%s' for key '%s'"
              .formatted(content.exchange, key));
    }
    root.printLine(
        reply,
        plan
            ? "the message would go to " + queues(reply)
            : "the message is published and confirmed");
  }

  private static String queues(PublishMessageResponse routed) {
    int more = routed.getQueueCount() - routed.getQueuesCount();
    return String.join(", ", routed.getQueuesList())
        + (more > 0 ? " and %d more".formatted(more) : "");
  }

  private ByteString read(@Nullable String text, @Nullable Path file) {
    if ((text == null) == (file == null)) {
      throw invalid("expected a body, or --file");
    }
    if (file == null) {
      return ByteString.copyFromUtf8(String.valueOf(text));
    }
    try {
      return file.toString().equals("-")
          ? ByteString.readFrom(System.in)
          : ByteString.copyFrom(Files.readAllBytes(file));
    } catch (IOException e) {
      throw AdminException.failed("cannot read the body: " + e);
    }
  }

  @Command(
      name = "find",
      description = {
        "Tell what has become of messages: who published them, which queues stored them, who got them, and how they left.",
        "",
        "It searches the records of all nodes for the latest messages that match, and says which time these cover."
      },
      footer = {
        "  quorate message find --id order-4711",
        "  quorate message find --queue orders --since 30m --until 20m"
      })
  void find(
      @ArgGroup(multiplicity = "1") MessageFind.Known known,
      @Mixin VhostFilter vhost,
      @Option(
              names = "--since",
              paramLabel = "TIME",
              converter = Durations.Moments.class,
              description =
                  "Only messages that were published, or came to the queue, from this time on: an age such as 30m, or a moment such as 2027-01-02T15:04Z.")
          long sinceMs,
      @Option(
              names = "--until",
              paramLabel = "TIME",
              converter = Durations.Moments.class,
              description = "The end of that period.")
          long untilMs,
      @Option(
              names = "--limit",
              paramLabel = "N",
              defaultValue = "10",
              description = "Show the latest N messages, at most 100 (default: ${DEFAULT-VALUE}).")
          int limit) {
    FindMessagesResponse reply =
        root.call(
            DiagnosisServiceGrpc.getFindMessagesMethod(),
            known
                .request()
                .setVhost(vhost.name)
                .setSinceMs(sinceMs)
                .setUntilMs(untilMs)
                .setLimit(limit)
                .build());
    root.print(reply, out -> MessageFind.print(reply, out));
  }

  @Command(
      name = "get",
      description = {
        "Get ready messages of a queue.",
        "",
        "They are requeued and flagged redelivered, unless an option says otherwise. To read"
            + " messages without a trace, use 'quorate queue peek'."
      },
      footer = {"  quorate message get orders --ack", "  quorate message get orders --limit 10"})
  void get(
      @Parameters(paramLabel = "QUEUE", description = "Name of the queue.") String queue,
      @Mixin VhostOption vhost,
      @Option(
              names = "--limit",
              paramLabel = "N",
              defaultValue = "1",
              description = "Maximum messages (default: ${DEFAULT-VALUE}).")
          int limit,
      @ArgGroup(exclusive = true) @Nullable Release release) {
    if (limit < 1) {
      throw invalid("invalid --limit: expected 1 or more, got " + limit);
    }
    GetMessagesRequest request =
        GetMessagesRequest.newBuilder()
            .setVhost(vhost.name)
            .setQueue(queue)
            .setMaxMessages(limit)
            .setRelease(release == null ? ReleaseMode.RELEASE_MODE_REQUEUE : release.mode())
            .build();
    // Messages must not be lost with a reply that comes too late.
    GetMessagesResponse reply =
        callOnce(vhost, queue, MessageServiceGrpc.getGetMessagesMethod(), request);
    root.print(reply, out -> MessageText.print(reply.getMessagesList(), out));
  }

  @Command(
      name = "delete",
      description =
          "Delete waiting messages. They go to the trash, and do not become dead letters.",
      footer = "  quorate message delete orders --position 17,20")
  void delete(
      @Parameters(paramLabel = "QUEUE", description = "Name of the queue.") String queue,
      @Mixin MessageRepair messages,
      @Mixin ForeverOption forever) {
    messages.delete(this, queue, forever);
  }

  @Command(
      name = "move",
      description = "Move waiting messages to the end of a queue. None is lost or doubled.",
      footer = "  quorate message move orders orders.parked --position 17")
  void move(
      @Parameters(paramLabel = "FROM", description = "The queue that has them.") String queue,
      @Parameters(paramLabel = "TO", description = "The queue that gets them.") String target,
      @Mixin MessageRepair messages) {
    messages.run(this, RepairAction.REPAIR_ACTION_MOVE, queue, target);
  }

  @Command(
      name = "retry",
      description = "Move dead letters back to the queues that have dropped them.",
      footer = {
        "  quorate message retry orders.dead --all",
        "  quorate message retry failed --source orders --header customer=acme"
      })
  void retry(
      @Parameters(paramLabel = "QUEUE", description = "The queue that has them.") String queue,
      @Mixin MessageRepair messages) {
    messages.run(this, RepairAction.REPAIR_ACTION_RETRY, queue, "");
  }

  @Command(
      name = "transform",
      description = {
        "Try the steps of a transformation on a message.",
        "",
        "Prints the message as consumers would receive it, and the time that this takes on the"
            + " node. Nothing is published."
      },
      footer = {
        "  quorate message transform '{\"id\": 1, \"card\": \"4111\"}' --steps 'remove body.card'",
        "  quorate message transform --file order.json --policy audit --header tenant=eu"
      })
  void transform(
      @Parameters(
              index = "0",
              arity = "0..1",
              paramLabel = "BODY",
              description = "The body, as a text; or use --file.")
          @Nullable String body,
      @Mixin Content content,
      @ArgGroup(exclusive = true, multiplicity = "1") Steps steps,
      @Mixin VhostOption vhost,
      @Option(
              names = "--routing-key",
              paramLabel = "KEY",
              defaultValue = "",
              description = "Routing key (default: empty).")
          String key) {
    GetTransformedMessageRequest.Builder request =
        GetTransformedMessageRequest.newBuilder()
            .setExchange(content.exchange)
            .setRoutingKey(key)
            .setProperties(content.properties())
            .setBody(read(body, content.file));
    GetTransformedMessageResponse reply;
    try (AdminClient client = root.connect()) {
      request.setSteps(read(steps, vhost.name, client));
      reply = client.call(MessageServiceGrpc.getGetTransformedMessageMethod(), request.build());
    }
    root.print(
        reply,
        out -> {
          MessageText.print(List.of(reply.getMessage()), out);
          out.printf("%ntransformed in %d µs%n", (reply.getNanoseconds() + 999) / 1_000);
        });
  }

  @Command(
      name = "cancel",
      description = {
        "Remove the delayed messages of a queue that have a key.",
        "It is an error if there is none: the message may be due already."
      },
      footer = "  quorate message cancel reminders order-17")
  void cancel(
      @Parameters(index = "0", paramLabel = "QUEUE", description = "Name of the queue.")
          String queue,
      @Parameters(index = "1", paramLabel = "KEY", description = "Value of the header x-delay-key.")
          String key,
      @Mixin VhostOption vhost) {
    CancelDelayedMessagesRequest request =
        CancelDelayedMessagesRequest.newBuilder()
            .setVhost(vhost.name)
            .setQueue(queue)
            .setKey(key)
            .build();
    // A second cancellation would find nothing.
    CancelDelayedMessagesResponse reply =
        callOnce(vhost, queue, MessageServiceGrpc.getCancelDelayedMessagesMethod(), request);
    if (!reply.getCancelled()) {
      throw AdminException.failed(
          "nothing is cancelled: expected a delayed message with key '%s' in queue '%s'"
              .formatted(key, queue));
    }
    root.printLine(reply, "cancelled");
  }

  /** Makes a call that must not be repeated, at a node that has just replied about the queue. */
  private <Q, R> R callOnce(
      VhostOption vhost, String queue, MethodDescriptor<Q, R> method, Q request) {
    try (AdminClient client = root.connect()) {
      client.call(
          MessageServiceGrpc.getPeekMessagesMethod(),
          PeekMessagesRequest.newBuilder()
              .setVhost(vhost.name)
              .setQueue(queue)
              .setMaxMessages(1)
              .setMaxBodyBytes(0)
              .build());
      return client.callOnce(method, request);
    }
  }

  private String read(Steps steps, String vhost, AdminClient client) {
    if (steps.text != null) {
      return steps.text;
    }
    if (steps.file != null) {
      return read(null, steps.file).toStringUtf8();
    }
    return client
        .call(PolicyServiceGrpc.getListPoliciesMethod(), ListPoliciesRequest.getDefaultInstance())
        .getPoliciesList()
        .stream()
        .filter(policy -> policy.getVhost().equals(vhost) && policy.getName().equals(steps.policy))
        .flatMap(policy -> policy.getSettingsList().stream())
        .filter(setting -> setting.getKey().equals("transform"))
        .map(PolicySetting::getText)
        .findFirst()
        .orElseThrow(
            () ->
                AdminException.failed(
                    "no steps: expected a policy '%s' in vhost '%s' with the setting 'transform'"
                        .formatted(steps.policy, vhost)));
  }
}
