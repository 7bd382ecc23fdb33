package io.quorate.admin.http;

import io.quorate.admin.service.Operation;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.settings.ClusterConfiguration;
import io.quorate.admin.v1.ChangeSettingsResponse;
import io.quorate.admin.v1.ListSettingsResponse;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The settings of the nodes. */
record SettingResource(Services services) implements Routes.Resource {

  @Override
  public void addTo(Routes routes) {
    routes
        .get("/quorate/v1/settings", Operation.LIST_SETTINGS, "the settings in force on each node")
        .publishedAs("Settings")
        .oneLater(ListSettingsResponse.class, call -> nodes(call).list());
    routes
        .put(
            "/quorate/v1/settings/:name",
            Operation.SET_SETTING,
            "changes a live setting on one node or on all, until their restart")
        .query("node integer")
        .body("value string")
        .publishedAs("SettingChanges")
        .oneLater(ChangeSettingsResponse.class, this::set);
    routes
        .post(
            "/quorate/v1/settings/reload",
            Operation.RELOAD_SETTINGS,
            "lets one node or all read their configuration again")
        .query("node integer")
        .publishedAs("SettingChanges")
        .oneLater(
            ChangeSettingsResponse.class, call -> nodes(call).reload(call.user(), node(call)));
  }

  private ClusterConfiguration nodes(Call call) {
    return new ClusterConfiguration(services, call.gathering());
  }

  private CompletableFuture<ChangeSettingsResponse> set(Call call) {
    return nodes(call).set(call.user(), call.path("name"), call.body().text("value"), node(call));
  }

  private static @Nullable Integer node(Call call) {
    return call.query().containsKey("node")
        ? (int) Math.min(call.wholeNumber("node", 0), Integer.MAX_VALUE)
        : null;
  }
}
