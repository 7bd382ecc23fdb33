package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.quorate.link.v1.JoinRequest;
import io.quorate.node.lifecycle.ExitCode;
import io.quorate.raftqueue.link.JoinClient;
import io.quorate.raftqueue.system.FreePort;
import io.quorate.raftqueue.tls.ClusterKey;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An operator makes mistakes with three servers, each of which has a key file of its own. */
@Tag("admin")
class SlipsTest extends ThreeServers {
  @Test
  void wrongProcessesAreRefusedAndTheRealNodesGoOn() throws Exception {
    List<Server> real = startAll();
    publish(real.get(0));

    assertRefused(start(1, "forgotten", "bind.host", "127.0.0.3"), "node.id 1 is in use");
    publish(real.get(0));

    real.get(2).close();
    copy("3", "copy");
    Server third = start(3, "3");
    publish(third);

    String incarnation = Files.readString(directory.resolve("3/cluster/incarnation"));
    for (String witness : List.of("1", "2")) {
      await(
          () ->
              Files.readString(directory.resolve(witness + "/cluster/runs")).contains(incarnation));
    }
    assertRefused(start(3, "copy", "bind.host", "127.0.0.3"), "node.id 3 is in use");
    publish(third);

    third.close();
    assertRefused(start(3, "copy"), "the data directory of node 3 is an older copy");

    // A run whose clock is a day ahead, and then an empty disk with the right time.
    Files.writeString(
        directory.resolve("3/cluster/incarnation"),
        Long.toString(System.currentTimeMillis() + TimeUnit.DAYS.toMillis(1)));
    third = start(3, "3");
    publish(third);
    third.close();
    assertThat(publish(start(3, "empty"))).isEqualTo(6L * QUEUES.size());
    awaitLine("the clock was set back");
    assertThat(real.subList(0, 2)).noneMatch(server -> server.stop().isDone());
  }

  @Test
  void aNodeThatNamesNoOtherFoundsNoSecondClusterAfterTheLossOfItsDisk() throws Exception {
    List<Server> real = startAll();
    publish(real.get(0));
    String incarnation = Files.readString(directory.resolve("1/cluster/incarnation"));
    for (String witness : List.of("2", "3")) {
      Path runs = directory.resolve(witness + "/cluster/runs");
      await(() -> Files.exists(runs) && Files.readString(runs).contains(incarnation));
    }
    real.get(0).close();

    for (int attempt = 0; attempt < 2; attempt++) { // a service manager starts it again
      lines.clear();
      Server alone = start(1, "empty", "cluster.nodes", "1@127.0.0.1:" + ports.get(0));
      assertThat(alone.stop().get(60, TimeUnit.SECONDS)).isEqualTo(ExitCode.CONFIGURATION);
      awaitLine("node 1 has founded a second cluster");
      alone.close();
    }

    assertThat(publish(start(1, "1"))).isEqualTo(2L * QUEUES.size());
  }

  @Test
  void twoServersWithoutTheirVolumesFoundNoCluster() throws Exception {
    List<Server> real = startAll();
    publish(real.get(0));
    real.parallelStream().forEach(Server::close);

    List<Server> empty = List.of(start(2, "empty2"), start(3, "empty3"));
    awaitLine("node 2 is empty, and waits for the nodes [1]");
    awaitLine("node 3 is empty, and waits for the nodes [1]");
    Server first = start(1, "1");
    lines.clear();
    await(() -> lines.stream().filter(line -> line.contains("has no leader")).count() >= 6);
    assertThat(empty).noneMatch(server -> server.started().isDone());
    empty.parallelStream().forEach(Server::close);

    start(2, "2");
    start(3, "3");
    assertThat(publish(first)).isEqualTo(2L * QUEUES.size());
  }

  @Test
  void anOperatorFoundsAClusterWithoutItsThirdNode() throws Exception {
    int port = FreePort.reserve();
    Server first = start(1, "1");
    launch(2, "2", "admin.port", "" + port);
    awaitLine("node 2 is empty, and waits for the nodes [3]");

    assertThat(asOperator("2", port, "cluster found", true)).contains("when they start: 3");

    publish(first);
    assertThat(publish(start(3, "3"))).isEqualTo(2L * QUEUES.size());
  }

  @Test
  void aRefusedStartLeavesNothingThatChangesTheNextOne() throws Exception {
    List<Server> real = startAll();
    publish(real.get(0));
    assertRefused(start(1, "new", "bind.host", "127.0.0.3"), "node.id 1 is in use");
    real.get(2).close();
    new CommandCalls(real.get(0).node()).succeed("node remove 3 --wait 60s");
    assertThatThrownBy(start(3, "new")::node).hasMessageContaining("needs a new number");

    Server joined = join("new", ports.get(2));

    assertThat(publish(joined)).isEqualTo(2L * QUEUES.size());
    awaitLine("this is node 4 now");
  }

  @Test
  void serversThatWaitedBeforeARestoreJoinIt() throws Exception {
    List<Server> lost = startAll();
    publish(lost.get(0));
    String backup = directory.resolve("backup").toString();
    new CommandCalls(lost.get(0).node()).succeed("cluster backup " + backup);
    lost.parallelStream().forEach(Server::close);
    Server tooEarly = start(1, "new1");
    awaitLine("node 1 is empty");
    tooEarly.close();
    List<Server> others = List.of(start(2, "new2"), start(3, "new3"));
    awaitLine("node 3 is empty, and waits for the nodes [1]");

    start(1, "new1", "cluster.restore", backup);

    assertThat(publish(others.get(0))).isEqualTo(2L * QUEUES.size());
    assertThat(publish(others.get(1))).isEqualTo(3L * QUEUES.size());
  }

  @Test
  void threeServersAreRestoredWithTheirSettings() throws Exception {
    List<Server> lost = startAll();
    publish(lost.get(0));
    String backup = directory.resolve("backup").toString();
    new CommandCalls(lost.get(0).node()).succeed("cluster backup " + backup);
    lost.get(0).close();
    assertThatThrownBy(start(1, "new1", "cluster.restore", backup)::node)
        .hasMessageContaining("already runs one");
    lost.parallelStream().forEach(Server::close);

    List<Server> others;
    RestoreSign slowRestore = new RestoreSign("127.0.0.1", ports.get(0));
    try (slowRestore) {
      others = List.of(start(2, "new2"), start(3, "new3"));
      assertThatThrownBy(
              start(2, "twice", "cluster.restore", backup, "bind.host", "127.0.0.3")::node)
          .hasMessageContaining("restores a backup too");
      await(() -> lines.stream().filter(line -> line.endsWith("restores a backup")).count() == 2);
    }
    start(1, "new1", "cluster.restore", backup);
    assertThat(publish(others.get(0))).isEqualTo(2L * QUEUES.size());
    assertThat(publish(others.get(1))).isEqualTo(3L * QUEUES.size());
    others.get(0).close();
    assertThat(publish(start(2, "new2"))).isEqualTo(4L * QUEUES.size());
  }

  @Test
  void aNewNodeRepeatsAQuestionThatGotNoAnswer() throws Exception {
    try (ServerSocket busy = new ServerSocket(ports.get(0), 0, InetAddress.getLoopbackAddress())) {
      busy.setSoTimeout(60_000);
      start(2, "2");
      busy.accept().close();
      new Thread(() -> showRestore(busy)).start();
      awaitLine("restores a backup");
    }
  }

  private void showRestore(ServerSocket port) {
    while (!port.isClosed()) {
      try (Socket caller = port.accept()) {
        caller.getOutputStream().write("quorate restores\n".getBytes(StandardCharsets.US_ASCII));
      } catch (IOException e) {
        root.debug("no answer sent", e);
      }
    }
  }

  @Test
  void theKeyIsReplacedUnderLoadAndTheOldOneOpensNothing() throws Exception {
    List<Server> real = startAll();
    long confirmed = publish(real.get(0));
    ClusterKey old = ClusterKey.read(keyFile(1));
    SSLSocketFactory oldSessions = old.context().getSocketFactory();
    try (Connection client = connect(real.get(1));
        SSLSocket open = connect(oldSessions)) {
      open.startHandshake();
      CompletableFuture<Boolean> isClosed =
          CompletableFuture.supplyAsync(() -> awaitClose(open), task -> new Thread(task).start());
      String next = ClusterKey.create();
      Channel channel = client.createChannel();
      channel.confirmSelect();
      Files.writeString(keyFile(1), next);
      awaitLine("accepts the old one until nodes [2, 3]");
      assertThat(isClosed).isNotDone();
      Files.writeString(keyFile(2), next);
      Files.writeString(keyFile(3), next);
      long end = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
      while (lines.stream().filter(line -> line.startsWith("the cluster key is replaced")).count()
          < ALL.size()) {
        assertThat(System.nanoTime() - end).as("waited too long").isNegative();
        publish(channel);
        confirmed += QUEUES.size();
      }
      publish(channel);
      assertThat(publish(real.get(2))).isEqualTo(confirmed + 2L * QUEUES.size());
      assertThat(isClosed.get()).isTrue();
    }
    // This caller trusts the new key, so only the node can refuse.
    old.accept(ClusterKey.read(keyFile(1)));
    try (SSLSocket again = connect(oldSessions)) {
      assertThat(awaitClose(again)).isTrue();
    }

    real.get(2).close();
    Files.writeString(keyFile(3), key);
    start(3, "3");
    ApiCalls api =
        new ApiCalls(
            "http://127.0.0.1:%d/api/".formatted(real.get(0).node().apiPort()), "guest:guest");
    await(
        () ->
            api.succeed("GET", "quorate/v1/cluster", "")
                .contains("no link to node 3: wrong cluster key"));
    awaitLine("127.0.0.1:%d closed: wrong cluster key".formatted(ports.get(0)));
    assertThatThrownBy(
            () ->
                JoinClient.join(
                    "127.0.0.1",
                    ports.get(0),
                    ClusterKey.random(),
                    JoinRequest.getDefaultInstance()))
        .hasMessageContaining("wrong cluster key");
    assertThatThrownBy(
            () ->
                JoinClient.join("127.0.0.1", ports.get(0), null, JoinRequest.getDefaultInstance()))
        .hasMessageContaining("cluster.key");
    publish(real.get(0));
  }

  private static boolean awaitClose(SSLSocket socket) {
    try {
      socket.setSoTimeout(60_000);
      return socket.getInputStream().read() < 0;
    } catch (IOException e) {
      return !(e instanceof SocketTimeoutException);
    }
  }

  private SSLSocket connect(SSLSocketFactory factory) throws IOException {
    return (SSLSocket) factory.createSocket(InetAddress.getLoopbackAddress(), ports.get(0));
  }

  private void copy(String from, String to) throws IOException {
    Path source = directory.resolve(from);
    try (Stream<Path> paths = Files.walk(source)) {
      for (Path path : paths.toList()) {
        Files.copy(path, directory.resolve(to).resolve(source.relativize(path)));
      }
    }
  }
}
