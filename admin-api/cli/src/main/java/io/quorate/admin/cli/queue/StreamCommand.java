package io.quorate.admin.cli.queue;

import static io.quorate.admin.cli.text.Words.count;

import io.quorate.admin.cli.backup.TrashText;
import io.quorate.admin.cli.client.AdminClient;
import io.quorate.admin.cli.client.AdminException;
import io.quorate.admin.cli.command.CommandGroup;
import io.quorate.admin.cli.command.Deletion;
import io.quorate.admin.cli.command.ForeverOption;
import io.quorate.admin.cli.command.VhostOption;
import io.quorate.admin.cli.text.Table;
import io.quorate.admin.cli.text.Words;
import io.quorate.admin.v1.ListOffsetsRequest;
import io.quorate.admin.v1.ListOffsetsResponse;
import io.quorate.admin.v1.NamedConsumer;
import io.quorate.admin.v1.ReplayStreamRequest;
import io.quorate.admin.v1.ReplayStreamResponse;
import io.quorate.admin.v1.SetOffsetRequest;
import io.quorate.admin.v1.StreamServiceGrpc;
import io.quorate.admin.v1.TrimStreamRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code quorate stream …} */
@Command(
    name = "stream",
    description = {
      "Offsets of streams, trimming and replay.",
      "",
      "'quorate queue' declares, lists, reads and deletes streams."
    })
public final class StreamCommand extends CommandGroup {

  private static final String NAME = "Name of the stream.";

  private static final String PLACES =
      "A PLACE is first, last, next, an offset, an age such as 10m, 2h or 7D, or a time such as"
          + " 2026-03-01T09:30:00Z.";

  @Command(
      name = "offsets",
      description = {
        "List the named consumers of a stream.",
        "",
        "OFFSET: of the last message that the consumer has processed. LAG: messages after it."
            + " MEMBERS: connected consumers that take turns under the name."
      },
      footer = "  quorate stream offsets events --watch")
  void offsets(
      @Parameters(paramLabel = "STREAM", description = NAME) String stream,
      @Mixin VhostOption vhost) {
    ListOffsetsResponse reply =
        root.call(
            StreamServiceGrpc.getListOffsetsMethod(),
            ListOffsetsRequest.newBuilder().setVhost(vhost.name).setStream(stream).build());
    Table<NamedConsumer> table =
        new Table<>(reply.getConsumersList())
            .left("CONSUMER", NamedConsumer::getName)
            .right("OFFSET", one -> one.hasOffset() ? one.getOffset() : "-")
            .right("LAG", one -> one.hasLag() ? one.getLag() : "-")
            .right("MEMBERS", NamedConsumer::getMembers);
    root.print(reply, table::print);
  }

  @Command(
      name = "set-offset",
      description = {
        "Set where a named consumer continues. Stop the consumer first.",
        "",
        "A number is stored as the offset of the last processed message, as 'offsets' shows it."
            + " With another place the consumer continues there.",
        PLACES
      },
      footer = {
        "  quorate stream set-offset events billing 41999",
        "  quorate stream set-offset events billing 2h"
      })
  void setOffset(
      @Parameters(paramLabel = "STREAM", description = NAME) String stream,
      @Parameters(paramLabel = "CONSUMER", description = "Name of the consumer.") String consumer,
      @Parameters(paramLabel = "PLACE", description = "An offset, or another place.") String place,
      @Mixin VhostOption vhost,
      @Option(names = "--plan", description = Words.PLAN) boolean plan) {
    SetOffsetRequest request =
        SetOffsetRequest.newBuilder()
            .setVhost(vhost.name)
            .setStream(stream)
            .setConsumer(consumer)
            .setPlace(place)
            .setPlan(plan)
            .build();
    NamedConsumer reply = root.call(StreamServiceGrpc.getSetOffsetMethod(), request);
    root.printLine(
        reply,
        "consumer %s continues at offset %d, with %s to read%s"
            .formatted(
                consumer,
                reply.getOffset() + 1,
                count(reply.getLag(), "message"),
                Words.onlyPlanned(plan)));
  }

  @Command(
      name = "trim",
      description = {"Remove the oldest messages of a stream, for all its consumers.", "", PLACES},
      footer = {
        "  quorate stream trim events --before 7D",
        "  quorate stream trim events --before next"
      })
  void trim(
      @Parameters(paramLabel = "STREAM", description = NAME) String stream,
      @Option(
              names = "--before",
              paramLabel = "PLACE",
              required = true,
              description = "The oldest message that stays.")
          String before,
      @Mixin VhostOption vhost,
      @Mixin ForeverOption forever,
      @Mixin Deletion options) {
    TrimStreamRequest.Builder request =
        TrimStreamRequest.newBuilder()
            .setVhost(vhost.name)
            .setStream(stream)
            .setBefore(before)
            .setForever(forever.isSet);
    root.delete(
        options,
        StreamServiceGrpc.getTrimStreamMethod(),
        plan -> request.setPlan(plan).build(),
        plan -> {
          // A time or 'next' would remove more than the user has agreed to.
          request.setBefore(Long.toString(plan.getFirstOffset()));
          return plan.getMessages() == 0
              ? null
              : "remove %s of stream %s".formatted(count(plan.getMessages(), "message"), stream)
                  + forever.warning(plan.getUndo());
        },
        reply ->
            "stream %s is trimmed of %s, and begins at offset %d"
                .formatted(stream, count(reply.getMessages(), "message"), reply.getFirstOffset()),
        reply -> forever.advice(TrashText.undo(reply.getUndo())));
  }

  @Command(
      name = "replay",
      description = {
        "Send a range of a stream to a queue, and wait for the confirms.",
        "",
        "The messages keep their order, exchange and routing key, and stay in the stream. If the"
            + " replay stops, the command says where to continue.",
        PLACES
      },
      footer = {
        "  quorate stream replay orders.history orders --from 2h --before 30m",
        "  quorate stream replay events inspect --from 1000 --before 1100"
      })
  void replay(
      @Parameters(paramLabel = "STREAM", description = NAME) String stream,
      @Parameters(paramLabel = "QUEUE", description = "The queue that gets them.") String queue,
      @Option(
              names = "--from",
              paramLabel = "PLACE",
              required = true,
              description = "The first message.")
          String from,
      @Option(
              names = "--before",
              paramLabel = "PLACE",
              defaultValue = "next",
              description = "The first message that is not sent (default: the present end).")
          String before,
      @Mixin VhostOption vhost,
      @Mixin Deletion options) {
    ReplayStreamRequest.Builder request =
        ReplayStreamRequest.newBuilder()
            .setVhost(vhost.name)
            .setStream(stream)
            .setQueue(queue)
            .setFrom(from)
            .setBefore(before);
    try (AdminClient client = root.connect()) {
      ReplayStreamResponse plan =
          client.call(StreamServiceGrpc.getReplayStreamMethod(), request.setPlan(true).build());
      String effect =
          "send %s of stream %s to queue %s"
              .formatted(count(plan.getMessages(), "message"), stream, queue);
      if (options.plan) {
        root.printLine(plan, "this would " + effect);
        return;
      } else if (plan.getMessages() > 0) {
        root.confirm(options, effect);
      }
      ReplayStreamResponse all = send(client, request.setPlan(false), plan);
      root.printLine(
          all,
          "queue %s has confirmed %s of stream %s"
              .formatted(queue, count(all.getMessages(), "message"), stream));
    }
  }

  /** Sends one part after the other. None is repeated: the queue may have it already. */
  private static ReplayStreamResponse send(
      AdminClient client, ReplayStreamRequest.Builder request, ReplayStreamResponse plan) {
    long end = plan.getBeforeOffset();
    long next = plan.getNextOffset();
    long sent = 0;
    request.setBefore(Long.toString(end));
    try {
      while (next < end) {
        ReplayStreamResponse part =
            client.callOnce(
                StreamServiceGrpc.getReplayStreamMethod(),
                request.setFrom(Long.toString(next)).build());
        sent += part.getMessages();
        next = part.getNextOffset();
        end = Math.min(end, part.getBeforeOffset());
      }
    } catch (AdminException e) {
      throw e.withHint(
          "the replay stopped after %s; continue with --from %d --before %d"
              .formatted(count(sent, "message"), next, end));
    }
    return plan.toBuilder().setMessages(sent).setNextOffset(next).build();
  }
}
