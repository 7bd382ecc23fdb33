package io.quorate.bridge.migration;

import com.fasterxml.jackson.databind.JsonNode;
import io.quorate.bridge.net.BridgeUri;
import io.quorate.raftqueue.api.admin.Bridges;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What the definition of one of RabbitMQ's shovels means for a migration. Most copies stay paused,
 * and the original gets this cluster's messages like any consumer.
 */
record ImportedShovel(JsonNode keys) {

  /** The queues whose shovels {@link #runsInBoth}. */
  static Set<QueueName> sources(Catalog catalog, Migration migration) {
    Set<QueueName> all = new HashSet<>();
    for (List<String> name : migration.held()) {
      ParameterDefinition held = catalog.parameter(name.get(0), name.get(1), name.get(2));
      if (held != null && held.component().equals(Bridges.SHOVEL)) {
        ImportedShovel shovel = new ImportedShovel(Management.JSON.valueToTree(held.value()));
        if (shovel.runsInBoth(false)) {
          shovel.source().ifPresent(all::add);
        }
      }
    }
    return all;
  }

  private Optional<BridgeUri> uri(String key) {
    JsonNode uris = keys.path(key);
    return parse(uris.isArray() ? uris.path(0) : uris);
  }

  static Optional<BridgeUri> parse(JsonNode uri) {
    try {
      return Optional.of(BridgeUri.parse(uri.asText()));
    } catch (IllegalArgumentException reportedByTheImport) {
      return Optional.empty();
    }
  }

  /** It may be a queue of a third broker. */
  Optional<QueueName> source() {
    return uri("src-uri")
        .filter(uri -> keys.has("src-queue"))
        .map(uri -> new QueueName(uri.vhost(), keys.path("src-queue").asText()));
  }

  /** Its messages wait in a queue that ends with the shovel. */
  boolean readsExchange() {
    return keys.has("src-exchange") && !keys.has("src-queue");
  }

  boolean keepsExchange() {
    return Stream.of("dest-queue", "dest-exchange", "dest-address").noneMatch(keys::has);
  }

  /** Whether each broker shovels its own messages, because pushed ones would not serve. */
  boolean runsInBoth(boolean readsStream) {
    return (keepsExchange() || readsStream)
        && keys.has("src-queue")
        && uri("src-uri").filter(BridgeUri::isLocal).isPresent()
        && !endsByItself();
  }

  boolean endsByItself() {
    return Stream.of("src-delete-after", "delete-after")
        .anyMatch(key -> !keys.path(key).asText("never").equals("never"));
  }
}
