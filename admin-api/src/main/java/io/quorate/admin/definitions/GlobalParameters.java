package io.quorate.admin.definitions;

import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.DefinitionName;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * RabbitMQ's global parameters. The catalog keeps them for the tools that set them and read them
 * back, as parameters without a virtual host.
 */
public record GlobalParameters(Catalog catalog) {

  /** The name that the HTTP API shows for the cluster. */
  public static final String CLUSTER_NAME = "cluster_name";

  private static final String COMPONENT = "global";
  private static final int MAX_PARAMETERS = 100;
  private static final int MAX_CHARACTERS = 16 * 1024;

  /** The values, sorted by name. */
  public Map<String, Object> all() {
    Map<String, Object> all = new TreeMap<>();
    catalog.parameters().stream()
        .filter(one -> one.vhost().isEmpty() && one.component().equals(COMPONENT))
        .forEach(one -> all.put(one.name(), one.value()));
    return all;
  }

  public String clusterName(String configured) {
    ParameterDefinition stored = catalog.parameter("", COMPONENT, CLUSTER_NAME);
    return stored == null ? configured : stored.value().toString();
  }

  /**
   * Makes a parameter for the catalog.
   *
   * @param pending parameters that will be stored together with this one
   * @throws IllegalArgumentException if it cannot be stored, or if RabbitMQ would act on it
   */
  public ParameterDefinition check(String name, @Nullable Object value, int pending) {
    Set<String> stored = all().keySet();
    if (name.startsWith("mqtt_")) { // MQTT clients must not reach another virtual host
      throw new IllegalArgumentException(
          "Quorate does not choose the virtual host of an MQTT client by its port or certificate;"
              + " let the client log in as VHOST:USER");
    } else if (value == null || value.toString().length() > MAX_CHARACTERS) {
      throw new IllegalArgumentException(
          "expected a value of at most %d characters".formatted(MAX_CHARACTERS));
    } else if (name.equals(CLUSTER_NAME) && !(value instanceof String)) {
      throw new IllegalArgumentException("invalid name of the cluster: expected a text");
    } else if (!stored.contains(name) && stored.size() + pending >= MAX_PARAMETERS) {
      throw new IllegalArgumentException(
          "too many global parameters: expected at most " + MAX_PARAMETERS);
    }
    return new ParameterDefinition("", COMPONENT, name, value, "", false, ParameterDefinition.ANY);
  }

  public static DefinitionName nameOf(String name) {
    return DefinitionName.ofParameter("", COMPONENT, name);
  }

  public static CatalogChange deletion(String name) {
    return new CatalogChange.DeleteParameter("", COMPONENT, name, ParameterDefinition.ANY);
  }
}
