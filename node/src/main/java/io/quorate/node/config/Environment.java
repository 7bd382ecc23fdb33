package io.quorate.node.config;

import io.quorate.raftqueue.settings.Setting;
import io.quorate.raftqueue.settings.Suggestions;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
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

  private Environment() {}

  /** Kubernetes sets QUORATE_ADMIN_PORT=tcp://10.0.0.1:7671 for a service quorate-admin. */
  private static boolean isServiceLink(String variable, String value) {
    return variable.contains("_PORT") && value.matches("(tcp|udp|sctp)://.*");
  }

  /**
   * Reads all settings. A variable that looks like a misspelled setting is a problem. Other unknown
   * variables are ignored: scripts use this prefix too, and Kubernetes sets such variables for each
   * service ({@code QUORATE_PORT_5672_TCP}).
   */
  static void read(Map<String, String> environment, Configuration.Builder builder) {
    Map<String, Setting<?>> byVariable =
        Settings.all().stream().collect(Collectors.toMap(Setting::environmentName, s -> s));
    if (environment.containsKey(AOT_CACHE)) {
      builder.addFile(Path.of(environment.get(AOT_CACHE)));
    }
    Set<String> formerVariables = new HashSet<>();
    for (Setting<?> former : Settings.former()) { // first, so that a current name overrides it
      String variable = former.environmentName();
      formerVariables.add(variable);
      if (environment.containsKey(variable)) {
        builder.set(former.name(), environment.get(variable), "environment variable " + variable);
      }
    }
    for (Map.Entry<String, String> entry : new TreeMap<>(environment).entrySet()) {
      String variable = entry.getKey();
      if (!variable.startsWith(PREFIX)
          || SCRIPT_VARIABLES.contains(variable)
          || formerVariables.contains(variable)
          || isServiceLink(variable, entry.getValue())) {
        continue;
      }
      Setting<?> setting = byVariable.get(variable);
      if (setting != null) {
        builder.set(setting, entry.getValue(), "environment variable " + variable);
      } else {
        List<String> suffixes =
            byVariable.keySet().stream().map(name -> name.substring(PREFIX.length())).toList();
        Suggestions.nearest(variable.substring(PREFIX.length()), suffixes)
            .ifPresent(
                near ->
                    builder.problem(
                        "environment variable %s: unknown setting. Did you mean '%s%s'?"
                            .formatted(variable, PREFIX, near)));
      }
    }
  }
}
