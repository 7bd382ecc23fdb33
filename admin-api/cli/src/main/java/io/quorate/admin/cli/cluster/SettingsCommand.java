package io.quorate.admin.cli.cluster;

import io.quorate.admin.cli.client.AdminException;
import io.quorate.admin.cli.command.CommandGroup;
import io.quorate.admin.cli.command.Pair;
import io.quorate.admin.cli.text.Table;
import io.quorate.admin.cli.text.Words;
import io.quorate.admin.v1.ChangeSettingsResponse;
import io.quorate.admin.v1.ListSettingsRequest;
import io.quorate.admin.v1.ListSettingsResponse;
import io.quorate.admin.v1.ReloadSettingsRequest;
import io.quorate.admin.v1.SetSettingRequest;
import io.quorate.admin.v1.Setting;
import io.quorate.admin.v1.SettingServiceGrpc;
import io.quorate.raftqueue.system.PlainText;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code quorate settings …} */
@Command(name = "settings", description = "Show the settings of the nodes, and change some.")
public final class SettingsCommand extends CommandGroup {

  private static final String NODE = "Only this node (default: all).";

  /** The nodes that have the same value from the same origin. */
  private record Row(Setting setting, Setting.Value value, List<Integer> nodes) {}

  @Command(
      name = "list",
      description = {
        "Show the values in force, where they come from, and where nodes differ.",
        "",
        "Without an option or a name, it leaves out the settings that have their default on all"
            + " nodes. 'live' marks those that change without a restart."
      },
      footer = {"  quorate settings list", "  quorate settings list disk."})
  void list(
      @Parameters(paramLabel = "NAME", arity = "0..1", description = "A part of their names.")
          @Nullable String part,
      @Option(names = "--all", description = "Also the defaults.") boolean isAll,
      @Option(names = "--differing", description = "Only those in which nodes differ.")
          boolean isDiffering) {
    ListSettingsResponse all =
        root.call(
            SettingServiceGrpc.getListSettingsMethod(), ListSettingsRequest.getDefaultInstance());
    List<Setting> chosen =
        all.getSettingsList().stream()
            .filter(one -> part == null ? isAll || isSet(one) : one.getName().contains(part))
            .filter(one -> !isDiffering || one.getDiffers())
            .toList();
    Table<Row> table =
        new Table<>(chosen.stream().flatMap(one -> rows(one).stream()).toList())
            .left("SETTING", row -> row.setting().getName())
            .left("NODES", row -> Words.list(row.nodes()))
            .left("NOTE", row -> note(row.setting()))
            .left("VALUE", row -> row.value().getValue())
            .left("ORIGIN", row -> row.value().getOrigin());
    root.printList(all.toBuilder().clearSettings().addAllSettings(chosen).build(), table, false);
  }

  private static boolean isSet(Setting setting) {
    return setting.getValuesList().stream().anyMatch(one -> !one.getOrigin().equals("default"));
  }

  private static String note(Setting setting) {
    return setting.getDiffers() ? "differs" : setting.getLive() ? "live" : "";
  }

  private static List<Row> rows(Setting setting) {
    Map<Setting.Value, Row> rows = new LinkedHashMap<>();
    for (Setting.Value value : setting.getValuesList()) {
      rows.computeIfAbsent(
              value.toBuilder().clearNode().build(),
              same -> new Row(setting, same, new ArrayList<>()))
          .nodes()
          .add(value.getNode());
    }
    return List.copyOf(rows.values());
  }

  @Command(
      name = "set",
      description = {
        "Change log.level, disk.free-limit, memory.alarm-bytes or bridge.allow on running nodes.",
        "",
        "The value holds until a node restarts or reloads its settings. To keep it, write it into"
            + " the configuration too. bridge.allow needs --key."
      },
      footer = "  quorate settings set log.level=debug --node 2")
  void set(
      @Parameters(paramLabel = "NAME=VALUE", description = "As in the configuration file.")
          Pair setting,
      @Option(names = "--node", paramLabel = "NODE", description = NODE) @Nullable Integer node) {
    SetSettingRequest.Builder request =
        SetSettingRequest.newBuilder().setName(setting.name()).setValue(setting.value());
    if (node != null) {
      request.setNode(node);
    }
    print(root.call(SettingServiceGrpc.getSetSettingMethod(), request.build()));
  }

  @Command(
      name = "reload",
      description = {
        "Let the nodes read their configuration files again.",
        "",
        "They take over the settings that change without a restart, and name the others. A node"
            + " with an invalid file changes nothing."
      })
  void reload(
      @Option(names = "--node", paramLabel = "NODE", description = NODE) @Nullable Integer node) {
    ReloadSettingsRequest.Builder request = ReloadSettingsRequest.newBuilder();
    if (node != null) {
      request.setNode(node);
    }
    print(root.call(SettingServiceGrpc.getReloadSettingsMethod(), request.build()));
  }

  private void print(ChangeSettingsResponse reply) {
    root.print(
        reply,
        out ->
            reply
                .getNodesList()
                .forEach(
                    one ->
                        out.printf(
                            "node %d: %s%n", one.getNode(), PlainText.printable(one.getText()))));
    List<Integer> failed =
        reply.getNodesList().stream()
            .filter(one -> !one.getDone())
            .map(ChangeSettingsResponse.Outcome::getNode)
            .toList();
    if (!failed.isEmpty()) {
      throw AdminException.failed("these nodes have not made the change: " + Words.list(failed));
    }
  }
}
