package io.quorate.admin.cli.flow;

import io.quorate.admin.cli.text.Durations;
import io.quorate.admin.cli.text.Table;
import io.quorate.admin.v1.ListFlowsResponse;
import io.quorate.admin.v1.ListFlowsResponse.Flow;
import io.quorate.admin.v1.ListFlowsResponse.UnroutableKey;
import io.quorate.raftqueue.system.PlainText;
import java.io.PrintWriter;
import java.util.Locale;
import java.util.function.Predicate;

/** Who uses what, for a terminal. A table without rows is left out. */
public final class FlowText {

  private static final Predicate<Flow> IS_PUBLISHED = flow -> !flow.hasQueue();
  private static final Predicate<Flow> IS_ROUTED = flow -> flow.hasExchange() && flow.hasQueue();
  private static final Predicate<Flow> IS_DELIVERED = flow -> !flow.hasExchange();

  private FlowText() {}

  public static void printOfQueue(ListFlowsResponse reply, PrintWriter out) {
    print(
        table(reply, IS_ROUTED)
            .left("FILLED BY", FlowText::client)
            .left("EXCHANGE", FlowText::exchange),
        out);
    print(table(reply, IS_DELIVERED).left("CONSUMED BY", FlowText::client), out);
    printMissing(reply, out);
  }

  static void printOfExchange(String name, ListFlowsResponse reply, PrintWriter out) {
    out.println("Exchange: " + PlainText.printable(ExchangeCommand.nameOf(name)));
    if (reply.getFlowsCount() == 0) {
      out.println("No client has published to it lately.");
    }
    print(table(reply, IS_PUBLISHED).left("PUBLISHED BY", FlowText::client), out);
    print(table(reply, IS_ROUTED).left("ROUTED TO", Flow::getQueue), out);
    if (reply.getUnroutableCount() > 0) {
      out.println();
      new Table<>(reply.getUnroutableList())
          .left("UNROUTABLE KEY", UnroutableKey::getRoutingKey)
          .right("MESSAGES", UnroutableKey::getMessages)
          .left("LAST", key -> Durations.moment(key.getTimeMs()))
          .left("FROM", key -> key.getClient().getText())
          .print(out);
    }
    printMissing(reply, out);
  }

  static void printOfConnection(ListFlowsResponse reply, PrintWriter out) {
    out.println(
        reply.getFlowsCount() == 0
            ? "No open connection of this name has published or consumed a message."
            : "Client: " + PlainText.printable(client(reply.getFlows(0))));
    print(byChannel(reply, IS_PUBLISHED).left("PUBLISHED TO", FlowText::exchange), out);
    print(byChannel(reply, IS_ROUTED).left("FILLS QUEUE", Flow::getQueue), out);
    print(byChannel(reply, IS_DELIVERED).left("CONSUMED FROM", Flow::getQueue), out);
    printMissing(reply, out);
  }

  private static Table<Flow> byChannel(ListFlowsResponse reply, Predicate<Flow> isChosen) {
    return table(reply, isChosen).right("CHANNEL", flow -> flow.getClient().getChannel());
  }

  private static Table<Flow> table(ListFlowsResponse reply, Predicate<Flow> isChosen) {
    return new Table<>(reply.getFlowsList().stream().filter(isChosen).toList());
  }

  private static void print(Table<Flow> table, PrintWriter out) {
    if (table.size() > 0) {
      out.println();
      table
          .right("MESSAGES", Flow::getMessages)
          .right("PER SECOND", flow -> String.format(Locale.ROOT, "%.1f", flow.getPerSecond()))
          .print(out);
    }
  }

  private static String client(Flow flow) {
    return flow.hasClient() ? flow.getClient().getText() : "other clients";
  }

  private static String exchange(Flow flow) {
    return ExchangeCommand.nameOf(flow.getExchange());
  }

  private static void printMissing(ListFlowsResponse reply, PrintWriter out) {
    if (reply.getHasMore()) {
      out.println("Only the busiest rows of each node are shown.");
    }
    for (int node : reply.getSilentNodesList()) {
      out.println("Node " + node + " has not answered, so its clients are missing.");
    }
  }
}
