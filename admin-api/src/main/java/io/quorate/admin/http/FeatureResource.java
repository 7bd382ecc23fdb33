package io.quorate.admin.http;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.admin.service.Operation;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Features of RabbitMQ that its tools ask for: those that Quorate always has, or does not have. */
final class FeatureResource implements Routes.Resource {

  record FeatureFlagView(
      String name, String state, String desc, String docUrl, String stability, String providedBy) {}

  record NothingView() {}

  /** What clients ask for before they use a feature. */
  private static final List<String> ENABLED =
      List.of(
          "detailed_queues_endpoint",
          "drop_unroutable_metric",
          "empty_basic_get_metric",
          "feature_flags_v2",
          "implicit_default_bindings",
          "maintenance_mode_status",
          "message_containers",
          "mqtt_v5",
          "quorum_queue",
          "rabbitmq_4.0.0",
          "rabbitmq_4.1.0",
          "rabbitmq_4.2.0",
          "stream_filtering",
          "stream_queue",
          "stream_sac_coordinator_unblock_group",
          "stream_single_active_consumer",
          "user_limits",
          "virtual_host_metadata");

  /** The other flags of RabbitMQ 4.2, which scripts enable before an upgrade. */
  private static final List<String> WITHOUT_EFFECT =
      List.of(
          "classic_mirrored_queue_version",
          "classic_queue_type_delivery_support",
          "delete_ra_cluster_mqtt_node",
          "direct_exchange_routing_v2",
          "khepri_db",
          "listener_records_in_ets",
          "message_containers_deaths_v2",
          "quorum_queue_non_voters",
          "rabbit_exchange_type_local_random",
          "rabbit_mqtt_qos0_queue",
          "restart_streams",
          "stream_update_config_command",
          "tracking_records_in_ets");

  private static final List<String> MISSING =
      List.of("/deprecated-features", "/deprecated-features/used", "/extensions");

  @Override
  public void addTo(Routes routes) {
    routes
        .get("/feature-flags", Operation.GET_OVERVIEW, "features of RabbitMQ that clients ask for")
        .query("all boolean")
        .list(FeatureFlagView.class, FeatureResource::list);
    routes
        .put(
            "/feature-flags/:feature/enable",
            Operation.UPGRADE,
            "does nothing: no feature needs it")
        .done(FeatureResource::enable);
    routes
        .post(
            "/rebalance/queues",
            Operation.TRANSFER_LEADER,
            "does nothing: leaders are balanced all the time")
        .done(call -> completedFuture(true));
    for (String path : List.of("/reset", "/reset/:node")) {
      routes
          .delete(
              path, Operation.RESET_STATISTICS, "does nothing: there is no database of statistics")
          .done(call -> completedFuture(true));
    }
    for (String path : MISSING) {
      routes
          .get(path, Operation.GET_OVERVIEW, "always empty")
          .list(NothingView.class, call -> List.of());
    }
  }

  private static List<FeatureFlagView> list(Call call) {
    return Stream.concat(
            ENABLED.stream(), call.flag("all") ? WITHOUT_EFFECT.stream() : Stream.empty())
        .sorted()
        .map(FeatureResource::describe)
        .toList();
  }

  private static FeatureFlagView describe(String name) {
    return new FeatureFlagView(name, "enabled", "", "", "stable", "quorate");
  }

  private static CompletableFuture<?> enable(Call call) {
    String name = call.path("feature");
    if (!name.equals("all") && !ENABLED.contains(name) && !WITHOUT_EFFECT.contains(name)) {
      throw HttpError.badRequest("unknown feature flag: expected one of " + ENABLED);
    }
    return completedFuture(true);
  }
}
