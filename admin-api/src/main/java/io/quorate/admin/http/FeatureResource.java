package io.quorate.admin.http;

import static io.quorate.admin.service.Right.ADMINISTRATOR;
import static io.quorate.admin.service.Right.MANAGEMENT;
import static java.util.concurrent.CompletableFuture.completedFuture;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** Features of RabbitMQ that its tools ask for: those that Quorate always has, or does not have. */
final class FeatureResource implements Routes.Resource {

  record FeatureFlagView(
      String name, String state, String desc, String docUrl, String stability, String providedBy) {}

  record NothingView() {}

  /** Names that clients made for RabbitMQ ask for, and whether Quorate has the feature. */
  private static final Map<String, Boolean> FEATURES =
      new TreeMap<>(
          Map.of(
              "quorum_queue", true,
              "implicit_default_bindings", true,
              "user_limits", true,
              "virtual_host_metadata", true,
              "stream_queue", false));

  private static final List<String> MISSING =
      List.of(
          "/deprecated-features",
          "/deprecated-features/used",
          "/extensions",
          "/federation-links",
          "/federation-links/:vhost",
          "/shovels",
          "/shovels/:vhost",
          "/stream/connections",
          "/stream/consumers",
          "/stream/publishers");

  @Override
  public void addTo(Routes routes) {
    routes
        .get("/feature-flags", MANAGEMENT, "features of RabbitMQ that clients ask for")
        .list(
            FeatureFlagView.class,
            call -> FEATURES.entrySet().stream().map(FeatureResource::describe).toList());
    routes
        .put("/feature-flags/:feature/enable", ADMINISTRATOR, "succeeds for a feature that exists")
        .done(FeatureResource::enable);
    routes
        .post("/rebalance/queues", ADMINISTRATOR, "does nothing: leaders are balanced all the time")
        .done(call -> completedFuture(true));
    for (String path : MISSING) {
      routes.get(path, MANAGEMENT, "always empty").list(NothingView.class, call -> List.of());
    }
  }

  private static FeatureFlagView describe(Map.Entry<String, Boolean> feature) {
    String state = feature.getValue() ? "enabled" : "disabled";
    return new FeatureFlagView(feature.getKey(), state, "", "", "stable", "quorate");
  }

  /** Those that exist are always enabled. */
  private static CompletableFuture<?> enable(Call call) {
    String name = call.path("feature");
    Boolean exists = name.equals("all") ? Boolean.TRUE : FEATURES.get(name);
    if (exists == null) {
      throw HttpError.notFound("unknown feature flag: expected one of " + FEATURES.keySet());
    } else if (!exists) {
      throw HttpError.badRequest("Quorate has no feature " + name);
    }
    return completedFuture(true);
  }
}
