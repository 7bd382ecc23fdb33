package io.quorate.bridge.migration;

import io.quorate.bridge.net.BridgeUri;
import io.quorate.raftqueue.api.Catalog;
import io.quorate.raftqueue.api.CatalogChange;
import io.quorate.raftqueue.api.ParameterDefinition;
import io.quorate.raftqueue.api.admin.Migrations;
import io.quorate.raftqueue.api.admin.Migrations.Force;
import io.quorate.raftqueue.api.admin.Migrations.Phase;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The migration as the catalog stores it, in a parameter without a virtual host.
 *
 * @param held the imported shovels and upstreams, which stay paused until the finish: each as
 *     virtual host, component and name
 * @param revision of the parameter that this one replaces
 */
record Migration(
    Rabbit rabbit,
    List<String> vhosts,
    List<List<String>> held,
    Phase phase,
    Force force,
    long startedAtMs,
    long revision) {

  static @Nullable Migration in(Catalog catalog) {
    ParameterDefinition stored = catalog.parameter("", Migrations.COMPONENT, Migrations.COMPONENT);
    if (stored == null || !(stored.value() instanceof Map<?, ?> value)) {
      return null;
    }
    return new Migration(
        new Rabbit(
            texts(value.get("apis")).stream().map(BridgeUri::parse).toList(),
            texts(value.get("brokers")).stream().map(BridgeUri::parse).toList(),
            String.valueOf(value.get("user")),
            String.valueOf(value.get("password")),
            Boolean.TRUE.equals(value.get("impersonates"))),
        texts(value.get("vhosts")),
        list(value.get("held")).stream().map(Migration::texts).toList(),
        Phase.valueOf(String.valueOf(value.get("phase"))),
        Force.valueOf(String.valueOf(value.get("force"))),
        ((Number) Objects.requireNonNull(value.get("started"))).longValue(),
        stored.revision());
  }

  private static List<?> list(@Nullable Object value) {
    return value instanceof List<?> list ? list : List.of();
  }

  private static List<String> texts(@Nullable Object value) {
    return list(value).stream().map(String::valueOf).toList();
  }

  /** Refused if the migration was changed since it was read. The password ends with it. */
  CatalogChange toChange() {
    Map<String, Object> value =
        Map.of(
            "apis", rabbit.apis().stream().map(Migration::text).toList(),
            "brokers", rabbit.brokers().stream().map(Migration::text).toList(),
            "user", rabbit.user(),
            "password", phase.isOver() ? "" : rabbit.password(),
            "impersonates", rabbit.mayImpersonate(),
            "vhosts", vhosts,
            "held", held,
            "phase", phase.name(),
            "force", force.name(),
            "started", startedAtMs);
    return new CatalogChange.PutParameter(
        new ParameterDefinition(
            "", Migrations.COMPONENT, Migrations.COMPONENT, value, "", false, revision));
  }

  private static String text(BridgeUri uri) {
    return uri
        + (uri.isHttp() ? uri.path() : "")
        + (uri.query().isEmpty() ? "" : "?" + uri.query());
  }

  Migration with(Phase next, Force nextForce) {
    return new Migration(rabbit, vhosts, held, next, nextForce, startedAtMs, revision);
  }
}
