package io.quorate.raftqueue.client;

import io.quorate.log.v1.Operation;
import io.quorate.raftqueue.api.catalog.QueuePlace;
import io.quorate.raftqueue.api.catalog.QueuePlaces;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.Completion;
import io.quorate.raftqueue.operation.NamedQueues;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Leads a node's operations and requests to the shard that has their queue now, whatever shard the
 * caller names. Only queues that have moved or are moving have a route here.
 *
 * <pre>
 *   open --the catalog changes the shard, or a shard turns something away--> closed
 *   closed --the catalog has the new shard, and no client has anything pending--> open
 * </pre>
 *
 * Invariants: nothing for a queue enters a client while its route is closed. An operation goes to
 * another shard only after the first has answered that it had no effect: as long as its outcome is
 * unknown, the route stays closed. What was turned away goes first, in its order.
 *
 * <p>Thread-safe. Its lock is taken before those of clients; callbacks run without any.
 */
public final class MovedQueues {

  private static final int CLOSED = Integer.MIN_VALUE;

  private record Waiting(Detained work, long sinceTick) {}

  private static final class Route {
    volatile int shard = CLOSED;

    /** The move that {@link #shard} has followed last; -1 if the queue was not known. */
    long placedBy = -1;

    final ArrayDeque<Waiting> turnedAway = new ArrayDeque<>(1);
    final ArrayDeque<Waiting> held = new ArrayDeque<>(1);

    /** A shard has said that the queue has left, so the catalog is going to change. */
    boolean awaitsCatalog;

    boolean hasAskedForDeliveries;
    long closedTick;
  }

  private final QueuePlaces places;
  private final Map<Integer, ShardClient> clients;
  private final Map<Long, Route> routes = new ConcurrentHashMap<>();

  /** The shards to which acks were led, by the shard that their callers know. */
  private final Map<Integer, Set<ShardClient>> successors = new ConcurrentHashMap<>();

  // Guarded by this.
  private final Set<Long> closed = new HashSet<>();
  private long ticks;
  private boolean isStopped;

  public MovedQueues(QueuePlaces places, Map<Integer, ShardClient> clients) {
    this.places = places;
    this.clients = clients;
  }

  /** Whether no queue has a route. */
  public boolean isEmpty() {
    return routes.isEmpty();
  }

  /** Where a queue is; null while this node follows it to another shard. */
  public @Nullable QueueRef locate(QueueRef queue) {
    Route route = routes.get(queue.id());
    int shard = route == null ? queue.shard() : route.shard;
    return shard == CLOSED ? null : new QueueRef(queue.id(), shard);
  }

  /** A client asks this under its lock. */
  boolean isElsewhere(long queueId, int shard) {
    Route route = routes.get(queueId);
    return route != null && route.shard != shard;
  }

  Set<ShardClient> successors(int shard) {
    return successors.getOrDefault(shard, Set.of());
  }

  // ---- what has come to the wrong client

  void divert(Operation operation, int from, Completion completion, boolean urgent) {
    List<Long> away = NamedQueues.matching(operation, id -> isElsewhere(id, from));
    Set<Long> isAway = new HashSet<>(away);
    boolean hasOthers = away.isEmpty() || NamedQueues.any(operation, id -> !isAway.contains(id));
    int parts = away.size() + (hasOthers ? 1 : 0);
    Completion joined = parts == 1 ? completion : new JoinedCompletion(completion, parts);
    for (long id : away) {
      divert(
          id,
          from,
          new Detained.Change(NamedQueues.only(operation, one -> one == id), joined, urgent));
    }
    if (hasOthers) {
      Operation others = NamedQueues.only(operation, id -> !isAway.contains(id));
      new Detained.Change(others, joined, urgent).sendTo(client(from));
    }
  }

  void divert(long queueId, int from, Detained work) {
    Route route = routes.get(queueId);
    int shard = route == null ? from : route.shard;
    boolean isEnded = false;
    if (route != null && shard == CLOSED) {
      synchronized (this) {
        shard = routes.get(queueId) == route ? route.shard : from;
        isEnded = isStopped;
        if (shard == CLOSED && !isEnded) {
          route.held.add(new Waiting(work, ticks));
          return;
        }
      }
    }
    if (isEnded) {
      work.endAsStopping();
      return;
    }
    ShardClient target = client(shard);
    if (!successors(from).contains(target)) {
      successors.computeIfAbsent(from, key -> new CopyOnWriteArraySet<>()).add(target);
    }
    work.sendTo(target);
  }

  private ShardClient client(int shard) {
    ShardClient client = clients.get(shard);
    if (client == null) {
      throw new IllegalStateException("no client of shard " + shard);
    }
    return client;
  }

  // ---- events

  /** Before the catalog can name another shard for these queues than it does now. */
  public void beforeChange(List<Long> queueIds) {
    run(callbacks -> queueIds.forEach(this::route));
  }

  /** The catalog has changed the place or the move of these queues, or has deleted them. */
  public void afterChange(List<Long> queueIds) {
    run(callbacks -> queueIds.forEach(id -> follow(id, callbacks)));
  }

  private void follow(long id, List<Runnable> callbacks) {
    Route route = route(id);
    QueuePlace place = places.place(id);
    if (route.shard == CLOSED || place == null || place.placedBy() != route.placedBy) {
      close(id, route);
      advance(id, route, callbacks);
    } else if (place.placedBy() == 0 && place.move() == null) {
      routes.remove(id); // its only move was cancelled
    }
  }

  /** A client has turned something away, or may be done with what was pending. */
  void onProgress(ClientMoves client, long id) {
    run(
        callbacks -> {
          if (closed.contains(id) || client.hasTurnedAway(id)) {
            Route route = route(id);
            close(id, route);
            advance(id, route, callbacks);
          }
        });
  }

  /** As {@link ShardClient#tick}. */
  public void tick(long limit) {
    run(
        callbacks -> {
          ticks++;
          for (long id : List.copyOf(closed)) {
            Route route = route(id);
            expire(route.turnedAway, limit, callbacks);
            expire(route.held, limit, callbacks);
            if (ticks - route.closedTick - 1 > limit) {
              route.awaitsCatalog = false; // asks again: the shard may have lost part of its log
            }
            advance(id, route, callbacks);
          }
        });
  }

  private void expire(ArrayDeque<Waiting> waiting, long limit, List<Runnable> callbacks) {
    waiting.removeIf(
        one -> {
          if (ticks - one.sinceTick() > limit && one.work() instanceof Detained.Question late) {
            callbacks.add(() -> late.future().completeExceptionally(Refusals.noReply()));
            return true;
          }
          return false;
        });
  }

  public synchronized boolean isStopped() {
    return isStopped;
  }

  /** Before the clients are closed. */
  public void close() {
    run(
        callbacks -> {
          isStopped = true;
          for (Route route : routes.values()) {
            take(route).forEach(work -> callbacks.add(work::endAsStopping));
          }
        });
  }

  private void run(Consumer<List<Runnable>> event) {
    List<Runnable> callbacks = new ArrayList<>();
    synchronized (this) {
      if (!isStopped) {
        event.accept(callbacks);
      }
    }
    callbacks.forEach(Runnable::run);
  }

  // ---- one route

  private Route route(long id) {
    Route known = routes.get(id);
    if (known != null) {
      return known;
    }
    Route route = new Route();
    QueuePlace place = places.place(id);
    if (place == null) {
      close(id, route);
    } else {
      route.shard = place.shard();
      route.placedBy = place.placedBy();
    }
    routes.put(id, route);
    return route;
  }

  private void close(long id, Route route) {
    route.shard = CLOSED;
    if (closed.add(id)) {
      route.closedTick = ticks;
    }
  }

  private void advance(long id, Route route, List<Runnable> callbacks) {
    QueuePlace place = places.place(id);
    boolean hasMoved = place != null && place.placedBy() != route.placedBy;
    boolean asks = hasMoved && !route.hasAskedForDeliveries;
    route.hasAskedForDeliveries |= asks;
    // All of them: an outbox names the shard that the queue had at the commit.
    List<ClientMoves> all =
        clients.entrySet().stream()
            .filter(one -> one.getKey() >= 0)
            .map(one -> one.getValue().moves)
            .toList();
    boolean isPending = false;
    for (ClientMoves client : all) {
      isPending |=
          client.drain(
              id,
              asks,
              work -> {
                route.turnedAway.add(new Waiting(work, ticks));
                route.awaitsCatalog = true;
              });
    }
    if (isPending) {
      return;
    }
    if (place == null && places.isDeleted(id)) {
      all.forEach(client -> client.endConsumers(id, callbacks));
      take(route).forEach(work -> callbacks.add(work::endAsDeleted));
      routes.remove(id);
      closed.remove(id);
      return;
    }
    ShardClient target = place == null ? null : clients.get(place.shard());
    if (place != null && target != null && (hasMoved || !route.awaitsCatalog)) {
      // Until the route is open, whoever finds it closed waits for the lock of this object.
      target.moves.takeOver(id, hasMoved ? place.placedBy() : 0, all, take(route), callbacks);
      route.placedBy = place.placedBy();
      route.awaitsCatalog = false;
      route.hasAskedForDeliveries = false;
      route.shard = place.shard();
      closed.remove(id);
    }
  }

  private static List<Detained> take(Route route) {
    List<Detained> all =
        Stream.concat(route.turnedAway.stream(), route.held.stream()).map(Waiting::work).toList();
    route.turnedAway.clear();
    route.held.clear();
    return all;
  }
}
