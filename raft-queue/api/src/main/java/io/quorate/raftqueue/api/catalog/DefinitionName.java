package io.quorate.raftqueue.api.catalog;

/**
 * What identifies a definition, whether it exists or not.
 *
 * @param vhost empty for a user and for a global parameter
 * @param qualifier the component of a parameter, or the exchange of topic permissions; else empty
 */
public record DefinitionName(Kind kind, String vhost, String name, String qualifier) {

  /** The log has the names of these constants. */
  public enum Kind {
    USER,
    VHOST,
    VHOST_LIMITS,
    QUEUE,
    EXCHANGE,
    POLICY,
    OPERATOR_POLICY,
    PARAMETER,
    PERMISSIONS,
    TOPIC_PERMISSIONS
  }

  public static DefinitionName ofUser(String name) {
    return new DefinitionName(Kind.USER, "", name, "");
  }

  public static DefinitionName ofVhost(String name) {
    return new DefinitionName(Kind.VHOST, name, "", "");
  }

  public static DefinitionName ofLimits(String vhost) {
    return new DefinitionName(Kind.VHOST_LIMITS, vhost, "", "");
  }

  public static DefinitionName ofQueue(String vhost, String name) {
    return new DefinitionName(Kind.QUEUE, vhost, name, "");
  }

  public static DefinitionName ofExchange(String vhost, String name) {
    return new DefinitionName(Kind.EXCHANGE, vhost, name, "");
  }

  public static DefinitionName ofPolicy(String vhost, String name, boolean isOperator) {
    return new DefinitionName(isOperator ? Kind.OPERATOR_POLICY : Kind.POLICY, vhost, name, "");
  }

  public static DefinitionName ofParameter(String vhost, String component, String name) {
    return new DefinitionName(Kind.PARAMETER, vhost, name, component);
  }

  public static DefinitionName ofPermissions(String vhost, String user) {
    return new DefinitionName(Kind.PERMISSIONS, vhost, user, "");
  }

  public static DefinitionName ofTopicPermissions(String vhost, String user, String exchange) {
    return new DefinitionName(Kind.TOPIC_PERMISSIONS, vhost, user, exchange);
  }

  /** Such as {@code queue 'orders' in vhost '/'}. */
  public String describe() {
    String place = vhost.isEmpty() ? "" : " in vhost '" + vhost + "'";
    return switch (kind) {
      case USER -> "user '" + name + "'";
      case VHOST -> "vhost '" + vhost + "'";
      case VHOST_LIMITS -> "a limit" + place;
      case QUEUE -> "queue '" + name + "'" + place;
      case EXCHANGE -> "exchange '" + name + "'" + place;
      case POLICY -> "policy '" + name + "'" + place;
      case OPERATOR_POLICY -> "operator policy '" + name + "'" + place;
      case PARAMETER -> (vhost.isEmpty() ? "parameter" : qualifier) + " '" + name + "'" + place;
      case PERMISSIONS -> "a permission of user '" + name + "'" + place;
      case TOPIC_PERMISSIONS ->
          "a topic permission of user '" + name + "' for exchange '" + qualifier + "'" + place;
    };
  }
}
