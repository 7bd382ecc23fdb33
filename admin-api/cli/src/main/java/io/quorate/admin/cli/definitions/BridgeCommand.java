package io.quorate.admin.cli.definitions;

import com.google.gson.Gson;
import com.google.gson.JsonParseException;
import com.google.protobuf.Value;
import io.quorate.admin.Structs;
import io.quorate.admin.cli.client.AdminClient;
import io.quorate.admin.cli.client.AdminException;
import io.quorate.admin.cli.command.CommandGroup;
import io.quorate.admin.cli.command.Deletion;
import io.quorate.admin.cli.command.TypedValues;
import io.quorate.admin.cli.command.VhostFilter;
import io.quorate.admin.cli.command.VhostOption;
import io.quorate.admin.cli.text.Words;
import io.quorate.admin.v1.BridgeAction;
import io.quorate.admin.v1.BridgeServiceGrpc;
import io.quorate.admin.v1.ControlBridgeRequest;
import io.quorate.admin.v1.DeleteParameterRequest;
import io.quorate.admin.v1.ListBridgesRequest;
import io.quorate.admin.v1.ListBridgesResponse;
import io.quorate.admin.v1.ParameterName;
import io.quorate.admin.v1.SetParameterRequest;
import io.quorate.admin.v1.SetParameterResponse;
import io.quorate.raftqueue.system.TextFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code quorate bridge …} */
@Command(name = "bridge", description = "Shovels, webhooks and federation.")
public final class BridgeCommand extends CommandGroup {

  /** The parameter that a command is about. */
  static final class Target {
    @Parameters(index = "0", paramLabel = "NAME", description = "Name of the shovel or upstream.")
    private String name = "";

    @Option(
        names = "--kind",
        paramLabel = "KIND",
        defaultValue = "shovel",
        description =
            "shovel, federation-upstream or federation-upstream-set (default: ${DEFAULT-VALUE}).")
    private String kind = "";

    @Mixin private VhostOption vhost = new VhostOption();

    ParameterName key() {
      return ParameterName.newBuilder()
          .setVhost(vhost.name)
          .setComponent(kind)
          .setName(name)
          .build();
    }

    String title() {
      return kind + " " + name;
    }
  }

  @Command(
      name = "list",
      description = {
        "List shovels, federation links and upstreams.",
        "",
        "FORWARDED: messages since the bridge began on its node.",
        "UNROUTABLE: messages since then for which the exchange of a shovel had no queue."
      })
  void list(@Mixin VhostFilter vhost) {
    ListBridgesResponse reply =
        root.call(
            BridgeServiceGrpc.getListBridgesMethod(),
            ListBridgesRequest.newBuilder().setVhost(vhost.name).build());
    root.print(reply, out -> BridgeText.printList(reply, out));
  }

  @Command(name = "show", description = "Show the settings, without secrets, and the status.")
  void show(@Mixin Target target) {
    ListBridgesResponse reply = find(target);
    if (reply.getBridgesCount() + reply.getParametersCount() == 0) {
      throw AdminException.failed(
          "%s does not exist in virtual host '%s'".formatted(target.title(), target.vhost.name));
    }
    root.print(reply, out -> BridgeText.printDetails(reply, out));
  }

  @Command(
      name = "set",
      description = {
        "Create or replace a shovel or an upstream, with RabbitMQ's keys.",
        "",
        "Other users of the machine can see a command line: put passwords into a file."
      },
      footer = {
        "  quorate bridge set copy src-uri=amqp:// src-queue=orders dest-uri=amqp://"
            + " dest-queue=archive",
        "  quorate bridge set east --kind federation-upstream --file east.json"
      })
  void set(
      @Mixin Target target,
      @Parameters(
              index = "1..*",
              arity = "0..*",
              paramLabel = "KEY=VALUE",
              description = "An integer, true, false, a text, or a list or an object in JSON.")
          @Nullable List<String> settings,
      @Option(
              names = "--file",
              paramLabel = "FILE",
              description = "The whole value as JSON; -: from the standard input.")
          @Nullable Path file,
      @Option(names = "--plan", description = Words.PLAN) boolean plan) {
    Value value;
    if (settings != null && file == null) {
      value = parse(settings);
    } else if (settings == null && file != null) {
      value = json(read(file), file.toString());
    } else {
      throw invalid("expected settings, or --file");
    }
    SetParameterRequest.Builder request =
        SetParameterRequest.newBuilder().setParameter(target.key()).setValue(value);
    SetParameterResponse reply;
    try (AdminClient client = root.connect()) {
      // A call that is repeated at another node finds what its first attempt has created.
      var method = BridgeServiceGrpc.getSetParameterMethod();
      SetParameterResponse before = client.call(method, request.setPlan(true).build());
      reply =
          plan
              ? before
              : client.call(method, request.setPlan(false).build()).toBuilder()
                  .setCreated(before.getCreated())
                  .build();
    }
    String outcome = reply.getCreated() ? " is created" : " is replaced";
    reply.getWarningsList().forEach(root::printNote);
    root.printLine(reply, target.title() + outcome + Words.onlyPlanned(plan));
    if (!plan && value.getStructValue().containsFields("src-exchange")) {
      warnUnlessBound(target);
    }
  }

  /** The shovel is stored and keeps trying, so the command does not fail. */
  private void warnUnlessBound(Target target) {
    for (var bridge : find(target).getBridgesList()) {
      if (!bridge.hasNode()
          || (!bridge.getReason().isEmpty() && !bridge.getState().equals("blocked"))) {
        root.printNote(
            "the shovel may miss the messages of its exchange until 'quorate bridge list' shows it as running: "
                + (bridge.hasNode() ? bridge.getReason() : "no node runs it"));
      }
    }
  }

  private ListBridgesResponse find(Target target) {
    return root.call(
        BridgeServiceGrpc.getListBridgesMethod(),
        ListBridgesRequest.newBuilder()
            .setVhost(target.vhost.name)
            .setComponent(target.kind)
            .setName(target.name)
            .build());
  }

  /** Its errors quote no value, which can have a password. */
  private Value parse(List<String> settings) {
    Map<String, Value> values = new LinkedHashMap<>();
    for (String setting : settings) {
      String[] parts = setting.split("=", 2);
      if (parts.length < 2 || !parts[0].matches("[\\w-]+")) {
        throw invalid("invalid setting %d: expected KEY=VALUE".formatted(values.size() + 1));
      }
      String text = parts[1];
      values.put(
          parts[0],
          TypedValues.isJsonOfBridge(parts[0], text)
              ? json(text, parts[0])
              : TypedValues.ofBridge(parts[0], text));
    }
    Value.Builder all = Value.newBuilder();
    all.getStructValueBuilder().putAllFields(values);
    return all.build();
  }

  private Value json(String text, String origin) {
    try {
      return Structs.value(new Gson().fromJson(text, Object.class));
    } catch (JsonParseException e) {
      throw invalid("invalid value of " + origin + ": expected JSON");
    }
  }

  private static String read(Path file) {
    try {
      return file.toString().equals("-")
          ? TextFile.decode(System.in.readAllBytes(), StandardCharsets.UTF_8)
          : TextFile.read(file);
    } catch (IOException e) {
      throw AdminException.failed("cannot read the settings: " + e.getMessage());
    }
  }

  @Command(
      name = "delete",
      description = "Delete a shovel or an upstream. One that does not exist is no error.")
  void delete(@Mixin Target target, @Mixin Deletion options) {
    DeleteParameterRequest.Builder request =
        DeleteParameterRequest.newBuilder().setParameter(target.key());
    root.delete(
        options,
        BridgeServiceGrpc.getDeleteParameterMethod(),
        plan -> request.setPlan(plan).build(),
        plan -> plan.getMissing() ? null : "delete " + target.title(),
        reply -> target.title() + (reply.getMissing() ? " does not exist" : " is deleted"));
  }

  @Command(
      name = "pause",
      description = "Stop a shovel, or the links to an upstream. The source keeps the messages.")
  void pause(@Mixin Target target) {
    control(target, BridgeAction.BRIDGE_ACTION_PAUSE, " is paused");
  }

  @Command(name = "resume", description = "End a pause.")
  void resume(@Mixin Target target) {
    control(target, BridgeAction.BRIDGE_ACTION_RESUME, " is resumed");
  }

  @Command(name = "restart", description = "Connect a shovel, or the links to an upstream, again.")
  void restart(@Mixin Target target) {
    control(target, BridgeAction.BRIDGE_ACTION_RESTART, " is restarted");
  }

  private void control(Target target, BridgeAction action, String outcome) {
    ControlBridgeRequest request =
        ControlBridgeRequest.newBuilder().setParameter(target.key()).setAction(action).build();
    root.printLine(
        root.call(BridgeServiceGrpc.getControlBridgeMethod(), request), target.title() + outcome);
  }
}
