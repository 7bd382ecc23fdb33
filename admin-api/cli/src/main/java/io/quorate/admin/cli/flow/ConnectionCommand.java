package io.quorate.admin.cli.flow;

import io.quorate.admin.cli.command.CommandGroup;
import io.quorate.admin.cli.command.Deletion;
import io.quorate.admin.cli.command.VhostFilter;
import io.quorate.admin.cli.text.Durations;
import io.quorate.admin.cli.text.Table;
import io.quorate.admin.cli.text.Words;
import io.quorate.admin.v1.ClientServiceGrpc;
import io.quorate.admin.v1.CloseConnectionsRequest;
import io.quorate.admin.v1.Connection;
import io.quorate.admin.v1.DiagnosisServiceGrpc;
import io.quorate.admin.v1.ListConnectionsRequest;
import io.quorate.admin.v1.ListConnectionsResponse;
import io.quorate.admin.v1.ListFlowsRequest;
import io.quorate.admin.v1.ListFlowsResponse;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code quorate connection …} */
@Command(name = "connection", description = "Connections of clients to all nodes.")
public final class ConnectionCommand extends CommandGroup {

  @Command(
      name = "list",
      description = {
        "List the connections of all nodes.",
        "",
        "CLIENT: the name that the application gave the connection, or else its library. IN and"
            + " OUT: bytes per second from and to the client."
      })
  void list(
      @Mixin VhostFilter vhost,
      @Option(
              names = "--of-user",
              paramLabel = "NAME",
              defaultValue = "",
              description = "Only those of this user (default: all).")
          String user) {
    ListConnectionsRequest request =
        ListConnectionsRequest.newBuilder().setVhost(vhost.name).setUser(user).build();
    ListConnectionsResponse reply =
        root.call(ClientServiceGrpc.getListConnectionsMethod(), request);
    root.printList(reply, table(reply.getConnectionsList()), reply.getTruncated());
  }

  private static Table<Connection> table(List<Connection> connections) {
    long now = System.currentTimeMillis();
    return new Table<>(connections)
        .left("CONNECTION", Connection::getName)
        .left("CLIENT", Connection::getClient)
        .left("USER", Connection::getUser)
        .left("VHOST", Connection::getVhost)
        .right("NODE", Connection::getNode)
        .left("STATE", Connection::getState)
        .right("CHANNELS", Connection::getChannels)
        .right("IN", one -> Math.round(one.getReceivedBytesPerSecond()))
        .right("OUT", one -> Math.round(one.getSentBytesPerSecond()))
        .right("SINCE", one -> Durations.text(Duration.ofMillis(now - one.getConnectedAtMs())));
  }

  @Command(
      name = "show",
      description = "Show what the channels of a connection publish and consume.",
      footer = {"  quorate connection show 10.0.0.9:40000"})
  void show(
      @Parameters(
              paramLabel = "CONNECTION",
              description = "Its name, as the list has it, or only the address of the client.")
          String name) {
    ListFlowsResponse reply =
        root.call(
            DiagnosisServiceGrpc.getListFlowsMethod(),
            ListFlowsRequest.newBuilder().setConnection(name).build());
    root.print(reply, out -> FlowText.printOfConnection(reply, out));
  }

  @Command(
      name = "close",
      description = {
        "Close connections. Their unacknowledged messages are requeued, and most clients connect"
            + " again at once.",
        "One that does not exist is no error."
      },
      footer = {
        "  quorate connection close 10.0.0.9:40000 --reason 'please upgrade'",
        "  quorate connection close --of-user shop --plan"
      })
  void close(
      @Parameters(
              paramLabel = "CONNECTION",
              arity = "0..*",
              description = "Names, as the list has them, or only the address of the client.")
          @Nullable List<String> given,
      @Option(
              names = "--of-user",
              paramLabel = "NAME",
              defaultValue = "",
              description = "Also all connections of this user.")
          String user,
      @Option(
              names = "--reason",
              paramLabel = "TEXT",
              defaultValue = "",
              description = "For the clients.")
          String reason,
      @Mixin Deletion options) {
    List<String> names = given == null ? List.of() : given;
    if (names.isEmpty() && user.isEmpty()) {
      throw invalid("missing connection: expected a name, or --of-user");
    }
    CloseConnectionsRequest.Builder request =
        CloseConnectionsRequest.newBuilder().addAllNames(names).setUser(user).setReason(reason);
    root.delete(
        options,
        ClientServiceGrpc.getCloseConnectionsMethod(),
        plan -> request.setPlan(plan).build(),
        plan ->
            plan.getConnectionsCount() == 0
                ? null
                : "close "
                    + (plan.getConnectionsCount() == 1
                        ? "connection " + plan.getConnections(0)
                        : Words.count(plan.getConnectionsCount(), "connection")),
        reply ->
            reply.getConnectionsCount() == 0
                ? "there is no such connection"
                : Words.count(reply.getConnectionsCount(), "connection") + " closed");
  }
}
