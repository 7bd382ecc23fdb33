package io.quorate.raftqueue.api.catalog;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What the catalog itself reads of the parameter in which a migration is stored. */
public final class MigrationParameter {

  /** Its component and its name. It has no virtual host. */
  public static final String NAME = "migration";

  public static final String PHASE = "phase";
  public static final String VHOSTS = "vhosts";

  private static final Set<String> LAST_PHASES = Set.of("FINISHED", "ABORTED");

  private MigrationParameter() {}

  /** Whether there is a migration that has not ended, and that has a virtual host. */
  public static boolean isUnderWay(@Nullable ParameterDefinition stored, String vhost) {
    return stored != null
        && stored.value() instanceof Map<?, ?> value
        && value.get(VHOSTS) instanceof List<?> vhosts
        && vhosts.contains(vhost)
        && !LAST_PHASES.contains(String.valueOf(value.get(PHASE)));
  }
}
