package io.quorate.admin.cli.flow;

import io.quorate.admin.cli.command.Arguments;
import io.quorate.admin.cli.command.CommandGroup;
import io.quorate.admin.cli.command.TypedValues;
import io.quorate.admin.cli.command.VhostFilter;
import io.quorate.admin.cli.command.VhostOption;
import io.quorate.admin.cli.text.Table;
import io.quorate.admin.cli.text.Words;
import io.quorate.admin.v1.AddBindingRequest;
import io.quorate.admin.v1.AddBindingResponse;
import io.quorate.admin.v1.Binding;
import io.quorate.admin.v1.ExchangeServiceGrpc;
import io.quorate.admin.v1.ListBindingsRequest;
import io.quorate.admin.v1.ListBindingsResponse;
import io.quorate.admin.v1.RemoveBindingRequest;
import io.quorate.admin.v1.RemoveBindingResponse;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code quorate binding …} */
@Command(name = "binding", description = "Bindings: from an exchange to a queue or an exchange.")
public final class BindingCommand extends CommandGroup {

  /** What a binding is between, and its conditions. */
  static final class Ends {

    @Parameters(index = "0", paramLabel = "EXCHANGE", description = "Name of the exchange.")
    @SuppressWarnings("NullAway.Init")
    private String source;

    @Parameters(
        index = "1",
        paramLabel = "QUEUE",
        description = "Name of the queue, or with --to-exchange of an exchange.")
    @SuppressWarnings("NullAway.Init")
    private String destination;

    @Parameters(
        index = "2",
        arity = "0..1",
        paramLabel = "KEY",
        defaultValue = "",
        description = "Routing key, or a pattern for one if the exchange is of type topic.")
    private String key = "";

    @Option(names = "--to-exchange", description = "The binding leads to an exchange.")
    private boolean toExchange;

    @Mixin private Arguments arguments = new Arguments();

    Binding in(String vhost) {
      return Binding.newBuilder()
          .setVhost(vhost)
          .setSource(source)
          .setDestination(destination)
          .setToExchange(toExchange)
          .setRoutingKey(key)
          .setArguments(arguments.table(TypedValues::ofHeader))
          .build();
    }

    @Override
    public String toString() {
      return "the binding from %s to %s".formatted(source, destination);
    }
  }

  @Command(
      name = "list",
      description =
          "List bindings, without those of the default exchange: it has one to each queue.")
  void list(
      @Mixin VhostFilter vhost,
      @Option(
              names = "--from",
              paramLabel = "EXCHANGE",
              defaultValue = "",
              description = "Only those from this exchange.")
          String source,
      @Option(
              names = "--to",
              paramLabel = "QUEUE",
              defaultValue = "",
              description = "Only those to this queue or exchange.")
          String destination) {
    ListBindingsRequest request =
        ListBindingsRequest.newBuilder()
            .setVhost(vhost.name)
            .setSource(source)
            .setDestination(destination)
            .build();
    ListBindingsResponse reply = root.call(ExchangeServiceGrpc.getListBindingsMethod(), request);
    root.printList(reply, table(reply.getBindingsList()), reply.getTruncated());
  }

  private static Table<Binding> table(List<Binding> bindings) {
    return new Table<>(bindings)
        .left("VHOST", Binding::getVhost)
        .left("EXCHANGE", Binding::getSource)
        .left("KEY", Binding::getRoutingKey)
        .left("TO", one -> (one.getToExchange() ? "exchange " : "") + one.getDestination())
        .left("ARGUMENTS", one -> Arguments.text(one.getArguments()));
  }

  @Command(
      name = "add",
      description = "Bind a queue or an exchange. A binding that exists is no error.",
      footer = {
        "  quorate binding add amq.topic orders 'order.#'",
        "  quorate binding add amq.headers orders --argument x-match=any --argument region=eu"
      })
  void add(
      @Mixin Ends ends,
      @Mixin VhostOption vhost,
      @Option(names = "--plan", description = Words.PLAN) boolean plan) {
    AddBindingRequest request =
        AddBindingRequest.newBuilder().setBinding(ends.in(vhost.name)).setPlan(plan).build();
    AddBindingResponse reply = root.call(ExchangeServiceGrpc.getAddBindingMethod(), request);
    root.printLine(reply, ends + " is added" + Words.onlyPlanned(plan));
  }

  @Command(
      name = "remove",
      description =
          "Remove the binding with this key and these arguments. One that does not exist is no"
              + " error.")
  void remove(
      @Mixin Ends ends,
      @Mixin VhostOption vhost,
      @Option(names = "--plan", description = Words.PLAN) boolean plan) {
    RemoveBindingRequest request =
        RemoveBindingRequest.newBuilder().setBinding(ends.in(vhost.name)).setPlan(plan).build();
    RemoveBindingResponse reply = root.call(ExchangeServiceGrpc.getRemoveBindingMethod(), request);
    root.printLine(reply, ends + " is removed" + Words.onlyPlanned(plan));
  }
}
