package io.quorate.raftqueue.link;

import static io.quorate.testing.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.settings.SettingValues;
import org.junit.jupiter.api.Test;

class LinkServerTest {

  @Test
  void aNodeThatStopsAcceptsNoLinkWhileItsPortIsStillOpen() throws Exception {
    RecordingListener server = new RecordingListener();
    try (TestLinkServer port = new TestLinkServer(server, SettingValues.DEFAULTS);
        PeerLink link =
            new PeerLink(
                1,
                "127.0.0.1",
                port.port(),
                null,
                new LinkIdentity("c", 2, 1),
                new RecordingListener(),
                SettingValues.DEFAULTS)) {
      port.links.close();
      link.start();

      await(() -> server.hasInbound() || port.accepted.get() > 1);
      assertThat(server.hasInbound()).isFalse();
    }
  }
}
