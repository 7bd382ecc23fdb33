package io.quorate.raftqueue.api.catalog;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Takes the route of a message, and notes the exchanges on it. */
final class RouteProbe implements RoutedMessage {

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
