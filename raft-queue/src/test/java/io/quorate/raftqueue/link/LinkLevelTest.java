package io.quorate.raftqueue.link;

import com.google.protobuf.UnknownFieldSet;
import io.quorate.link.v1.FromNode;
import io.quorate.link.v1.ToNode;
import io.quorate.link.v1.ToShard;
import io.quorate.link.v1.Work;
import io.quorate.log.v1.Operation;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.cluster.ReleaseException;
import io.quorate.raftqueue.settings.SettingValues;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Links between nodes of different releases. */
@Timeout(60)
class LinkLevelTest {

  private static final UnknownFieldSet UNKNOWN =
      UnknownFieldSet.newBuilder()
          .addField(9999, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
          .build();

  private final RecordingListener server = new RecordingListener();
  private final RecordingListener client = new RecordingListener();

  @Test
  void aNodeThatDoesNotSupportTheLevelLearnsWhatToStart() throws Exception {
    server.level = Release.THIS.maxLevel() + 1;
    client.level = 0;
    try (TestLinkServer links = new TestLinkServer(server, SettingValues.DEFAULTS);
        PeerLink link = linkTo(links)) {
      link.start();
      client.await(
          new ReleaseException(
                  Release.THIS,
                  server.level,
                  "release " + Release.THIS.version() + ", which node 1 runs")
              .getMessage());
    }
  }

  @Test
  void aMessageOfUnknownKindClosesTheLink() throws Exception {
    Operation operation = Operation.newBuilder().setSequence(1).setUnknownFields(UNKNOWN).build();
    Work work = Work.newBuilder().addOperations(operation).build();
    for (ToNode unknown :
        List.of(
            ToNode.newBuilder().setUnknownFields(UNKNOWN).build(),
            ToNode.newBuilder().setToShard(ToShard.newBuilder().setUnknownFields(UNKNOWN)).build(),
            ToNode.newBuilder().setToShard(ToShard.newBuilder().setWork(work)).build())) {
      try (TestLinkServer links = new TestLinkServer(server, SettingValues.DEFAULTS);
          PeerLink link = linkTo(links)) {
        link.start();
        client.await("outbound opened");
        link.send(unknown);
        server.await("inbound closed");
        client.await("outbound closed");
      }
    }
  }

  @Test
  void aReplyOfUnknownKindClosesTheLink() throws Exception {
    try (TestLinkServer links = new TestLinkServer(server, SettingValues.DEFAULTS);
        PeerLink link = linkTo(links)) {
      link.start();
      client.await("outbound opened");
      server.awaitInbound().send(FromNode.newBuilder().setUnknownFields(UNKNOWN).build());
      client.await("outbound closed");
    }
  }

  private PeerLink linkTo(TestLinkServer links) {
    return new PeerLink(
        1,
        "127.0.0.1",
        links.port(),
        null,
        new LinkIdentity("c", 2, 1),
        client,
        SettingValues.DEFAULTS);
  }
}
