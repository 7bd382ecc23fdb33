package io.quorate.admin.service.stories;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.admin.service.Right;
import io.quorate.admin.service.Services;
import io.quorate.raftqueue.api.access.Access;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.records.MessageRecord;
import io.quorate.raftqueue.api.records.RecordKind.Shape;
import io.quorate.raftqueue.api.rights.AnswerPendingException;
import io.quorate.raftqueue.api.stats.Client;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Decides which chapters of a {@link Plot} a user may see. Those of a queue need the right to read
 * it. A forwarding can replace the routing key and the ids, so a reader learns only of the
 * publication that has led to its queue. Rights end with their virtual host, so only administrators
 * see what was in a deleted one.
 */
final class Sight {

  private final Services services;
  private final UserDefinition user;
  private final Map<Long, KnownQueue> queues;
  private final Map<Long, Boolean> readable = new ConcurrentHashMap<>();

  Sight(Services services, UserDefinition user, Map<Long, KnownQueue> queues) {
    this.services = services;
    this.user = user;
    this.queues = queues;
  }

  /** The virtual hosts that are worth a search; null for all. */
  static @Nullable List<String> vhostsOf(Services services, UserDefinition user) {
    return Right.ADMINISTRATOR.isOf(user)
        ? null
        : services.catalog().vhosts().stream()
            .map(VhostDefinition::name)
            .filter(vhost -> Access.of(services.catalog(), user, vhost) != null)
            .toList();
  }

  /** Completes with no chapter if the user may not know of the message. */
  CompletableFuture<List<Plot.Chapter>> visiblePart(Plot plot) {
    // A backend that decides rights keeps few answers, so it is asked for one after the other.
    List<Plot.Chapter> visible = new ArrayList<>();
    CompletableFuture<?> done = completedFuture(null);
    for (Plot.Chapter chapter : plot.chapters()) {
      done =
          done.thenCompose(
              before ->
                  AnswerPendingException.repeat(
                      () -> completedFuture(sees(chapter.first()) && visible.add(chapter)),
                      services.executor()));
    }
    return done.thenApply(all -> withContext(plot, visible));
  }

  /** Who may read a message in some queue may also know how it came there, and the answers. */
  private List<Plot.Chapter> withContext(Plot plot, List<Plot.Chapter> visible) {
    Set<Plot.Chapter> shown = new HashSet<>(visible);
    for (Plot.Chapter chapter : visible) {
      KnownQueue queue = queues.get(chapter.first().queueId());
      if (queue != null && chapter.first().kind().shape() == Shape.ARRIVAL) {
        plot.causeOf(chapter, queue.vhostId()).ifPresent(shown::add);
      }
    }
    return plot.chapters().stream()
        .filter(one -> shown.contains(one) || (!shown.isEmpty() && isAboutAll(one.first())))
        .toList();
  }

  private static boolean isAboutAll(MessageRecord record) {
    return record.kind().shape() == Shape.ANSWER || record.kind().shape() == Shape.GAP;
  }

  private boolean sees(MessageRecord record) {
    Client client = record.client();
    if (record.kind().shape() == Shape.PUBLICATION && record.amount() == 0 && client != null) {
      String exchange = record.text(MessageRecord.EXCHANGE);
      String key = record.text(MessageRecord.ROUTING_KEY);
      return (!record.wasErased()
              && permits(client.vhost(), client.vhostId(), any -> any.subscribe(exchange, key)))
          || (client.isOf(user) && permits(client.vhost(), client.vhostId(), any -> {}));
    }
    return record.queueId() != 0 && mayRead(record.queueId());
  }

  private boolean mayRead(long queueId) {
    Boolean known = readable.get(queueId);
    if (known == null) {
      KnownQueue queue = queues.get(queueId);
      known =
          queue == null
              ? user.name().isEmpty() // only the operator may read a queue of any name
              : permits(
                  queue.vhost(),
                  queue.vhostId(),
                  access -> {
                    access.readQueue(queue.name());
                    access.readQueue(queue.source());
                  });
      readable.put(queueId, known);
    }
    return known;
  }

  private boolean permits(String vhost, long vhostId, Consumer<Access> check) {
    if (!Client.isPresent(services.catalog(), vhost, vhostId)) {
      return Right.ADMINISTRATOR.isOf(user);
    }
    Access access = Access.of(services.catalog(), Right.asClient(user, vhost), vhost);
    try {
      if (access != null) {
        check.accept(access);
      }
      return access != null;
    } catch (RefusedException e) {
      return false;
    }
  }
}
