package io.quorate.bridge.federation;

import io.quorate.raftqueue.api.BindingDefinition;
import io.quorate.raftqueue.api.Catalog;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/**
 * The bindings of the federated exchanges. After a change of the catalog, all links of a virtual
 * host share one reading. Thread-safe.
 */
final class LocalBindings {

  private final AtomicLong changes = new AtomicLong();
  private final Map<String, Map<String, List<BindingDefinition>>> byVhost = new HashMap<>();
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
      byVhost.clear();
    }
    return byVhost
        .computeIfAbsent(
            vhost,
            name ->
                catalog.bindings(name).stream()
                    .collect(Collectors.groupingBy(BindingDefinition::source)))
        .getOrDefault(exchange, List.of());
  }
}
