package io.quorate.raftqueue.catalog.replica;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.link.v1.CatalogReply;
import io.quorate.link.v1.CatalogRequest;
import io.quorate.log.v1.CatalogOperation;
import io.quorate.log.v1.CatalogProposal;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.catalog.CatalogCodec;
import io.quorate.raftqueue.catalog.LocalCatalog;
import io.quorate.raftqueue.raft.RaftGroup;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;

class ProposalBatcherTest {

  private final List<byte[]> entries = new ArrayList<>();
  private final List<CatalogReply> replies = new ArrayList<>();

  private final RaftGroup group =
      (RaftGroup)
          Proxy.newProxyInstance(
              RaftGroup.class.getClassLoader(),
              new Class<?>[] {RaftGroup.class},
              (proxy, method, arguments) -> {
                if (method.getName().equals("propose")) {
                  entries.add((byte[]) arguments[0]);
                  return CompletableFuture.completedFuture(null);
                }
                return null;
              });

  /** No replica could apply them. */
  @Test
  void rejectsWhatThisReleaseDoesNotKnow() {
    ProposalBatcher batcher = new ProposalBatcher(() -> 1, Runnable::run);
    CatalogProposal unknown = CatalogProposal.newBuilder().setNode(3).build();
    batcher.propose(group, request(1, unknown.toByteString()), replies::add);
    batcher.propose(group, request(2, ByteString.copyFromUtf8("damaged")), replies::add);

    assertThat(entries).isEmpty();
    assertThat(replies).extracting(CatalogReply::getId).as("%s", replies).containsExactly(1L, 2L);
    assertThat(replies).allMatch(reply -> reply.getFailure().startsWith("cannot read the request"));

    CatalogProposal known =
        unknown.toBuilder()
            .setOperation(CatalogOperation.newBuilder().setConnectionClosed("owner"))
            .build();
    batcher.propose(group, request(3, known.toByteString()), replies::add);
    assertThat(entries).hasSize(1);
    assertThat(CatalogCodec.decodeEntry(ByteBuffer.wrap(entries.get(0)))).containsExactly(known);
  }

  @Test
  void manyDeclarationsTakeSeveralEntries() {
    ExchangeDefinition exchange =
        new ExchangeDefinition("/", "e", "direct", true, false, false, Map.of());

    assertThat(entriesFor(1_001, new CatalogChange.DeclareExchange(exchange)))
        .containsExactly(1, 512, 488);
  }

  @Test
  void anEntryHasFewerRemovals() {
    assertThat(entriesFor(151, new CatalogChange.DeleteQueue(1))).containsExactly(1, 64, 64, 22);
  }

  private List<Integer> entriesFor(int requests, CatalogChange change) {
    List<Runnable> background = new ArrayList<>();
    ProposalBatcher batcher = new ProposalBatcher(() -> 1, background::add);
    CatalogProposal small = new LocalCatalog(queue -> {}).propose(change);
    // The requests arrive while the first entry is in flight.
    RaftGroup slow =
        (RaftGroup)
            Proxy.newProxyInstance(
                RaftGroup.class.getClassLoader(),
                new Class<?>[] {RaftGroup.class},
                (proxy, method, arguments) -> {
                  for (int id = 2; entries.isEmpty() && id <= requests; id++) {
                    batcher.propose(group, request(id, small.toByteString()), replies::add);
                  }
                  return method.invoke(group, arguments);
                });

    batcher.propose(slow, request(1, small.toByteString()), replies::add);
    while (!background.isEmpty()) {
      background.remove(0).run();
    }

    return entries.stream()
        .map(entry -> CatalogCodec.decodeEntry(ByteBuffer.wrap(entry)).size())
        .toList();
  }

  @Test
  void doesNotProposeARequestThatFitsIntoNoEntry() {
    CatalogProposal large =
        CatalogProposal.newBuilder()
            .setOperation(CatalogOperation.newBuilder().setConnectionClosed("x".repeat(18 << 20)))
            .build();
    new ProposalBatcher(() -> 1, Runnable::run)
        .propose(group, request(1, large.toByteString()), replies::add);

    assertThat(entries).isEmpty();
    assertThat(replies.get(0).getFailure()).startsWith("change too large");
  }

  /** The leader would reject it, and the node would send it again for ever. */
  @Test
  void aNodeRefusesAChangeThatFitsIntoNoEntry() {
    LocalCatalog catalog = new LocalCatalog(queue -> {});
    CatalogReplica replica =
        new CatalogReplica(
            catalog,
            1,
            1,
            null,
            new PropagationTracker(Set::of, CatalogLease.Timer.of(null), 1),
            Runnable::run,
            1);
    CatalogChange large =
        new CatalogChange.DeclareExchange(
            new ExchangeDefinition(
                "/", "e", "direct", true, false, false, Map.of("note", "x".repeat(18 << 20))));

    RefusedException planned = catalog.check(List.of(large)).get(0).refusal();

    assertThat(planned).hasMessageStartingWith("change too large: expected at most 18866");
    assertThat(replica.changeCatalog(large))
        .failsWithin(Duration.ZERO)
        .withThrowableOfType(ExecutionException.class)
        .withCause(planned);
    assertThat(replica.hasPendingRequests()).isFalse();
  }

  private static CatalogRequest request(long id, ByteString entry) {
    return CatalogRequest.newBuilder().setId(id).setEntry(entry).build();
  }
}
