package io.quorate.bridge.migration;

import io.quorate.bridge.net.BridgeUri;
import io.quorate.raftqueue.api.admin.Migrations;
import io.quorate.raftqueue.api.admin.Migrations.Force;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.MigrationParameter;
import io.quorate.raftqueue.api.catalog.MigrationParameter.Phase;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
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
    long revision,
    Terms terms) {

  /**
   * What the start has found and was told. A migration from level 2 has none of it.
   *
   * @param leavesStreams whether the operator has accepted that the messages of streams stay
   * @param amqp10Queues a regular expression; empty for no queue
   * @param isVersion4 whether RabbitMQ has that version or a later one
   * @param mqtt RabbitMQ's MQTT ports, if the bridges may connect to them
   */
  record Terms(
      boolean leavesStreams, String amqp10Queues, boolean isVersion4, List<BridgeUri> mqtt) {
    boolean choosesAmqp10(String queue) {
      return isVersion4
          && !amqp10Queues.isEmpty()
          && Pattern.compile(amqp10Queues).matcher(queue).find();
    }
  }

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
        texts(value.get(MigrationParameter.VHOSTS)),
        list(value.get("held")).stream().map(Migration::texts).toList(),
        Phase.valueOf(String.valueOf(value.get(MigrationParameter.PHASE))),
        Force.valueOf(String.valueOf(value.get("force"))),
        ((Number) Objects.requireNonNull(value.get("started"))).longValue(),
        stored.revision(),
        new Terms(
            !Boolean.FALSE.equals(value.get("leaves-streams")),
            Objects.toString(value.get("amqp10-queues"), ""),
            Boolean.TRUE.equals(value.get("version-4")),
            texts(value.get("mqtt")).stream().map(BridgeUri::parse).toList()));
  }

  static List<?> list(@Nullable Object value) {
    return value instanceof List<?> list ? list : List.of();
  }

  static List<String> texts(@Nullable Object value) {
    return list(value).stream().map(String::valueOf).toList();
  }

  /** Refused if the migration was changed since it was read. The password ends with it. */
  CatalogChange toChange() {
    Map<String, Object> value =
        new HashMap<>(
            Map.of(
                "apis",
                rabbit.apis().stream().map(Migration::text).toList(),
                "brokers",
                rabbit.brokers().stream().map(Migration::text).toList(),
                "user",
                rabbit.user(),
                "password",
                phase.isOver() ? "" : rabbit.password(),
                "impersonates",
                rabbit.mayImpersonate(),
                MigrationParameter.VHOSTS,
                vhosts,
                "held",
                held,
                MigrationParameter.PHASE,
                phase.name(),
                "force",
                force.name(),
                "started",
                startedAtMs));
    value.put("leaves-streams", terms.leavesStreams());
    value.put("amqp10-queues", terms.amqp10Queues());
    value.put("version-4", terms.isVersion4());
    value.put("mqtt", terms.mqtt().stream().map(Migration::text).toList());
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
    return new Migration(rabbit, vhosts, held, next, nextForce, startedAtMs, revision, terms);
  }

  /** Whether both are the same migration, with the same addresses. */
  boolean continues(Migration earlier) {
    return startedAtMs == earlier.startedAtMs && rabbit.equals(earlier.rabbit);
  }

  /** Stores another parameter of the migration. */
  static CatalogChange put(String name, Object value) {
    return new CatalogChange.PutParameter(
        new ParameterDefinition(
            "", Migrations.COMPONENT, name, value, "", false, ParameterDefinition.ANY));
  }
}
