package io.quorate.raftqueue.cluster;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.CatalogResult;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.failure.CatalogDiffersException;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PeekOptions;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.raft.ratis.GroupFounder;
import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The log of a stopped node is changed, with a valid CRC. No client works while it is found. */
@Tag("cluster")
class DifferingReplicaTest {
  private static final String RIGHT = "the right text";
  private static final String WRONG = "the wrong text";

  @TempDir Path directory;
  private TestCluster cluster;

  @BeforeEach
  void start() throws IOException {
    cluster = new TestCluster(directory, 3);
    cluster.startAll();
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void aLeaderAndAFollowerThatDifferAreRebuiltAndKeepTheirFiles() throws Exception {
    QueueRef queue = ClusterMemberTest.declare(cluster.broker(1), "q", 0);
    CatalogChange declaration =
        new CatalogChange.DeclareQueue(
            "/", "s", true, false, false, null, 1, Map.of("x-queue-type", "stream"));
    QueueRef stream =
        ((CatalogResult.Queue) cluster.broker(1).changeCatalog(declaration).get(60, SECONDS))
            .queue()
            .ref();
    for (QueueRef target : List.of(queue, stream)) {
      CompletableFuture<Outcome> outcome = new CompletableFuture<>();
      cluster
          .broker(1)
          .publish(
              ClusterMemberTest.message(RIGHT),
              PublishOptions.NONE,
              List.of(target),
              outcome::complete);
      assertThat(outcome.get(60, SECONDS)).isEqualTo(Outcome.ACCEPTED);
      awaitAgreement(target.shard());
    }
    cluster.stop(3);
    cluster.stop(1);
    changeLog(1, 0);
    changeLog(1, 1);

    // One against one decides nothing.
    cluster.start(1);
    lead(1, 0);
    lead(2, 1);
    assertThat(peek(queue)).containsExactly(WRONG);
    assertThat(cluster.directory(1).resolve("differing")).doesNotExist();

    cluster.start(3);
    awaitRebuilt(0);
    awaitRebuilt(1);
    assertThat(hasText("differing/shard-0.1/raft", WRONG)).isTrue();
    assertThat(hasText("differing/shard-1.1/streams", WRONG)).isTrue();
    await(() -> hasText("streams", RIGHT));
    lead(1, 0);
    assertThat(peek(queue)).containsExactly(RIGHT);
    assertThat(cluster.member(1).failed()).isNotDone();
  }

  @Test
  void aNodeWhoseCatalogDiffersStopsAndItsNextStartRebuildsIt() throws Exception {
    ClusterMemberTest.declare(cluster.broker(1), RIGHT, 0);
    awaitAgreement(RaftGroup.CATALOG);
    cluster.stop(1);
    changeLog(1, RaftGroup.CATALOG);
    cluster.start(1);
    assertThatThrownBy(() -> cluster.member(1).failed().get(60, SECONDS))
        .hasCauseInstanceOf(CatalogDiffersException.class);
    await(() -> names(2, Problem.Kind.REPLICA_DIFFERS, RaftGroup.CATALOG));

    cluster.stop(1);
    cluster.start(1);
    awaitRebuilt(RaftGroup.CATALOG);
    assertThat(hasText("differing/catalog.1", WRONG)).isTrue();
    assertThat(cluster.member(1).catalog().capture().queues())
        .extracting(QueueDefinition::name)
        .containsExactly(RIGHT);
  }

  private static void await(BooleanSupplier condition) {
    TestCluster.await(Duration.ofSeconds(60), condition);
  }

  private void awaitAgreement(int group) {
    await(
        () ->
            Stream.of(1, 2, 3)
                    .map(
                        node ->
                            Objects.requireNonNull(cluster.member(node).self().groups().get(group))
                                .checksums())
                    .map(Objects::requireNonNull)
                    .map(sums -> sums.sums().get(sums.applied().index()))
                    .distinct()
                    .count()
                == 1);
  }

  private void awaitRebuilt(int group) {
    await(
        () ->
            names(2, Problem.Kind.REPLICA_REBUILT, group)
                && !names(2, Problem.Kind.REPLICA_DIFFERS, group));
    awaitAgreement(group);
    assertThat(cluster.directory(2).resolve("differing")).doesNotExist();
    assertThat(cluster.directory(3).resolve("differing")).doesNotExist();
  }

  /** Whether a node knows a problem of the replica on node 1. */
  private boolean names(int asked, Problem.Kind kind, int group) {
    return cluster.member(asked).status().problems().stream()
        .anyMatch(
            one ->
                one.kind() == kind
                    && Objects.equals(one.node(), 1)
                    && Objects.equals(one.group(), group));
  }

  private void lead(int node, int shard) {
    await(
        () -> {
          if (cluster.leader(node, shard) == node) {
            return true;
          }
          cluster
              .member(node)
              .status()
              .transferLeadership(shard, node)
              .exceptionally(refused -> null)
              .join();
          return false;
        });
  }

  private List<String> peek(QueueRef queue) throws Exception {
    PeekOptions all = new PeekOptions(PeekOptions.FRONT, false, 10, 100);
    return cluster.broker(1).peek(queue, all).get(60, SECONDS).messages().stream()
        .map(peeked -> peeked.getDelivery().getMessage().getBody().toStringUtf8())
        .toList();
  }

  /** Whether any file below a directory of node 1 has a text. */
  private boolean hasText(String below, String text) {
    try (Stream<Path> paths = Files.walk(cluster.directory(1).resolve(below))) {
      for (Path file : paths.filter(Files::isRegularFile).toList()) {
        if (Files.readString(file, ISO_8859_1).contains(text)) {
          return true;
        }
      }
      return false;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void changeLog(int node, int group) throws IOException {
    Path log =
        cluster
            .directory(node)
            .resolve("raft/" + GroupFounder.directoryName("test", group) + "/current");
    for (Path file : DurableFiles.list(log)) {
      if (file.getFileName().toString().startsWith("log_")) {
        byte[] bytes =
            Files.readString(file, ISO_8859_1).replace(RIGHT, WRONG).getBytes(ISO_8859_1);
        int start = 8;
        while (start < bytes.length && bytes[start] != 0) {
          int size = CodedInputStream.newInstance(bytes, start, 5).readRawVarint32();
          int length = CodedOutputStream.computeUInt32SizeNoTag(size) + size;
          CRC32C crc = new CRC32C();
          crc.update(bytes, start, length);
          ByteBuffer.wrap(bytes).putInt(start + length, (int) crc.getValue());
          start += length + Integer.BYTES;
        }
        Files.write(file, bytes);
      }
    }
  }
}
