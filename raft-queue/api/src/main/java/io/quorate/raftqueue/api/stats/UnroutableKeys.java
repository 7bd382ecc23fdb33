package io.quorate.raftqueue.api.stats;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The latest routing keys that no queue was bound for, on one node. Each exchange has its own few,
 * so that a flood of keys pushes out those of no other exchange. Thread-safe.
 */
public final class UnroutableKeys {

  /**
   * Nodes send it to each other, so no component may be renamed.
   *
   * @param client has sent the last of the messages
   * @param messages of this user with this key, since the key was last pushed out
   * @param timeMs of the last message, in milliseconds since 1970
   */
  public record Key(String routingKey, Client client, long messages, long timeMs) {}

  private record Exchange(String vhost, long vhostId, String name) {}

  private record OfUser(String routingKey, String user, long userId) {}

  public static final int KEYS_OF_EXCHANGE = 10;
  static final int MAX_EXCHANGES = 256;

  /** Only an address of AMQP 1.0 can be longer. */
  private static final int MAX_KEY_CHARS = 255;

  private final Map<Exchange, Map<OfUser, Key>> exchanges = latest(MAX_EXCHANGES);

  private static <K, V> Map<K, V> latest(int max) {
    return new LinkedHashMap<>(16, 0.75f, true) {
      private static final long serialVersionUID = 1;

      @Override
      protected boolean removeEldestEntry(Map.Entry<K, V> eldest) {
        return size() > max;
      }
    };
  }

  public synchronized void add(Client client, String exchange, String routingKey, long timeMs) {
    String key = routingKey.substring(0, Math.min(routingKey.length(), MAX_KEY_CHARS));
    exchanges
        .computeIfAbsent(
            new Exchange(client.vhost(), client.vhostId(), exchange),
            any -> latest(KEYS_OF_EXCHANGE))
        .compute(
            new OfUser(key, client.user(), client.userId()),
            (any, known) -> new Key(key, client, known == null ? 1 : known.messages() + 1, timeMs));
  }

  /** Drops the keys of each exchange whose clients are all gone. */
  synchronized void forget(Predicate<Client> isGone) {
    exchanges.values().removeIf(keys -> keys.values().stream().map(Key::client).allMatch(isGone));
  }

  public synchronized List<Key> of(String vhost, long vhostId, String exchange) {
    return List.copyOf(
        exchanges.getOrDefault(new Exchange(vhost, vhostId, exchange), Map.of()).values());
  }
}
