package io.quorate.admin.cli.flow;

import io.quorate.admin.cli.command.CommandGroup;
import io.quorate.admin.cli.command.VhostFilter;
import io.quorate.admin.cli.text.Durations;
import io.quorate.admin.cli.text.Table;
import io.quorate.admin.v1.ClientServiceGrpc;
import io.quorate.admin.v1.Consumer;
import io.quorate.admin.v1.ListConsumersRequest;
import io.quorate.admin.v1.ListConsumersResponse;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code quorate consumer …} */
@Command(name = "consumer", description = "Consumers of queues.")
public final class ConsumerCommand extends CommandGroup {

  @Command(
      name = "list",
      description = {
        "List the consumers of all nodes.",
        "",
        "CLIENT: the name that the application gave its connection. UNACKED: messages that the"
            + " consumer has not acknowledged. OLDEST: how long it has had the first of them. A"
            + " consumer that is stuck has an old one."
      },
      footer = {"  quorate consumer list --queue orders --watch"})
  void list(
      @Mixin VhostFilter vhost,
      @Option(
              names = "--queue",
              paramLabel = "NAME",
              defaultValue = "",
              description = "Only those of this queue, in virtual host / without --vhost.")
          String queue) {
    ListConsumersRequest request =
        ListConsumersRequest.newBuilder().setVhost(vhost.name).setQueue(queue).build();
    ListConsumersResponse reply = root.call(ClientServiceGrpc.getListConsumersMethod(), request);
    root.printList(reply, table(reply.getConsumersList()), reply.getTruncated());
  }

  private static Table<Consumer> table(List<Consumer> consumers) {
    return new Table<>(consumers)
        .left("VHOST", Consumer::getVhost)
        .left("QUEUE", Consumer::getQueue)
        .left("CONSUMER", Consumer::getTag)
        .left("CLIENT", one -> one.getClient().isEmpty() ? "-" : one.getClient())
        .left("CONNECTION", Consumer::getConnection)
        .left("USER", Consumer::getUser)
        .right("PREFETCH", one -> one.getPrefetch() == 0 ? "-" : one.getPrefetch())
        .right("UNACKED", Consumer::getUnacked)
        .right(
            "OLDEST",
            one ->
                one.hasOldestUnackedMs()
                    ? Durations.text(Duration.ofMillis(one.getOldestUnackedMs()))
                    : "-");
  }
}
