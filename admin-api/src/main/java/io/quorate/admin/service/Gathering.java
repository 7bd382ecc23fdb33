package io.quorate.admin.service;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.quorate.admin.Incomplete;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The questions of one call to nodes and shards: how long they wait, and who has not replied.
 * Whatever joins the replies of several takes a gathering in place of a timeout, and notes who is
 * silent. Each API then marks its reply as {@link Incomplete}, so that no list has to. Thread-safe.
 */
public final class Gathering {

  private final long waitMs;
  private final Set<Integer> nodes;
  private final Set<Integer> shards;

  /** Each call has one already. A further one is for a result that shows silence in another way. */
  public Gathering(long waitMs) {
    this(waitMs, new ConcurrentSkipListSet<>(), new ConcurrentSkipListSet<>());
  }

  private Gathering(long waitMs, Set<Integer> nodes, Set<Integer> shards) {
    this.waitMs = waitMs;
    this.nodes = nodes;
    this.shards = shards;
  }

  /** How long one round of questions waits. */
  public long waitMs() {
    return waitMs;
  }

  /** The same gathering, for questions that wait for another time. */
  public Gathering within(long otherMs) {
    return new Gathering(otherMs, nodes, shards);
  }

  /** Notes that the reply lacks the part of a node. */
  public void missNode(int node) {
    nodes.add(node);
  }

  /** Notes that the reply lacks the part of a shard. A local shard stands for its node. */
  public void missShard(int shard) {
    if (shard < 0) {
      missNode(QueueRef.nodeOfLocalShard(shard));
    } else {
      shards.add(shard);
    }
  }

  /** Such as {@code node 3} and {@code shard 1}; empty if all have replied. */
  public List<String> missing() {
    return Stream.concat(
            nodes.stream().map(node -> "node " + node),
            shards.stream().map(shard -> "shard " + shard))
        .toList();
  }

  /**
   * For a decision that needs all replies.
   *
   * @param doubt what is not known without them
   * @throws RefusedException UNAVAILABLE if one is missing
   */
  public void requireAll(String doubt) {
    List<String> missing = missing();
    if (!missing.isEmpty()) {
      throw new RefusedException(
          RefusedException.Reason.UNAVAILABLE,
          "no reply from %s: %s; try again".formatted(String.join(", ", missing), doubt));
    }
  }

  /**
   * The one that a lookup has found. That there is none is known only if all have replied.
   *
   * @throws RefusedException UNAVAILABLE if a silent node may have it
   */
  public <T> T first(List<T> found, Supplier<? extends RuntimeException> notFound) {
    if (found.isEmpty()) {
      requireAll("what was asked for may be there");
      throw notFound.get();
    }
    return found.get(0);
  }

  /**
   * Names what is missing in the field of a response.
   *
   * @throws RefusedException UNAVAILABLE if the response has no such field, and would look whole
   */
  @SuppressWarnings("unchecked") // the builder of a message builds messages of its type
  public <T> T mark(T response) {
    List<String> missing = missing();
    if (missing.isEmpty() || !(response instanceof Message message)) {
      return response;
    }
    FieldDescriptor field = message.getDescriptorForType().findFieldByName(Incomplete.FIELD);
    if (field == null) {
      requireAll("the answer would be incomplete");
    }
    return (T) message.toBuilder().setField(field, missing).build();
  }
}
