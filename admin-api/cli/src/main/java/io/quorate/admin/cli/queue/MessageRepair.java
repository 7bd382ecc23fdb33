package io.quorate.admin.cli.queue;

import static io.quorate.admin.cli.text.Words.count;

import io.quorate.admin.cli.backup.TrashText;
import io.quorate.admin.cli.client.AdminClient;
import io.quorate.admin.cli.client.AdminException;
import io.quorate.admin.cli.command.CommandGroup;
import io.quorate.admin.cli.command.Deletion;
import io.quorate.admin.cli.command.ForeverOption;
import io.quorate.admin.cli.command.RootCommand;
import io.quorate.admin.cli.command.VhostOption;
import io.quorate.admin.v1.MessageServiceGrpc;
import io.quorate.admin.v1.RepairAction;
import io.quorate.admin.v1.RepairMessagesRequest;
import io.quorate.admin.v1.RepairMessagesResponse;
import io.quorate.admin.v1.UndoOffer;
import io.quorate.raftqueue.system.PlainText;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of {@code quorate message delete}, {@code move} and {@code retry}, and their run. */
final class MessageRepair {
  private static final int MAX_NAMED = 1_000;

  /** How a node of release 0.4.0 ends its reply to a request that has only a selector. */
  private static final String REFUSAL_WITHOUT_SELECTORS = "expected either positions or all";

  @Option(
      names = "--position",
      paramLabel = "N",
      split = ",",
      description = "A message, by the number that 'queue peek' shows. Can be repeated.")
  private List<Long> positions = List.of();

  @Option(
      names = "--all",
      description = "All ready and delayed messages, and waiting dead letters.")
  private boolean isForAll;

  @Option(names = "--from", paramLabel = "N", description = "Only from this position on.")
  private long from;

  @Option(names = "--last", paramLabel = "N", description = "Only up to this position.")
  private long last;

  @Mixin private SelectorOptions selector = new SelectorOptions();
  @Mixin private VhostOption vhost = new VhostOption();
  @Mixin private Deletion options = new Deletion();

  /** Only {@code delete} has this option. */
  private ForeverOption forever = new ForeverOption();

  void delete(CommandGroup command, String queue, ForeverOption option) {
    forever = option;
    run(command, RepairAction.REPAIR_ACTION_DELETE, queue, "");
  }

  void run(CommandGroup command, RepairAction action, String queue, String target) {
    if (positions.isEmpty() != (isForAll || selector.isGiven())) {
      throw command.invalid(
          "expected either --position or --all, or a choice by --header, --routing-key or --source");
    } else if (!positions.isEmpty() && (from != 0 || last != 0)) {
      throw command.invalid("--from and --last: expected --all too, and no --position");
    }
    RepairMessagesRequest.Builder request =
        RepairMessagesRequest.newBuilder()
            .setVhost(vhost.name)
            .setQueue(queue)
            .setAction(action)
            .setTo(target)
            .setForever(forever.isSet)
            .addAllPositions(positions)
            .setLastPosition(last);
    if (selector.isGiven()) { // a node of release 0.4.0 would see only "all", and obey it
      request.setSelector(selector.toSelector(command));
    } else {
      request.setAll(isForAll);
    }
    RootCommand root = command.root;
    try (AdminClient client = root.connect()) {
      RepairMessagesResponse result =
          whole(
              request.setPlan(true),
              part -> client.call(MessageServiceGrpc.getRepairMessagesMethod(), part));
      if (!options.plan && result.getMessages() > 0) {
        root.confirm(options, effect(request, result, false) + forever.warning(result.getUndo()));
        // Messages that come while the user thinks are not among those agreed to.
        request
            .setPlan(false)
            .setLastPosition(positions.isEmpty() ? result.getLastPosition() : last);
        result =
            whole(
                request,
                part -> client.callOnce(MessageServiceGrpc.getRepairMessagesMethod(), part));
      }
      print(root, request, result);
    }
  }

  /** Calls until nothing is left, and adds up the replies. */
  private RepairMessagesResponse whole(
      RepairMessagesRequest.Builder first,
      Function<RepairMessagesRequest, RepairMessagesResponse> call) {
    RepairMessagesRequest.Builder request = first.clone().setFromPosition(from);
    RepairMessagesResponse.Builder all = RepairMessagesResponse.newBuilder();
    do {
      RepairMessagesResponse part;
      try {
        part = call.apply(request.build());
      } catch (AdminException e) {
        if (request.hasSelector() && e.text().endsWith(REFUSAL_WITHOUT_SELECTORS)) {
          throw SelectorOptions.unknownToNode();
        }
        throw all.getMessages() == 0 || request.getPlan() ? e : e.withHint(progress(all));
      }
      all.setMessages(all.getMessages() + part.getMessages())
          .setSkippedTotal(all.getSkippedTotal() + part.getSkippedTotal())
          .setLastPosition(part.getLastPosition());
      if (!part.getUndo().equals(UndoOffer.getDefaultInstance())) {
        all.setUndo(part.getUndo());
      }
      part.getSkippedList().stream()
          .limit(MAX_NAMED - all.getSkippedCount())
          .forEach(all::addSkipped);
      part.getTargetsMap()
          .forEach((name, got) -> all.putTargets(name, all.getTargetsOrDefault(name, 0) + got));
      request
          .setFromPosition(part.getNextPosition())
          .setLastPosition(part.getLastPosition())
          .setDeletionMs(part.getDeletionMs());
    } while (request.getFromPosition() > 0);
    return all.build();
  }

  private static String progress(RepairMessagesResponse.Builder all) {
    String undo = TrashText.undo(all.getUndo());
    return "earlier calls have done "
        + count(all.getMessages(), "message")
        + (undo == null ? "" : "; " + undo);
  }

  private void print(
      RootCommand root, RepairMessagesRequest.Builder request, RepairMessagesResponse result) {
    String line =
        options.plan
            ? "this would " + effect(request, result, false) + forever.warning(result.getUndo())
            : effect(request, result, true);
    String advice =
        options.plan || result.getMessages() == 0
            ? null
            : forever.advice(TrashText.undo(result.getUndo()));
    root.print(
        result,
        out -> {
          out.println(PlainText.printable(line));
          result
              .getSkippedList()
              .forEach(
                  one ->
                      out.println(
                          PlainText.printable(
                              "skipped position %d: %s"
                                  .formatted(one.getPosition(), one.getText()))));
          if (advice != null) {
            out.println(PlainText.printable(advice));
          }
        });
    long skipped = result.getSkippedTotal();
    if (!positions.isEmpty() && skipped > 0) {
      throw AdminException.failed("skipped %d of the chosen messages".formatted(skipped));
    } else if (hasLeftMessages(request, result)) {
      throw AdminException.failed("skipped " + count(skipped, "message"));
    } else if (skipped > result.getSkippedCount()) {
      root.printNote("skipped " + count(skipped, "message") + " in all");
    }
  }

  /**
   * The other reasons to skip say that a message has stopped waiting, so --all does not mean it.
   * The reasons beyond the list are unknown.
   */
  private static boolean hasLeftMessages(
      RepairMessagesRequest.Builder request, RepairMessagesResponse result) {
    return (request.getAction() == RepairAction.REPAIR_ACTION_RETRY
            && result.getSkippedTotal() > result.getSkippedCount())
        || result.getSkippedList().stream()
            .map(RepairMessagesResponse.Skipped::getReason)
            .anyMatch(reason -> reason.equals("no_target") || reason.equals("tenant_full"));
  }

  private String effect(
      RepairMessagesRequest.Builder request, RepairMessagesResponse result, boolean isDone) {
    String verb =
        switch (request.getAction()) {
          case REPAIR_ACTION_DELETE -> isDone ? "deleted" : "delete";
          case REPAIR_ACTION_MOVE -> isDone ? "moved" : "move";
          default -> isDone ? "retried" : "retry";
        };
    String targets =
        new TreeMap<>(result.getTargetsMap())
            .entrySet().stream()
                .map(target -> target.getValue() + " to " + target.getKey())
                .collect(Collectors.joining(", "));
    return "%s %s%s of queue %s%s"
        .formatted(
            verb,
            count(result.getMessages(), "message"),
            selector.describe(),
            request.getQueue(),
            !request.getTo().isEmpty()
                ? " to queue " + request.getTo()
                : targets.isEmpty() ? "" : ": " + targets);
  }
}
