package io.quorate.admin.definitions;

import io.quorate.raftqueue.api.admin.Bridges;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads the shovels and upstreams of a file. One that cannot run here is left out with a warning,
 * and refuses nothing else, so that a node still starts with that file.
 */
record ParametersReader(Catalog catalog, Bridges bridges, ImportReport report) {

  static final String PAUSED = "paused";

  /** Key of the user whose rights a bridge has, so that an export and an import give it no more. */
  static final String USER = "quorate_user";

  /** Empty if it is left out. */
  Optional<ParameterDefinition> read(JsonItem item, String vhost) {
    String component = item.text("component");
    String name = item.text("name");
    String problem;
    if (!Definitions.componentsOf(bridges).contains(component)) {
      problem = "Quorate has no such parameters";
    } else {
      try {
        Object value = item.table().get("value");
        return Optional.of(
            complete(
                bridges.check(null, vhost, component, name, value == null ? Map.of() : value),
                item));
      } catch (RefusedException e) {
        problem = e.getMessage();
      }
    }
    report.addOmitted(
        "%s '%s' in vhost '%s' is left out: %s".formatted(component, name, vhost, problem));
    return Optional.empty();
  }

  private ParameterDefinition complete(ParameterDefinition checked, JsonItem item) {
    ParameterDefinition stored = stored(catalog, checked);
    boolean isSame = stored != null && stored.value().equals(checked.value());
    return new ParameterDefinition(
        checked.vhost(),
        checked.component(),
        checked.name(),
        checked.value(),
        item.text(USER, stored != null && isSame ? stored.user() : checked.user()),
        item.flag(PAUSED, checked.isPaused()),
        checked.revision());
  }

  /** The parameter of the same name; null without one. */
  static @Nullable ParameterDefinition stored(Catalog catalog, ParameterDefinition other) {
    return catalog.parameter(other.vhost(), other.component(), other.name());
  }
}
