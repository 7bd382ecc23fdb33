package io.quorate.raftqueue.api.stats;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Who uses what on one node. An open channel has its own {@link ClientTraffic}. Clients without a
 * connection have no end, so only the latest of them are kept. Closed connections are among those,
 * because a program that connects for each message can fill a queue too. Thread-safe.
 */
public final class TrafficByClient {

  private record Channel(String connection, int number) {
    static Channel of(Client client) {
      return new Channel(client.connection(), client.channel());
    }
  }

  /** A flow takes about 170 bytes. */
  static final int SHARED_FLOWS = 32_768;

  static final int MAX_UNCONNECTED = 1_024;

  private final AtomicInteger freeFlows = new AtomicInteger(SHARED_FLOWS);
  private final Map<Channel, ClientTraffic> channels = new ConcurrentHashMap<>();

  /** The one that was used last comes last. Guarded by this. */
  private final Map<Client, ClientTraffic> unconnected = new LinkedHashMap<>(16, 0.75f, true);

  /** Begins to count for a channel, until {@link #close}. */
  public ClientTraffic open(Client client) {
    ClientTraffic traffic = new ClientTraffic(client, this);
    channels.putIfAbsent(Channel.of(client), traffic); // a closed channel can count a last message
    return traffic;
  }

  public void close(ClientTraffic traffic, long nanoTime) {
    channels.remove(Channel.of(traffic.client()), traffic);
    traffic.end(ofUnconnected(traffic.client().asClosed()), nanoTime);
  }

  /** The caller must not keep the result, which other clients can push out. */
  public synchronized ClientTraffic ofUnconnected(Client client) {
    ClientTraffic known = unconnected.get(client);
    if (known == null) {
      if (unconnected.size() == MAX_UNCONNECTED) {
        drop(unconnected.values().iterator().next());
      }
      known = new ClientTraffic(client, this);
      unconnected.put(client, known);
    }
    return known;
  }

  /** Drops those clients without a connection whose figures nobody can ask for any more. */
  synchronized void forget(Predicate<Client> isGone) {
    for (ClientTraffic traffic : List.copyOf(unconnected.values())) {
      if (isGone.test(traffic.client())) {
        drop(traffic);
      }
    }
  }

  private void drop(ClientTraffic traffic) {
    unconnected.remove(traffic.client());
    traffic.end(null, 0);
  }

  /** Null if the channel has had no message. */
  public @Nullable ClientTraffic ofChannel(String connection, int number) {
    return channels.get(new Channel(connection, number));
  }

  /** Passes the flows of some clients to a consumer that does not block. */
  public void readFlows(
      Predicate<Client> isChosen, Flow.Choice isWayChosen, long nanoTime, Consumer<Flow> reader) {
    for (ClientTraffic traffic : all()) {
      if (isChosen.test(traffic.client())) {
        traffic.readFlows(isWayChosen, nanoTime, reader);
      }
    }
  }

  /** The messages of some clients that take each hop per second. */
  public Map<Hop, Double> readHops(Predicate<Client> isChosen, long nanoTime) {
    Map<Hop, Double> rates = new HashMap<>();
    for (ClientTraffic traffic : all()) {
      if (isChosen.test(traffic.client())) {
        traffic.addHopsTo(rates, nanoTime);
      }
    }
    return rates;
  }

  private synchronized List<ClientTraffic> all() {
    List<ClientTraffic> all = new ArrayList<>(channels.values());
    all.addAll(unconnected.values());
    return all;
  }

  boolean borrowFlow() {
    return freeFlows.get() > 0 && freeFlows.getAndUpdate(free -> Math.max(0, free - 1)) > 0;
  }

  void returnFlows(int count) {
    freeFlows.addAndGet(count);
  }
}
