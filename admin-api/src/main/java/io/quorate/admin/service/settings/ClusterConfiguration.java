package io.quorate.admin.service.settings;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.gson.reflect.TypeToken;
import io.quorate.admin.service.Gathering;
import io.quorate.admin.service.NodeReports;
import io.quorate.admin.service.Secrets;
import io.quorate.admin.service.Services;
import io.quorate.admin.v1.ChangeSettingsResponse;
import io.quorate.admin.v1.ListSettingsResponse;
import io.quorate.admin.v1.Setting;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Shows and changes the settings of all nodes. Each node decides for itself, so this needs no
 * leader.
 *
 * @param gathering for the replies of the nodes
 */
public record ClusterConfiguration(Services services, Gathering gathering) {

  private record Outcome(boolean isDone, String text) {}

  private static final NodeReports.Kind<List<LocalSettings.Value>> LIST =
      new NodeReports.Kind<>("settings", new TypeToken<List<LocalSettings.Value>>() {});
  private static final NodeReports.Kind<Outcome> SET =
      new NodeReports.Kind<>("set-setting", TypeToken.get(Outcome.class));
  private static final NodeReports.Kind<Outcome> RELOAD =
      new NodeReports.Kind<>("reload-settings", TypeToken.get(Outcome.class));

  private static final Outcome SILENT =
      new Outcome(false, "it has not answered, so it may or may not have made the change");

  /** Lets all nodes read and change the settings of this one. */
  public static void offer(Services services, LocalSettings own) {
    NodeReports reports = services.reports();
    reports.replyTo(LIST, none -> completedFuture(own.all()));
    reports.replyTo(
        SET,
        asked ->
            attempt(
                () ->
                    own.set(
                        asked.getOrDefault("name", ""),
                        asked.getOrDefault("value", ""),
                        Boolean.parseBoolean(asked.get("operator")))));
    reports.replyTo(
        RELOAD,
        asked ->
            attempt(
                () -> {
                  List<String> changes = own.reload(Boolean.parseBoolean(asked.get("operator")));
                  return changes.isEmpty() ? "nothing has changed" : String.join("; ", changes);
                }));
  }

  private static CompletableFuture<Outcome> attempt(Supplier<String> change) {
    try {
      return completedFuture(new Outcome(true, change.get()));
    } catch (RefusedException e) {
      return completedFuture(new Outcome(false, String.valueOf(e.getMessage())));
    }
  }

  /** The settings, in the order of the reference. */
  public CompletableFuture<ListSettingsResponse> list() {
    return services.reports().all(LIST, gathering).thenApply(this::join);
  }

  private ListSettingsResponse join(Map<Integer, List<LocalSettings.Value>> nodes) {
    Map<String, Map<Integer, LocalSettings.Value>> byName = new LinkedHashMap<>();
    nodes.forEach(
        (node, values) ->
            values.forEach(
                one ->
                    byName
                        .computeIfAbsent(one.name(), name -> new LinkedHashMap<>())
                        .put(node, one)));
    return ListSettingsResponse.newBuilder()
        .addAllSettings(byName.values().stream().map(ClusterConfiguration::compare).toList())
        .addAllSilentNodes(services.reports().nodesWithout(nodes))
        .build();
  }

  private static Setting compare(Map<Integer, LocalSettings.Value> byNode) {
    LocalSettings.Value first = byNode.values().iterator().next();
    Setting.Builder setting = Setting.newBuilder().setName(first.name()).setLive(first.isLive());
    byNode.forEach(
        (node, one) ->
            setting
                .addValuesBuilder()
                .setNode(node)
                .setValue(Secrets.hide(one.name(), one.value()))
                .setOrigin(one.origin()));
    long kinds =
        byNode.values().stream().map(ClusterConfiguration::comparedPart).distinct().count();
    return setting.setDiffers(kinds > 1).build();
  }

  /** Each node has its own files for TLS, but all nodes should have them or none. */
  private static String comparedPart(LocalSettings.Value one) {
    if (!one.isOwn()) {
      return one.value();
    }
    return one.name().startsWith("tls.") && !one.value().isEmpty() ? "a file" : "";
  }

  /**
   * Changes a live setting until the next start.
   *
   * @param node null for all
   */
  public CompletableFuture<ChangeSettingsResponse> set(
      UserDefinition user, String name, String value, @Nullable Integer node) {

    return change(SET, Map.of("name", name, "value", value, "operator", isOperator(user)), node);
  }

  /**
   * Lets nodes read their configuration again.
   *
   * @param node null for all
   */
  public CompletableFuture<ChangeSettingsResponse> reload(
      UserDefinition user, @Nullable Integer node) {
    return change(RELOAD, Map.of("operator", isOperator(user)), node);
  }

  /** Only the holder of the operator key has no name. */
  private static String isOperator(UserDefinition user) {
    return Boolean.toString(user.name().isEmpty());
  }

  private CompletableFuture<ChangeSettingsResponse> change(
      NodeReports.Kind<Outcome> kind, Map<String, String> details, @Nullable Integer only) {
    List<Integer> nodes =
        services.status().nodes().stream()
            .map(ClusterStatus.Node::id)
            .filter(node -> only == null || only.equals(node))
            .toList();
    if (nodes.isEmpty()) {
      throw new RefusedException(RefusedException.Reason.NOT_FOUND, "no node " + only);
    }
    // The response has the outcome of each node.
    return services
        .reports()
        .ofEach(nodes, kind, details, new Gathering(gathering.waitMs()))
        .thenApply(
            replies -> {
              ChangeSettingsResponse.Builder response = ChangeSettingsResponse.newBuilder();
              for (int node : nodes) {
                Outcome one = replies.getOrDefault(node, SILENT);
                response.addNodesBuilder().setNode(node).setDone(one.isDone()).setText(one.text());
              }
              return response.build();
            });
  }
}
