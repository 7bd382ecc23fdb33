package io.quorate.bridge;

import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.CatalogChange;
import io.quorate.raftqueue.api.ParameterDefinition;
import io.quorate.raftqueue.api.admin.Bridges;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a shovel remembers beyond the end of its node, as a parameter of the cluster that users do
 * not see.
 */
public enum Note {
  /** The keys of a source at which the shovel has queues of its own. */
  SOURCE("shovel-source"),
  /** See {@link StreamPlace}. */
  OFFSET("shovel-offset");

  public static final String CLUSTER_ID = "cluster-id";
  public static final String CLUSTER_NAME = "cluster-name";

  private final String component;

  Note(String component) {
    this.component = component;
  }

  private static String name(BridgeSpec.Key key) {
    return UUID.nameUUIDFromBytes(
            String.join("\n", key.kind(), key.vhost(), key.name()).getBytes(StandardCharsets.UTF_8))
        .toString();
  }

  /**
   * The name that this cluster had when the bridge named its queues. A restored cluster has another
   * id, and must not share queues with the cluster of its backup.
   */
  public static String clusterName(Broker broker, BridgeSpec.Key key) {
    Map<?, ?> note = SOURCE.read(broker, key);
    return note.get(CLUSTER_NAME) instanceof String name && isOwn(broker, note)
        ? name
        : broker.clusterName();
  }

  public static boolean isOwn(Broker broker, Map<?, ?> note) {
    return broker.catalog().membership().clusterId().equals(note.get(CLUSTER_ID));
  }

  /** The bridge of a parameter; null if the parameter is no note. */
  public static BridgeSpec.@Nullable Key keyOf(ParameterDefinition parameter) {
    return parameter.vhost().isEmpty()
            && Stream.of(values()).anyMatch(one -> one.component.equals(parameter.component()))
            && parameter.value() instanceof Map<?, ?> note
        ? new BridgeSpec.Key(
            Bridges.SHOVEL, String.valueOf(note.get("vhost")), String.valueOf(note.get("name")))
        : null;
  }

  /** Empty without a note. */
  public Map<?, ?> read(Broker broker, BridgeSpec.Key key) {
    ParameterDefinition stored = broker.catalog().parameter("", component, name(key));
    return stored != null && stored.value() instanceof Map<?, ?> note ? note : Map.of();
  }

  public CompletableFuture<?> write(Broker broker, BridgeSpec.Key key, Map<String, Object> fields) {
    Map<String, Object> note = new TreeMap<>(fields);
    note.put("vhost", key.vhost());
    note.put("name", key.name());
    return note.equals(read(broker, key))
        ? CompletableFuture.completedFuture(null)
        : broker.changeCatalog(
            new CatalogChange.PutParameter(
                new ParameterDefinition(
                    "", component, name(key), note, "", false, ParameterDefinition.ANY)));
  }

  public CompletableFuture<?> delete(Broker broker, BridgeSpec.Key key) {
    ParameterDefinition stored = broker.catalog().parameter("", component, name(key));
    return stored == null
        ? CompletableFuture.completedFuture(null)
        : broker.changeCatalog(
            new CatalogChange.DeleteParameter("", component, stored.name(), stored.revision()));
  }
}
