package io.quorate.raftqueue.raft.ratis.stream;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInboundHandlerAdapter;
import org.apache.ratis.thirdparty.io.netty.channel.embedded.EmbeddedChannel;
import org.junit.jupiter.api.Test;

class UnknownConnectionsTest {
  @Test
  void theLeadersOfAllGroupsHaveRoomBesideTheLimit() {
    int groups = 65;
    UnknownConnections unknown = new UnknownConnections();
    unknown.fitTo(1_024, () -> groups);
    List<EmbeddedChannel> channels =
        Stream.generate(() -> new EmbeddedChannel(new ChannelInboundHandlerAdapter()))
            .limit(UnknownConnections.LEAST_LIMIT + groups + 1L)
            .toList();

    channels.forEach(unknown::add);

    assertThat(channels).filteredOn(one -> !one.isOpen()).containsExactly(channels.get(0));
  }
}
