package io.quorate.raftqueue.api.catalog;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Takes the route of a message, and notes the exchanges on it. */
public final class RouteProbe implements RoutedMessage {

  private final RoutedMessage message;
  private final List<ExchangeDefinition> passed = new ArrayList<>();

  private RouteProbe(RoutedMessage message) {
    this.message = message;
  }

  /** The exchanges that a message passes after the first. */
  static List<ExchangeDefinition> after(
      Catalog catalog, ExchangeDefinition first, List<String> keys, RoutedMessage message) {
    RouteProbe probe = new RouteProbe(message);
    catalog.route(first.vhost(), first.name(), keys, probe);
    return probe.passed;
  }

  /** For a report, which may rest on a catalog that is behind. */
  public static boolean reachesQueue(
      Catalog catalog, String vhost, String exchange, List<String> keys, RoutedMessage message) {
    List<QueueRef> queues = catalog.route(vhost, exchange, keys, message);
    return queues != null && !queues.isEmpty();
  }

  @Override
  public Map<String, Object> headers() {
    return message.headers();
  }

  @Override
  public @Nullable String publishedKey() {
    return message.publishedKey();
  }

  @Override
  public @Nullable Object property(String name) {
    return message.property(name);
  }

  @Override
  public void onForwarded(ExchangeDefinition to) {
    passed.add(to);
  }

  @Override
  public void onSteps(long steps) {
    message.onSteps(steps);
  }
}
