package io.quorate.admin.cli.flow;

import io.quorate.admin.cli.command.CommandGroup;
import io.quorate.admin.cli.command.VhostFilter;
import io.quorate.admin.cli.text.Table;
import io.quorate.admin.v1.Channel;
import io.quorate.admin.v1.ClientServiceGrpc;
import io.quorate.admin.v1.ListChannelsRequest;
import io.quorate.admin.v1.ListChannelsResponse;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code quorate channel …} */
@Command(name = "channel", description = "Channels of connections.")
public final class ChannelCommand extends CommandGroup {

  @Command(
      name = "list",
      description = {
        "List the channels of all nodes.",
        "",
        "UNACKED: messages that its consumers have not acknowledged. UNCONFIRMED: messages that it"
            + " published and that are not confirmed yet."
      })
  void list(@Mixin VhostFilter vhost) {
    ListChannelsRequest request = ListChannelsRequest.newBuilder().setVhost(vhost.name).build();
    ListChannelsResponse reply = root.call(ClientServiceGrpc.getListChannelsMethod(), request);
    root.printList(reply, table(reply.getChannelsList()), reply.getTruncated());
  }

  private static Table<Channel> table(List<Channel> channels) {
    return new Table<>(channels)
        .left("CONNECTION", Channel::getConnection)
        .right("NUMBER", Channel::getNumber)
        .left("USER", Channel::getUser)
        .left("VHOST", Channel::getVhost)
        .right("NODE", Channel::getNode)
        .right("PREFETCH", one -> one.getPrefetch() == 0 ? "-" : one.getPrefetch())
        .right("CONSUMERS", Channel::getConsumers)
        .right("UNACKED", Channel::getUnacked)
        .right("UNCONFIRMED", Channel::getUnconfirmed);
  }
}
