package io.quorate.raftqueue.api.catalog;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What the catalog itself reads of the parameter in which a migration is stored. */
public final class MigrationParameter {

  /** Its component and its name. It has no virtual host. */
  public static final String NAME = "migration";

  public static final String PHASE = "phase";
  public static final String VHOSTS = "vhosts";

  /** The parameter has the name of one of these. */
  public enum Phase {
    RUNNING,
    FINISHING,
    ABORTING,
    FINISHED,
    ABORTED;

    public boolean isOver() {
      return this == FINISHED || this == ABORTED;
    }

    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  private MigrationParameter() {}

  /** Whether there is a migration that has not ended, and that has a virtual host. */
  public static boolean isUnderWay(@Nullable ParameterDefinition stored, String vhost) {
    return stored != null
        && stored.value() instanceof Map<?, ?> value
        && value.get(VHOSTS) instanceof List<?> vhosts
        && vhosts.contains(vhost)
        && Stream.of(Phase.values())
            .noneMatch(one -> one.isOver() && one.name().equals(value.get(PHASE)));
  }
}
