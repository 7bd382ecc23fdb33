package io.quorate.node.config;

import io.quorate.raftqueue.settings.Setting;
import io.quorate.raftqueue.settings.Suggestions;
import java.io.File;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Settings from environment variables. */
final class Environment {

  static final String PREFIX = "QUORATE_";
  private static final String AOT_CACHE = "QUORATE_AOT_CACHE";

  /** Variables of the scripts; not settings. */
  private static final Set<String> SCRIPT_VARIABLES =
      Set.of("QUORATE_HOME", "QUORATE_HEAP", "QUORATE_JAVA_OPTS", "QUORATE_CONFIG", AOT_CACHE);

  /** A node can start although these name nothing that it can read. */
  private static final Set<Setting<?>> OPTIONAL_INPUTS =
      Set.of(NodeSettings.RABBITMQ_DIR, NodeSettings.DEFINITIONS_FILE);

  private Environment() {}

  /**
   * For a service quorate-admin, Kubernetes sets QUORATE_ADMIN_PORT=tcp://10.0.0.1:7671, and
   * variables such as QUORATE_ADMIN_SERVICE_HOST and QUORATE_ADMIN_PORT_7671_TCP_PORT.
   */
  private static boolean isServiceLink(String variable, String value) {
    return variable.matches(".*_(SERVICE_(HOST|PORT.*)|PORT_\\d+_(TCP|UDP|SCTP).*)")
        || (variable.endsWith("_PORT") && value.matches("(tcp|udp|sctp)://.*"));
  }

  /** Reads all settings. */
  static void read(Map<String, String> environment, Configuration.Builder builder) {
    Map<String, Setting<?>> byName =
        Settings.all().stream()
            .collect(Collectors.toMap(s -> s.environmentName().substring(PREFIX.length()), s -> s));
    if (environment.containsKey(AOT_CACHE)) {
      builder.addFile(Path.of(environment.get(AOT_CACHE)));
    }
    for (Map.Entry<String, String> entry : new TreeMap<>(environment).entrySet()) {
      String variable = entry.getKey();
      if (!variable.startsWith(PREFIX)
          || SCRIPT_VARIABLES.contains(variable)
          || isServiceLink(variable, entry.getValue())) {
        continue;
      }
      String name = variable.substring(PREFIX.length());
      Setting<?> setting = byName.get(name);
      if (setting != null) {
        builder.set(setting, entry.getValue(), "environment variable " + variable);
        String path = entry.getValue().strip();
        if (OPTIONAL_INPUTS.contains(setting) && !path.isEmpty() && !new File(path).canRead()) {
          builder.warn(
              "environment variable %s: %s does not exist, or the node may not read it"
                  .formatted(variable, path));
        }
      } else {
        reportUnknown(name, byName.keySet(), builder);
      }
    }
  }

  /**
   * Only a misspelled setting ends the start, because the scripts of users have this prefix too. A
   * name that merely resembles a setting gets a warning.
   */
  private static void reportUnknown(String name, Set<String> known, Configuration.Builder builder) {
    String source = "environment variable " + PREFIX + name;
    Optional<String> near = Suggestions.nearest(name, known);
    if (near.isPresent()) {
      builder.problem(source + ": unknown setting. Did you mean '" + PREFIX + near.get() + "'?");
    } else if (known.stream().anyMatch(one -> hasSameFirstOrLastWord(name, one))) {
      builder.warn(
          source
              + " has no effect: expected one of the settings of 'quorate-node --help-config'. The upgrade notes list the removed ones");
    }
  }

  /** A name of one word, like the command line's QUORATE_USER, resembles no setting. */
  private static boolean hasSameFirstOrLastWord(String name, String setting) {
    return name.contains("_")
        && (setting.startsWith(name.substring(0, name.indexOf('_') + 1))
            || setting.endsWith(name.substring(name.lastIndexOf('_'))));
  }
}
