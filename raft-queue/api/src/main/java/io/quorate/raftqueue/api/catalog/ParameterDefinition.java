package io.quorate.raftqueue.api.catalog;

/**
 * A runtime parameter, as RabbitMQ has them for shovels and federation. The catalog stores it
 * without reading its value. From level 2 on.
 *
 * @param vhost empty for one of the whole cluster, which users do not see
 * @param component its kind, such as {@code shovel}
 * @param value a {@code Map} or a {@code List} of JSON's values, with the classes that {@link
 *     CatalogChange} names. It can have passwords
 * @param user whose rights its bridges have in this cluster; empty for all rights
 * @param revision rises with each change. In a change: the one that it replaces, {@link #NEW} or
 *     {@link #ANY}
 */
public record ParameterDefinition(
    String vhost,
    String component,
    String name,
    Object value,
    String user,
    boolean isPaused,
    long revision) {

  /** The revision of a parameter that does not exist. */
  public static final long NEW = 0;

  /** Matches every revision. */
  public static final long ANY = -1;

  public ParameterDefinition withValue(Object other) {
    return new ParameterDefinition(vhost, component, name, other, user, isPaused, revision);
  }

  public ParameterDefinition withPaused(boolean other) {
    return new ParameterDefinition(vhost, component, name, value, user, other, revision);
  }

  public ParameterDefinition withRevision(long other) {
    return new ParameterDefinition(vhost, component, name, value, user, isPaused, other);
  }

  /** Without the value, which must not reach a log. */
  @Override
  public String toString() {
    return "%s '%s' in vhost '%s'".formatted(component, name, vhost);
  }
}
