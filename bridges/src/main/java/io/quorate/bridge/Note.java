package io.quorate.bridge;

import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.admin.Bridges;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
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

  // What the queues of the shovel are named after.
  private static final String CLUSTER_ID = "cluster-id";
  private static final String CLUSTER_NAME = "cluster-name";

  // The cluster that ran the shovel last. A restore changes its id, and a renaming its name.
  private static final String LAST_ID = "last-cluster-id";
  private static final String LAST_NAME = "last-cluster-name";

  private final String component;

  Note(String component) {
    this.component = component;
  }

  private static String name(BridgeSpec.Key key) {
    return UUID.nameUUIDFromBytes(
            String.join("\n", key.kind(), key.vhost(), key.name()).getBytes(StandardCharsets.UTF_8))
        .toString();
  }

  /** The name that this cluster had when the bridge named its queues. */
  public static String clusterName(Broker broker, BridgeSpec.Key key) {
    Map<?, ?> note = SOURCE.read(broker, key);
    return note.get(CLUSTER_NAME) instanceof String name && isOwn(broker, note)
        ? name
        : broker.clusterName();
  }

  /** As {@link #clusterName}, for the id. */
  public static String clusterId(Broker broker, BridgeSpec.Key key) {
    Map<?, ?> note = SOURCE.read(broker, key);
    return note.get(CLUSTER_ID) instanceof String id && isOwn(broker, note)
        ? id
        : presentId(broker);
  }

  /**
   * A cluster that is restored under its name takes over its queues, where messages wait for it.
   * Under another name it is a copy, and must not share them with the cluster of its backup.
   */
  public static boolean isOwn(Broker broker, Map<?, ?> note) {
    return presentId(broker).equals(note.get(LAST_ID))
        || broker.clusterName().equals(note.get(LAST_NAME));
  }

  /** Whether a note is from before a renaming or a restore, so that names may depend on it. */
  public static boolean isInherited(Broker broker, Map<?, ?> note) {
    return note.get(CLUSTER_NAME) instanceof String name
        && !(name.equals(broker.clusterName()) && presentId(broker).equals(note.get(CLUSTER_ID)));
  }

  /** The fields of a {@link #SOURCE} that describe this cluster. */
  public static Map<String, Object> clusterFields(Broker broker, BridgeSpec.Key key) {
    return Map.of(
        CLUSTER_NAME, clusterName(broker, key),
        CLUSTER_ID, clusterId(broker, key),
        LAST_NAME, broker.clusterName(),
        LAST_ID, presentId(broker));
  }

  private static String presentId(Broker broker) {
    return broker.catalog().membership().clusterId();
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
