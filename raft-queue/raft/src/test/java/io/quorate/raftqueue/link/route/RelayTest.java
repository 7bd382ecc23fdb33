package io.quorate.raftqueue.link.route;

import static io.quorate.raftqueue.link.TestPort.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.raftqueue.link.TestPort;
import io.quorate.raftqueue.thread.DaemonThreads;
import io.quorate.raftqueue.tls.ClusterKey;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A relay with a key, whose only other member is node 2: a plain socket of the test. */
@Tag("raft")
@Timeout(90)
class RelayTest {

  private static final ClusterKey KEY = ClusterKey.random();
  private static final int TIMEOUT_MS = 30_000;

  private final List<AutoCloseable> opened = new ArrayList<>();
  private ServerSocket member;
  private Relay relay;
  private Route toRelay;

  @BeforeEach
  void start() throws IOException {
    member = opened(new ServerSocket());
    member.bind(new InetSocketAddress("127.0.0.1", 0));
    member.setSoTimeout(TIMEOUT_MS);
    relay = opened(new Relay(node -> node == 2 ? member.getLocalSocketAddress() : null, 2));
    TestPort port = opened(new TestPort(KEY, Map.of(Relay.MAGIC, relay::accept)));
    toRelay = Route.direct("127.0.0.1", port.port());
  }

  @AfterEach
  void closeAll() throws Exception {
    for (int i = opened.size() - 1; i >= 0; i--) {
      opened.get(i).close();
    }
  }

  private <T extends AutoCloseable> T opened(T resource) {
    opened.add(resource);
    return resource;
  }

  private Socket connect(int node, ClusterKey key) throws IOException {
    Socket socket = opened(new Socket());
    socket.connect(toRelay.resolve());
    Socket entered = enter(socket, node, key);
    entered.setSoTimeout(TIMEOUT_MS);
    return entered;
  }

  private static Socket enter(Socket socket, int node, ClusterKey key) throws IOException {
    Socket entered =
        key == null
            ? socket
            : key.context().getSocketFactory().createSocket(socket, null, socket.getPort(), false);
    entered.getOutputStream().write(Relay.request(node));
    return entered;
  }

  private Socket accept() throws IOException {
    Socket socket = opened(member.accept());
    socket.setSoTimeout(TIMEOUT_MS);
    return socket;
  }

  private void assertRefused(int node, ClusterKey key) throws IOException {
    try {
      connect(node, key).getInputStream().readAllBytes(); // ends, after an alert of TLS at most
    } catch (IOException e) {
      assertThat(e).isNotInstanceOf(SocketTimeoutException.class);
    }
    member.setSoTimeout(1);
    assertThatThrownBy(member::accept).isInstanceOf(SocketTimeoutException.class);
    member.setSoTimeout(TIMEOUT_MS);
  }

  @Test
  void aSideThatDoesNotReadStopsTheOtherAndThenGetsEverything() throws Exception {
    Socket caller = connect(2, KEY);
    Socket callee = accept();
    assertBackPressure(caller, callee);
    assertBackPressure(callee, caller);

    callee.getOutputStream().write(7);
    callee.close();
    assertThat(caller.getInputStream().readAllBytes()).containsExactly(7);
    await(() -> relay.connections() == 0);
  }

  private static void assertBackPressure(Socket from, Socket to) throws Exception {
    byte[] mebibyte = new byte[1 << 20];
    new Random(1).nextBytes(mebibyte);
    AtomicInteger written = new AtomicInteger();
    AtomicInteger wanted = new AtomicInteger(Integer.MAX_VALUE);
    Runnable write =
        () -> {
          try {
            while (written.get() < wanted.get()) {
              from.getOutputStream().write(mebibyte);
              written.incrementAndGet();
            }
          } catch (IOException e) {
            // the reader fails
          }
        };
    DaemonThreads.of(write, "writer").start();
    int before;
    do {
      before = written.get();
      assertThat(before).as("MiB taken, more than four sockets hold").isLessThan(100);
      Thread.sleep(500);
    } while (written.get() != before);
    wanted.set(before + 4);
    for (int i = 0; i < wanted.get(); i++) {
      assertThat(Arrays.equals(to.getInputStream().readNBytes(1 << 20), mebibyte)).isTrue();
    }
  }

  @Test
  void itNeedsTheKeyOfTheCluster() throws Exception {
    assertRefused(2, null);
    assertRefused(2, ClusterKey.random());
  }

  @Test
  void itConnectsToMembersOnly() throws Exception {
    assertRefused(3, KEY);
    assertRefused(-1, KEY);
  }

  @Test
  void itsConnectionsAreLimited() throws Exception {
    Socket first = opened(new Socket());
    first.connect(toRelay.resolve());
    enter(first, 2, KEY);
    Socket firstCallee = accept();
    connect(2, KEY);
    accept();
    assertRefused(2, KEY);

    first.close();
    assertThat(firstCallee.getInputStream().read()).isEqualTo(-1);
    await(() -> relay.connections() == 1);
    connect(2, KEY).getOutputStream().write(7);
    assertThat(accept().getInputStream().read()).isEqualTo(7);
  }
}
