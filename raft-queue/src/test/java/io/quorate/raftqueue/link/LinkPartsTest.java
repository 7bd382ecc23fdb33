package io.quorate.raftqueue.link;

import static io.quorate.raftqueue.link.LinkStream.PART;
import static io.quorate.raftqueue.link.LinkStream.PART_BYTES;
import static io.quorate.raftqueue.link.TestPort.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.link.v1.AdminReply;
import io.quorate.link.v1.AdminRequest;
import io.quorate.link.v1.FromNode;
import io.quorate.link.v1.Hello;
import io.quorate.link.v1.Ping;
import io.quorate.link.v1.ToNode;
import io.quorate.raftqueue.settings.SettingValues;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Large messages on links, over real connections. */
@Tag("cluster")
@Timeout(90)
class LinkPartsTest {

  private static final SettingValues PATIENT =
      SettingValues.DEFAULTS
          .with(LinkSettings.TIMEOUT, Duration.ofMinutes(1))
          .with(LinkSettings.WRITE_TIMEOUT, Duration.ofMinutes(1));

  private static final Hello HELLO = new LinkIdentity("c", 2, 1).hello(1);

  private final RecordingListener events = new RecordingListener();

  private static ByteString content(int bytes) {
    byte[] content = new byte[bytes];
    new Random(bytes).nextBytes(content);
    return ByteString.copyFrom(content);
  }

  private static ToNode request(int bytes) {
    return ToNode.newBuilder()
        .setAdmin(AdminRequest.newBuilder().setRequest(content(bytes)))
        .build();
  }

  private static FromNode reply(int bytes) {
    return FromNode.newBuilder().setAdmin(AdminReply.newBuilder().setReply(content(bytes))).build();
  }

  private static PeerLink start(int port, RecordingListener own, SettingValues settings) {
    PeerLink link =
        new PeerLink(1, "127.0.0.1", port, null, new LinkIdentity("c", 2, 1), own, settings);
    link.start();
    return link;
  }

  @Test
  void messagesOfAllSizesAroundAPartArriveInTheirOrder() throws Exception {
    try (TestLinkServer server = new TestLinkServer(events, PATIENT);
        PeerLink link = start(server.port(), new RecordingListener(), PATIENT)) {
      await(link::isUp);
      List<ToNode> sent = new ArrayList<>();
      for (int parts = 1; parts <= 2; parts++) {
        for (int less = 0; less < 16; less++) {
          sent.add(request(parts * PART_BYTES - less));
          sent.add(request(less));
        }
      }
      sent.forEach(link::send);
      await(() -> events.requests.size() == sent.size());
      assertThat(events.requests.equals(sent)).isTrue();
    }
  }

  /** The sockets take much of the message at once, so the pings wait behind it. */
  @Test
  void aMessageThatTakesLongerThanTheTimeoutBreaksNoLink() throws Exception {
    SettingValues settings = PATIENT.with(LinkSettings.TIMEOUT, Duration.ofSeconds(5));
    RecordingListener own = new RecordingListener();
    try (TestLinkServer server = new TestLinkServer(events, settings);
        Cable cable = new Cable(server.port(), 100);
        PeerLink link = start(cable.port(), own, settings)) {
      await(link::isUp);
      ToNode request = request(1 << 20); // 6.4 s
      link.send(request);
      await(() -> events.requests.contains(request) || !link.isUp());
      assertThat(link.isUp()).isTrue();
    }
  }

  @Test
  void aPongPassesBetweenTheParts() throws Exception {
    try (TestLinkServer server = new TestLinkServer(events, PATIENT);
        Socket socket = open(server, HELLO)) {
      FromNode large = reply(32 << 20); // more than the sockets hold
      events.awaitInbound().send(large);
      DataInputStream in = new DataInputStream(socket.getInputStream());
      assertThat(FromNode.parseFrom(in.readNBytes(in.readInt())).hasHello()).isTrue();
      send(socket, ToNode.newBuilder().setPing(Ping.newBuilder().setAskedNanos(7)).build());
      events.await("alarms of node 2");

      long bytesBefore = 0;
      int header;
      while (((header = in.readInt()) & PART) != 0) {
        bytesBefore += in.readNBytes(header ^ PART).length;
      }
      assertThat(FromNode.parseFrom(in.readNBytes(header)).getPong().getAskedNanos()).isEqualTo(7);
      assertThat(bytesBefore).isLessThan(large.getSerializedSize());
    }
  }

  @Test
  void theFirstFrameIsTheHelloAlsoAfterALongHandshake() throws Exception {
    try (TestLinkServer server = new TestLinkServer(events, PATIENT);
        StalledSocket<FromNode> slow = StalledSocket.open(server.port(), FromNode.parser())) {
      Thread.sleep(1_000); // longer than a link is quiet before it shows progress
      slow.send(ToNode.newBuilder().setHello(HELLO).build());
      assertThat(slow.next(any -> true).hasHello()).isTrue();
    }
  }

  @Test
  void anInvalidPartClosesTheLink() throws Exception {
    int[][] invalid = {
      {PART | 2 * PART_BYTES}, // a part that is too long
      {PART | 2, 0}, // a first part without the length of its message
      {PART | 4, -1},
      {PART | 4, Integer.MAX_VALUE},
      {PART | 8, 3, 0} // more than the message has
    };
    try (TestLinkServer server = new TestLinkServer(events, PATIENT)) {
      for (int[] words : invalid) {
        try (Socket socket = open(server, HELLO)) {
          ByteBuffer bytes = ByteBuffer.allocate(Integer.BYTES * words.length);
          bytes.asIntBuffer().put(words);
          socket.getOutputStream().write(bytes.array());
          socket.getInputStream().transferTo(OutputStream.nullOutputStream());
        }
      }
      assertThat(events.requests).isEmpty();
    }
  }

  /** A hello that was delayed on an earlier route. */
  @Test
  void aLinkThatWasOpenedEarlierDoesNotReplaceALaterOne() throws Exception {
    try (TestLinkServer server = new TestLinkServer(events, PATIENT);
        Socket later = open(server, HELLO.toBuilder().setConnection(2).build())) {
      events.awaitInbound();
      try (Socket earlier = open(server, HELLO.toBuilder().setConnection(1).build())) {
        earlier.getInputStream().transferTo(OutputStream.nullOutputStream());
      }
      send(later, request(1));
      await(() -> events.requests.contains(request(1)));
    }
  }

  private static Socket open(TestLinkServer server, Hello hello) throws IOException {
    Socket socket = new Socket("127.0.0.1", server.port());
    socket.setSoTimeout(30_000);
    new DataOutputStream(socket.getOutputStream()).writeBytes(LinkStream.MAGIC);
    send(socket, ToNode.newBuilder().setHello(hello).build());
    return socket;
  }

  private static void send(Socket socket, ToNode message) throws IOException {
    DataOutputStream out = new DataOutputStream(socket.getOutputStream());
    out.writeInt(message.getSerializedSize());
    out.write(message.toByteArray());
  }
}
