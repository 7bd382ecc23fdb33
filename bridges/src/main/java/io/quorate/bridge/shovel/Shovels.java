package io.quorate.bridge.shovel;

import io.quorate.bridge.BridgeSpec;
import io.quorate.bridge.Planner;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.ParameterDefinition;
import io.quorate.raftqueue.api.RefusedException;
import io.quorate.raftqueue.api.UserDefinition;
import io.quorate.raftqueue.api.admin.Bridges;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One bridge for each parameter of the component {@code shovel}. */
public final class Shovels implements Planner {

  private static final Logger LOG = LoggerFactory.getLogger(Shovels.class);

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
    var before = read;
    read = new IdentityHashMap<>();
    for (ParameterDefinition parameter : broker.catalog().parameters()) {
      if (parameter.component().equals(Bridges.SHOVEL)) {
        read.put(parameter, before.computeIfAbsent(parameter, unknown -> read(broker, parameter)));
      }
    }
    return read.values().stream().flatMap(Optional::stream).toList();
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
}
