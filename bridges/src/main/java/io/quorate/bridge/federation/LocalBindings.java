package io.quorate.bridge.federation;

import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.Catalog;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The bindings of the federated exchanges. After a change of the catalog, all links of an exchange
 * share one reading. Thread-safe.
 */
final class LocalBindings {

  private final AtomicLong changes = new AtomicLong();
  private final Map<List<String>, List<BindingDefinition>> byExchange = new HashMap<>();
  private boolean isListening;
  private long readAt;

  /** Rises with each change of the catalog, from the first call of {@link #of} on. */
  long version() {
    return changes.get();
  }

  synchronized List<BindingDefinition> of(Catalog catalog, String vhost, String exchange) {
    if (!isListening) {
      isListening = true;
      catalog.onChanged(changes::incrementAndGet);
    }
    if (readAt != changes.get()) {
      readAt = changes.get();
      byExchange.clear();
    }
    return byExchange.computeIfAbsent(
        List.of(vhost, exchange), key -> catalog.bindingsFrom(vhost, exchange));
  }
}
