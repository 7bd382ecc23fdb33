package io.quorate.raftqueue.link;

import static io.quorate.testing.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.quorate.link.v1.Hello;
import io.quorate.link.v1.Location;
import io.quorate.link.v1.ProcessRefusal;
import io.quorate.link.v1.ToNode;
import io.quorate.raftqueue.settings.SettingValues;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class LinkServerTest {

  @Test
  void aNodeThatStopsAcceptsNoLinkWhileItsPortIsStillOpen() throws Exception {
    RecordingListener server = new RecordingListener();
    try (TestLinkServer port = new TestLinkServer(server, SettingValues.DEFAULTS);
        PeerLink link = linkTo(port, new RecordingListener())) {
      port.links.close();
      link.start();

      await(() -> server.hasInbound() || port.accepted.get() > 1);
      assertThat(server.hasInbound()).isFalse();
    }
  }

  /** Else a node that has just joined seems to have no room for a replica. */
  @Test
  void aNodeReportsItsStateBeforeItsFirstRequest() throws Exception {
    RecordingListener server = new RecordingListener();
    RecordingListener client = new RecordingListener();
    try (TestLinkServer port = new TestLinkServer(server, SettingValues.DEFAULTS);
        PeerLink link = linkTo(port, client)) {
      link.start();
      client.await("outbound opened");
      link.send(ToNode.newBuilder().setLocation(Location.getDefaultInstance()).build());

      await(() -> !server.requests.isEmpty());
      assertThat(server.seen).contains("alarms of node 2");
    }
  }

  @Test
  void aPendingRefusalIsNoWarningAtFirst() throws Exception {
    Logger logger = (Logger) LoggerFactory.getLogger(PeerLink.class);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.addAppender(log);
    RecordingListener client = new RecordingListener();
    client.guard = refusing("the test is pending", true);
    try (TestLinkServer port = new TestLinkServer(new RecordingListener(), SettingValues.DEFAULTS);
        PeerLink link = linkTo(port, client)) {
      link.start();
      await(() -> "the test is pending".equals(link.refusal()));
      client.guard = refusing("the test refuses", false);
      await(() -> "the test refuses".equals(link.refusal()));
    } finally {
      logger.detachAppender(log);
    }

    synchronized (log) { // other tests can log at the same time
      assertThat(log.list)
          .extracting(ILoggingEvent::getFormattedMessage)
          .noneMatch(line -> line.endsWith("the test is pending"))
          .anyMatch(line -> line.endsWith("the test refuses"));
    }
  }

  private static LinkGuard refusing(String reason, boolean isPending) {
    return new LinkGuard() {
      @Override
      public ProcessRefusal check(Hello other, boolean isAtAddress) {
        return ProcessRefusal.newBuilder().setReason(reason).setIsPending(isPending).build();
      }
    };
  }

  private static PeerLink linkTo(TestLinkServer port, RecordingListener listener) {
    return new PeerLink(
        1,
        "127.0.0.1",
        port.port(),
        null,
        new LinkIdentity("c", 2, 1),
        listener,
        SettingValues.DEFAULTS);
  }
}
