package io.quorate.admin.cli.queue;

import io.quorate.admin.Structs;
import io.quorate.admin.cli.client.AdminClient;
import io.quorate.admin.cli.command.Arguments;
import io.quorate.admin.cli.command.Deletion;
import io.quorate.admin.cli.command.ImpactLines;
import io.quorate.admin.cli.command.RootCommand;
import io.quorate.admin.cli.command.TypedValues;
import io.quorate.admin.cli.text.Words;
import io.quorate.admin.v1.ArgumentChange;
import io.quorate.admin.v1.ChangeQueueRequest;
import io.quorate.admin.v1.ChangeQueueResponse;
import io.quorate.admin.v1.QueueServiceGrpc;
import io.quorate.raftqueue.system.PlainText;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options and the work of {@code quorate queue change}. */
final class ChangeOptions {

  @Mixin private Arguments arguments = new Arguments();

  @Option(
      names = "--remove-argument",
      paramLabel = "NAME",
      description = "An argument that the queue loses. Can be repeated.")
  private List<String> removed = List.of();

  @Option(
      names = "--strict",
      description = "Refuse declarations with the previous arguments from now on.")
  private boolean strict;

  @Mixin private Deletion options = new Deletion();

  boolean isEmpty() {
    return arguments.table(TypedValues::ofArgument).getFieldsCount() == 0
        && removed.isEmpty()
        && !strict;
  }

  void run(RootCommand root, String vhost, String name) {
    ChangeQueueRequest.Builder request =
        ChangeQueueRequest.newBuilder()
            .setVhost(vhost)
            .setName(name)
            .setArguments(arguments.table(TypedValues::ofArgument))
            .addAllRemoveArguments(removed)
            .setStrict(strict);
    var method = QueueServiceGrpc.getChangeQueueMethod();
    try (AdminClient client = root.connect()) {
      List<String> noted = List.of();
      if (root.wouldAsk(options)) {
        ChangeQueueResponse plan = client.call(method, request.setPlan(true).build());
        noted = plan.getWarningsList();
        noted.forEach(root::printNote);
        ImpactLines.confirm(root, options, plan.getImpact());
      }
      ChangeQueueResponse reply = client.call(method, request.setPlan(options.plan).build());
      ImpactLines.warnIfRepeated(root, options, client);
      root.print(
          reply,
          out -> {
            lines(name, reply).stream().map(PlainText::printable).forEach(out::println);
            ImpactLines.print(reply.getImpact(), options.plan, out);
          });
      List<String> warnings = new ArrayList<>(reply.getWarningsList());
      warnings.removeAll(noted);
      warnings.forEach(root::printNote);
    }
  }

  private List<String> lines(String name, ChangeQueueResponse reply) {
    List<String> lines = new ArrayList<>();
    String outcome = reply.getChangesCount() == 0 ? " keeps its arguments" : " is changed";
    lines.add("queue " + name + outcome + Words.onlyPlanned(options.plan));
    reply.getChangesList().forEach(change -> lines.add(line(change)));
    lines.add(
        reply.hasPreviousArguments()
            ? "declarations may also have the previous arguments: "
                + QueueText.arguments(reply.getPreviousArguments())
            : "declarations must have the present arguments");
    return lines;
  }

  private static String line(ArgumentChange change) {
    return "  %s: %s -> %s"
        .formatted(
            change.getName(),
            change.hasFrom() ? Structs.toObject(change.getFrom()) : "(none)",
            change.hasTo() ? Structs.toObject(change.getTo()) : "(none)");
  }
}
