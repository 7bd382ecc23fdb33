package io.quorate.raftqueue.catalog.replica;

import com.google.protobuf.InvalidProtocolBufferException;
import io.quorate.link.v1.CatalogReply;
import io.quorate.link.v1.CatalogRequest;
import io.quorate.log.v1.CatalogProposal;
import io.quorate.raftqueue.catalog.CatalogCodec;
import io.quorate.raftqueue.catalog.LocalCatalog;
import io.quorate.raftqueue.catalog.Redeclarations;
import io.quorate.raftqueue.raft.RaftGroup;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proposes requests at the leader of the catalog group. A single request is proposed immediately.
 * Requests that arrive while an entry is in flight share the next entry. Thread-safe.
 */
final class ProposalBatcher {

  private static final Logger LOG = LoggerFactory.getLogger(ProposalBatcher.class);

  static final String NOT_LEADING = "this node does not lead the catalog group";

  /** Maximum size of an entry with several requests. */
  private static final long ENTRY_BYTES = 256 * 1024;

  /** The shards cannot read the catalog while it applies an entry. */
  private static final int ENTRY_REQUESTS = 512;

  /** All but declarations count as so many requests, since they also cause work in the shards. */
  private static final int REMOVAL_WEIGHT = 8;

  /** Maximum size of one request: a proposal, and the fields that number it. */
  private static final int REQUEST_BYTES = LocalCatalog.MAX_PROPOSAL_BYTES + 64;

  private record Waiting(
      CatalogRequest request,
      CatalogProposal proposal,
      boolean isDeclaration,
      Consumer<CatalogReply> reply) {

    void fail(String reason) {
      reply.accept(failure(request, reason));
    }

    void succeed() {
      reply.accept(CatalogReply.newBuilder().setId(request.getId()).build());
    }
  }

  private final IntSupplier level;
  private final Executor background;
  private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
  private boolean inFlight;

  /** The requests that wait or are in flight, but for declarations. */
  private long removals;

  /** Rises with every {@link #clear}: the end of an earlier entry is then ignored. */
  private long round;

  /**
   * @param level of the cluster
   * @param background proposes the entries after the first
   */
  ProposalBatcher(IntSupplier level, Executor background) {
    this.level = level;
    this.background = background;
  }

  static CatalogReply failure(CatalogRequest request, String reason) {
    return CatalogReply.newBuilder().setId(request.getId()).setFailure(reason).build();
  }

  /**
   * Proposes a request, now or with the next entry. The caller's thread must not be one of the
   * group's.
   *
   * @param reply called once: when all reachable nodes have applied the request, or when it failed
   */
  void propose(RaftGroup group, CatalogRequest request, Consumer<CatalogReply> reply) {
    int bytes = request.getEntry().size();
    if (bytes > REQUEST_BYTES) {
      // A failed proposal ends the epoch, and the request would come again in each new one.
      reply.accept(
          failure(
              request,
              "change too large: expected at most %d bytes, got %d"
                  .formatted(REQUEST_BYTES, bytes)));
      return;
    }
    CatalogProposal proposal;
    boolean isDeclaration;
    try {
      proposal = CatalogProposal.parseFrom(request.getEntry());
      // What cannot be decoded here would fail on all replicas.
      isDeclaration = Redeclarations.isDeclaration(CatalogCodec.decode(proposal.getOperation()));
    } catch (InvalidProtocolBufferException | IllegalStateException e) {
      LOG.error("catalog request rejected; this is a defect of the node that sent it", e);
      reply.accept(failure(request, "cannot read the request: " + e.getMessage()));
      return;
    }
    synchronized (this) {
      waiting.add(new Waiting(request, proposal, isDeclaration, reply));
      removals += isDeclaration ? 0 : 1;
      if (inFlight) {
        return;
      }
      inFlight = true;
    }
    proposeBatch(group);
  }

  /** Whether a request that is not committed yet may remove or alter a definition. */
  synchronized boolean mayRemove() {
    return removals > 0;
  }

  private void proposeBatch(RaftGroup group) {
    List<Waiting> batch;
    long proposedIn;
    synchronized (this) {
      batch = takeBatch();
      inFlight = !batch.isEmpty();
      proposedIn = round;
    }
    if (batch.isEmpty()) {
      return;
    }
    Runnable onPropagated = () -> batch.forEach(Waiting::succeed);
    group
        .propose(
            CatalogCodec.encodeEntry(
                level.getAsInt(), batch.stream().map(Waiting::proposal).toList()),
            onPropagated)
        .whenComplete(
            (done, failure) -> {
              if (failure != null) {
                batch.forEach(change -> change.fail("the entry was not committed"));
              } else {
                group.announceCommit();
              }
              proposeNext(group, proposedIn, batch);
            });
  }

  private List<Waiting> takeBatch() {
    List<Waiting> batch = new ArrayList<>();
    long bytes = 0;
    int requests = 0;
    Waiting next;
    while (requests < ENTRY_REQUESTS && (next = waiting.peek()) != null) {
      bytes += next.request().getEntry().size();
      if (!batch.isEmpty() && bytes > ENTRY_BYTES) {
        break;
      }
      requests += next.isDeclaration() ? 1 : REMOVAL_WEIGHT;
      batch.add(waiting.remove());
    }
    return batch;
  }

  private void proposeNext(RaftGroup group, long proposedIn, List<Waiting> ended) {
    synchronized (this) {
      if (proposedIn != round) {
        return;
      }
      removals -= ended.stream().filter(change -> !change.isDeclaration()).count();
      if (waiting.isEmpty()) {
        inFlight = false;
        return;
      }
    }
    // Not on this thread: it is one of the group's.
    background.execute(() -> proposeBatch(group));
  }

  /** Fails the waiting requests, after the end of the leadership. */
  void clear() {
    List<Waiting> failed;
    synchronized (this) {
      failed = List.copyOf(waiting);
      waiting.clear();
      inFlight = false;
      removals = 0;
      round++;
    }
    failed.forEach(change -> change.fail(NOT_LEADING));
  }
}
