package io.quorate.bridge.shovel;

import io.quorate.bridge.BridgeSpec;
import io.quorate.bridge.Note;
import io.quorate.bridge.Planner;
import io.quorate.bridge.To;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.admin.Bridges;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One bridge for each parameter of the component {@code shovel}. */
public final class Shovels implements Planner {

  private static final Logger LOG = LoggerFactory.getLogger(Shovels.class);

  private static final List<String> SOURCE_KEYS =
      List.of("src-uri", "src-protocol", "src-queue", "src-exchange", "src-exchange-key");

  /** The notes of the shovels that began under another name or id of the cluster. */
  private List<ParameterDefinition> inherited = List.of();

  /** The catalog keeps the object of a parameter until it changes. */
  private IdentityHashMap<ParameterDefinition, Optional<BridgeSpec>> read = new IdentityHashMap<>();

  @Override
  public Set<String> components() {
    return Set.of(Bridges.SHOVEL);
  }

  @Override
  public void check(Broker broker, ParameterDefinition parameter, @Nullable UserDefinition user) {
    new ShovelReader(broker, parameter).check(user);
  }

  @Override
  public List<BridgeSpec> plan(Broker broker) {
    List<ParameterDefinition> notes =
        broker.catalog().parameters().stream()
            .filter(
                one ->
                    one.vhost().isEmpty()
                        && one.value() instanceof Map<?, ?> note
                        && Note.isInherited(broker, note))
            .toList();
    if (!notes.equals(inherited)) {
      inherited = notes;
      read.clear();
    }
    var before = read;
    read = new IdentityHashMap<>();
    for (ParameterDefinition parameter : broker.catalog().parameters()) {
      if (parameter.component().equals(Bridges.SHOVEL)) {
        read.put(parameter, before.computeIfAbsent(parameter, unknown -> read(broker, parameter)));
      }
    }
    return read.values().stream().flatMap(Optional::stream).toList();
  }

  /** As {@link Bridges#localEnds}. */
  public static List<Bridges.End> localEnds(Broker broker, ParameterDefinition parameter) {
    Map<String, String> details = read(broker, parameter).map(BridgeSpec::details).orElse(Map.of());
    List<Bridges.End> ends = new ArrayList<>();
    for (String side : List.of("src_", "dest_")) {
      String vhost = details.get(side + "vhost");
      String queue = details.get(side + "queue");
      String name = queue == null ? details.get(side + "exchange") : queue;
      if (vhost != null && name != null) {
        ends.add(new Bridges.End(vhost, queue != null, name));
      }
    }
    return ends;
  }

  /** A later release may have accepted what this one does not know. */
  private static Optional<BridgeSpec> read(Broker broker, ParameterDefinition parameter) {
    try {
      return Optional.of(new ShovelReader(broker, parameter).spec());
    } catch (RefusedException e) {
      LOG.warn("this node cannot run a shovel: {}", e.getMessage());
      return Optional.empty();
    }
  }

  static BridgeSpec.Key key(ParameterDefinition parameter) {
    return new BridgeSpec.Key(Bridges.SHOVEL, parameter.vhost(), parameter.name());
  }

  /**
   * Stores where a shovel is going to declare queues, so that any node can remove them at any time.
   */
  public static CompletableFuture<?> noteSource(Broker broker, BridgeSpec spec) {
    BridgeSpec.Key key = spec.key();
    boolean mayHaveTransit =
        spec.options().isNumbered()
            && spec.destination() instanceof To to
            && !(to.isLocal() && spec.source().isLocal());
    ParameterDefinition parameter = broker.catalog().parameter(key.vhost(), key.kind(), key.name());
    if (parameter == null || !(parameter.value() instanceof Map<?, ?> keys)) {
      return CompletableFuture.completedFuture(null);
    } else if (!mayHaveTransit
        && spec.source().binding() == null
        && Note.clusterName(broker, key).equals(broker.clusterName())) {
      return Note.SOURCE.delete(broker, key);
    }
    Map<String, Object> note = sourceKeys(keys);
    note.putAll(Note.clusterFields(broker, key));
    return Note.SOURCE.write(broker, key, note);
  }

  /** A shovel with the source that a deleted one had, if that may have queues of this cluster. */
  public static Optional<BridgeSpec> fromNote(Broker broker, BridgeSpec.Key key) {
    Map<?, ?> note = Note.SOURCE.read(broker, key);
    Map<String, Object> keys = sourceKeys(note);
    keys.put("dest-uri", "amqp://");
    return Note.isOwn(broker, note)
        ? read(
            broker,
            new ParameterDefinition(
                key.vhost(), key.kind(), key.name(), keys, "", false, ParameterDefinition.ANY))
        : Optional.empty();
  }

  private static Map<String, Object> sourceKeys(Map<?, ?> all) {
    Map<String, Object> keys = new HashMap<>();
    for (String name : SOURCE_KEYS) {
      Object value = all.get(name);
      if (value != null) {
        keys.put(name, value);
      }
    }
    return keys;
  }
}
