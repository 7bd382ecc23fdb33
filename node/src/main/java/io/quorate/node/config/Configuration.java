package io.quorate.node.config;

import io.quorate.frontend.core.AmqpSettings;
import io.quorate.logins.TagSettings;
import io.quorate.logins.TokenSettings;
import io.quorate.node.config.rabbitmq.RabbitMqConfiguration;
import io.quorate.node.config.rabbitmq.Translation;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import io.quorate.raftqueue.settings.Setting;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.raftqueue.settings.Suggestions;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The valid values of all settings. Immutable. */
public final class Configuration {

  private record Value(String text, Object value, String source) {}

  private final Map<Setting<?>, Value> values;
  private final SettingValues settings;

  /** The configuration file and the AOT cache, which are no settings. */
  private final List<Path> otherFiles;

  private final List<String> warnings;
  private final Sources sources;

  private record Sources(
      @Nullable Path file, Map<String, String> environment, Map<String, String> flags) {
    static final Sources NONE = new Sources(null, Map.of(), Map.of());
  }

  private Configuration(
      Map<Setting<?>, Value> values,
      List<Path> otherFiles,
      List<String> warnings,
      Sources sources) {
    this.sources = sources;
    this.warnings = warnings;
    this.values = values;
    this.otherFiles = otherFiles;
    Map<Setting<?>, Object> parsed = new HashMap<>();
    values.forEach((setting, value) -> parsed.put(setting, value.value()));
    this.settings = SettingValues.of(parsed);
  }

  /**
   * Reads all sources. A later one overrides an earlier one: defaults, RabbitMQ's files, file,
   * RabbitMQ's variables, environment, flags.
   *
   * @param file the configuration file, or null for none
   * @param environment all environment variables
   * @param flags settings by name, from the command line
   * @throws ConfigurationException with all unknown settings and invalid values
   */
  public static Configuration load(
      @Nullable Path file, Map<String, String> environment, Map<String, String> flags)
      throws ConfigurationException {
    Builder builder = new Builder();
    if (file != null) {
      builder.addFile(file);
      ConfigurationFile.read(file, builder);
    }
    Environment.read(environment, builder);
    flags.forEach((name, text) -> builder.set(name, text, "command line"));
    builder.addRabbitMq(environment);
    return builder.build(new Sources(file, environment, flags));
  }

  /** The defaults, and one setting from another source. */
  public static Configuration of(Setting<?> setting, String text, String source)
      throws ConfigurationException {
    Builder builder = new Builder();
    builder.set(setting, text, source);
    return builder.build(Sources.NONE);
  }

  /** What the same sources say now. */
  public Configuration readAgain() throws ConfigurationException {
    return load(sources.file(), sources.environment(), sources.flags());
  }

  /** The value of a setting, or its default. */
  public <T> T get(Setting<T> setting) {
    return settings.get(setting);
  }

  /** The values of all settings. */
  public SettingValues settings() {
    return settings;
  }

  /** This configuration with some other numbers. */
  public Configuration with(Map<Setting<Integer>, Integer> numbers, String source) {
    Map<Setting<?>, Value> changed = new HashMap<>(values);
    numbers.forEach(
        (setting, number) -> changed.put(setting, new Value(number.toString(), number, source)));
    return new Configuration(Map.copyOf(changed), otherFiles, warnings, sources);
  }

  /** Whether a file, a variable or a flag sets it. */
  public boolean isSet(Setting<?> setting) {
    return values.containsKey(setting);
  }

  private String text(Setting<?> setting) {
    Value value = values.get(setting);
    return value == null ? setting.defaultText() : value.text;
  }

  /** The value of a setting as it was written, or its default. A password is hidden. */
  public String shownText(Setting<?> setting) {
    return setting.secret() && isSet(setting) ? "(hidden)" : text(setting);
  }

  /** Whether another configuration says the same of a setting. */
  public boolean hasSameText(Setting<?> setting, Configuration other) {
    return text(setting).equals(other.text(setting));
  }

  /** Where the value of a setting comes from, such as a line of a file; null for its default. */
  public @Nullable String origin(Setting<?> setting) {
    Value value = values.get(setting);
    return value == null ? null : value.source;
  }

  /** "name = value (source)" for each setting that is set. Passwords are hidden. */
  public List<String> describe() {
    List<String> lines = new ArrayList<>();
    for (Setting<?> setting : Settings.all()) {
      Value value = values.get(setting);
      if (value != null) {
        lines.add("%s = %s (%s)".formatted(setting.name(), shownText(setting), value.source));
      }
    }
    return lines;
  }

  /** Adds to a message the lines of the files that have set the settings that it names. */
  public String withLines(String message) {
    List<String> words = List.of(message.split("[^a-z0-9.-]+"));
    StringBuilder text = new StringBuilder(message);
    values.forEach(
        (setting, value) -> {
          if (words.contains(setting.name()) && value.source.matches(".* line [0-9]+")) {
            text.append("; ").append(setting.name()).append(" is set in ").append(value.source);
          }
        });
    return text.toString();
  }

  /** One line for each text that may not have the effect that its author expects. */
  public List<String> warnings() {
    return warnings;
  }

  static boolean isPath(Setting<?> setting) {
    return setting.type().description().contains("a path");
  }

  /** The files and directories that the operator has named for this node, except data.dir. */
  public List<Path> files() {
    List<Path> files = new ArrayList<>(otherFiles);
    files.addAll(get(TokenSettings.SIGNING_KEYS).values());
    values.forEach(
        (setting, value) -> {
          if (isPath(setting) && !setting.equals(NodeSettings.DATA_DIR) && !value.text.isEmpty()) {
            files.add(Path.of(value.text));
          }
        });
    return files;
  }

  /** Whether this node joins a running cluster. Otherwise it founds one. */
  public boolean joins() {
    return !get(ClusterSettings.JOIN).isEmpty();
  }

  /** The nodes that found the cluster, this one included; this one alone if it joins. */
  public List<NodeAddress> clusterNodes() {
    List<NodeAddress> nodes = get(NodeSettings.CLUSTER_NODES);
    return nodes.isEmpty() ? List.of(thisNode()) : nodes;
  }

  /** Where the other nodes reach this one. Number 0: it gets one when it joins. */
  public NodeAddress thisNode() {
    int id = joins() && !isSet(NodeSettings.NODE_ID) ? 0 : get(NodeSettings.NODE_ID);
    String address = get(NodeSettings.CLUSTER_ADDRESS);
    int colon = address.lastIndexOf(':');
    return get(NodeSettings.CLUSTER_NODES).stream()
        .filter(node -> node.id() == id)
        .findFirst()
        .orElseGet(
            () ->
                address.isEmpty()
                    ? new NodeAddress(id, raftHost(), get(NodeSettings.RAFT_PORT))
                    : new NodeAddress(
                        id,
                        address.substring(0, colon),
                        Integer.parseInt(address.substring(colon + 1))));
  }

  /** The address for AMQP clients. */
  public String amqpHost() {
    String host = get(AmqpSettings.HOST);
    return host.isEmpty() ? get(NodeSettings.BIND_HOST) : host;
  }

  /** The address for Raft and links. A node without others needs none beyond this machine. */
  public String raftHost() {
    boolean isAlone =
        get(NodeSettings.CLUSTER_NODES).isEmpty()
            && get(NodeSettings.CLUSTER_ADDRESS).isEmpty()
            && !joins();
    return isAlone ? "127.0.0.1" : get(NodeSettings.BIND_HOST);
  }

  /** Whether only this machine reaches the Raft port. */
  boolean isRaftLocal() {
    return isLoopback(raftHost());
  }

  /** Whether only this machine reaches the ports for clients and administrators. */
  public boolean isLocal() {
    return isLoopback(get(NodeSettings.BIND_HOST)) && isLoopback(amqpHost());
  }

  private static boolean isLoopback(String host) {
    return host.equals("localhost") || host.equals("::1") || host.matches("127(\\.\\d+)+");
  }

  /** Collects the values and the problems of all sources. */
  static final class Builder {

    private final Map<Setting<?>, Value> values = new LinkedHashMap<>();
    private final List<String> problems = new ArrayList<>();
    private final List<Path> otherFiles = new ArrayList<>();

    private final List<String> warnings = new ArrayList<>();

    void warn(String text) {
      warnings.add(text);
    }

    /** Adds what RabbitMQ's configuration says, if the other sources ask for that. */
    void addRabbitMq(Map<String, String> environment) {
      Value directory = values.get(NodeSettings.RABBITMQ_DIR);
      if (directory == null || directory.text.isEmpty()) {
        return;
      }
      Value data = values.get(NodeSettings.DATA_DIR);
      Path dataDirectory = Path.of(data == null ? NodeSettings.DATA_DIR.defaultText() : data.text);
      Translation translation =
          RabbitMqConfiguration.read(
              Path.of(directory.text),
              environment,
              name -> values.containsKey(Settings.named(name)),
              DirectoryMark.isMissing(dataDirectory));
      translation.values().forEach(this::addTranslated);
      warnings.addAll(translation.warnings());
      problems.addAll(translation.problems(this::isInEffect));
    }

    private boolean isInEffect(Translation.Value wanted) {
      Value value = values.get(Settings.named(wanted.setting()));
      return value != null && value.text.equals(wanted.text());
    }

    private void addTranslated(Translation.Value value) {
      Setting<?> setting = Objects.requireNonNull(Settings.named(value.setting()), value.setting());
      Value own = values.get(setting);
      if (own != null && !(isVariable(value.source()) && own.source.matches(".* line [0-9]+"))) {
        return;
      }
      try {
        setting.type().parse(value.text());
      } catch (IllegalArgumentException e) {
        // RabbitMQ's limits have wider ranges than Quorate's. A port has no harmless substitute.
        if (String.valueOf(e.getMessage()).startsWith("out of range")
            && !setting.name().endsWith("port")) {
          warn(
              "%s: %s stays %s, since %s is %s"
                  .formatted(
                      value.source(),
                      setting.name(),
                      setting.defaultText(),
                      value.text(),
                      e.getMessage()));
          return;
        }
      }
      set(setting, value.text(), value.source());
    }

    private static boolean isVariable(String source) {
      return source.startsWith("environment variable ");
    }

    void addFile(Path file) {
      otherFiles.add(file);
    }

    void problem(String text) {
      problems.add(text);
    }

    void set(String name, String text, String source) {
      Setting<?> setting = Settings.named(name);
      if (setting == null) {
        List<String> names = Settings.all().stream().map(Setting::name).toList();
        problem(
            "%s: unknown setting '%s'.%s"
                .formatted(source, name, Suggestions.suggest(name, names)));
      } else {
        set(setting, text, source);
      }
    }

    void set(Setting<?> setting, String text, String source) {
      String trimmed = text.strip();
      try {
        values.put(setting, new Value(trimmed, setting.type().parse(trimmed), source));
      } catch (IllegalArgumentException e) {
        String shown = setting.secret() ? "(hidden)" : trimmed;
        problem("%s: %s = %s: %s".formatted(source, setting.name(), shown, e.getMessage()));
      }
    }

    private String place(Setting<?> setting) {
      Value value = values.get(setting);
      return (value == null ? "" : value.source + ": ") + setting.name() + ": ";
    }

    private Configuration snapshot(Sources sources) {
      return new Configuration(
          Map.copyOf(values), List.copyOf(otherFiles), List.copyOf(warnings), sources);
    }

    private Configuration build(Sources sources) throws ConfigurationException {
      TagSettings.check(
          snapshot(sources).settings(),
          (setting, text) -> problem(place(setting) + text),
          (setting, text) -> warn(place(setting) + text));
      Configuration configuration = snapshot(sources);
      if (problems.isEmpty()) {
        problems.addAll(Consistency.problems(configuration));
      }
      if (!problems.isEmpty()) {
        throw new ConfigurationException(problems);
      }
      return configuration;
    }
  }
}
