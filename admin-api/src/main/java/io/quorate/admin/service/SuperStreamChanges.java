package io.quorate.admin.service;

import io.quorate.raftqueue.api.access.QueueDeclarations.NewQueue;
import io.quorate.raftqueue.api.access.SuperStreams;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.QueueArgument;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.problems.Slip;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Declares and deletes one super stream for a user. Partitions get the names of RabbitMQ's. */
public record SuperStreamChanges(
    Services services, UserDefinition user, String vhost, String name) {

  /**
   * Completes with whether it is new. Refuses if something else has one of its names.
   *
   * @param count of numbered partitions; 0 if {@code keys} names them
   */
  public CompletableFuture<Boolean> declare(
      int count, List<String> keys, Map<String, Object> arguments, boolean isPlan) {
    List<String> all = requireKeys(count, keys);
    List<String> partitions = all.stream().map(key -> name + "-" + key).toList();
    Map<String, Object> typed = new HashMap<>(arguments);
    if (!"stream".equals(typed.computeIfAbsent(QueueArgument.TYPE.label(), key -> "stream"))) {
      throw invalid("invalid type of a super stream: expected stream");
    }
    Optional<Slip> slip = Slip.ofOuterSpace("the name of the super stream", name);
    if (slip.isPresent() && exchange() == null) {
      throw invalid(slip.get().text());
    }
    // A plan of one partition refuses invalid arguments, and other ones than it has.
    return services
        .operations(user, vhost, true)
        .putQueue(new NewQueue(partitions.get(0), true, false, false, typed))
        .thenCompose(
            isNew ->
                isPlan
                    ? CompletableFuture.completedFuture(isNew && exchange() == null)
                    : streams().create(name, partitions, all, typed))
        .thenCompose(
            isNew -> isNew ? CompletableFuture.completedFuture(true) : requireSame(partitions));
  }

  private static List<String> requireKeys(int count, List<String> keys) {
    int size = keys.isEmpty() ? count : keys.size();
    if (count != 0 && !keys.isEmpty()) {
      throw invalid("expected a number of partitions or binding keys, got both");
    } else if (size < 1 || size > SuperStreams.MAX_PARTITIONS) {
      throw invalid(
          "expected 1 to %d partitions or binding keys, got %d"
              .formatted(SuperStreams.MAX_PARTITIONS, size));
    }
    return keys.isEmpty() ? IntStream.range(0, count).mapToObj(Integer::toString).toList() : keys;
  }

  private CompletableFuture<Boolean> requireSame(List<String> partitions) {
    return (exchange() == null
            ? CompletableFuture.completedFuture(List.<String>of())
            : streams().partitions(name))
        .thenCompose(
            found ->
                found.equals(partitions)
                    ? CompletableFuture.completedFuture(false)
                    : RefusedException.future(
                        Reason.PRECONDITION_FAILED,
                        "super stream '%s': an exchange or a queue with one of its names exists, and has other partitions or none"
                            .formatted(name)));
  }

  /** Deletes the exchange, and the partitions with their messages. Fails with NOT_FOUND. */
  public CompletableFuture<?> delete() {
    return streams().delete(name);
  }

  private @Nullable ExchangeDefinition exchange() {
    return services.catalog().exchange(vhost, name);
  }

  private SuperStreams streams() {
    return new SuperStreams(services.broker(), services.access(user, vhost), vhost);
  }

  private static RefusedException invalid(String text) {
    return new RefusedException(Reason.COMMAND_INVALID, text);
  }
}
