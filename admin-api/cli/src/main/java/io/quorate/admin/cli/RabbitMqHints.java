package io.quorate.admin.cli;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Commands here for those of {@code rabbitmqctl} and its sisters that their users know by heart.
 */
public final class RabbitMqHints {

  private static final Map<String, String> COMMANDS =
      Map.ofEntries(
          Map.entry("add_super_stream", "queue declare NAME --partitions 3"),
          Map.entry("add_user", "user add NAME"),
          Map.entry("add_vhost", "vhost add NAME"),
          Map.entry("authenticate_user", "vhost list --user NAME"),
          Map.entry("change_password", "user set NAME --ask-password"),
          Map.entry("check_running", "cluster status"),
          Map.entry("clear_operator_policy", "policy delete NAME --operator"),
          Map.entry("clear_parameter", "bridge delete NAME"),
          Map.entry("clear_password", "user set NAME --ask-password"),
          Map.entry("clear_permissions", "user revoke NAME VHOST"),
          Map.entry("clear_policy", "policy delete NAME"),
          Map.entry("clear_topic_permissions", "user revoke NAME VHOST --topics"),
          Map.entry("clear_user_limits", "user set NAME --limit max-connections=-1"),
          Map.entry("clear_vhost_limits", "vhost set NAME --limit max-queues=-1"),
          Map.entry("cluster_status", "cluster status"),
          Map.entry("delete_queue", "queue delete NAME"),
          Map.entry("delete_user", "user delete NAME"),
          Map.entry("delete_vhost", "vhost delete NAME"),
          Map.entry("drain", "node drain NODE"),
          Map.entry("export_definitions", "definitions export FILE"),
          Map.entry("federation_status", "bridge list"),
          Map.entry("forget_cluster_node", "node remove NODE"),
          Map.entry("import_definitions", "definitions import FILE"),
          Map.entry("close_connection", "connection close NAME"),
          Map.entry("close_all_user_connections", "connection close --of-user NAME"),
          Map.entry("list_bindings", "binding list"),
          Map.entry("list_channels", "channel list"),
          Map.entry("list_connections", "connection list"),
          Map.entry("list_consumers", "consumer list"),
          Map.entry("list_exchanges", "exchange list"),
          Map.entry("set_vhost_tags", "vhost set NAME --tag TAG"),
          Map.entry("update_vhost_metadata", "vhost set NAME --description TEXT"),
          Map.entry("list_operator_policies", "policy list"),
          Map.entry("list_permissions", "user list"),
          Map.entry("list_policies", "policy list"),
          Map.entry("list_queues", "queue list"),
          Map.entry("list_stream_consumer_groups", "stream offsets NAME"),
          Map.entry("list_stream_tracking", "stream offsets NAME"),
          Map.entry("list_topic_permissions", "user list"),
          Map.entry("list_user_limits", "user list"),
          Map.entry("list_user_permissions", "user list"),
          Map.entry("list_users", "user list"),
          Map.entry("list_vhost_limits", "vhost list"),
          Map.entry("list_vhosts", "vhost list"),
          Map.entry("ping", "cluster status"),
          Map.entry("purge_queue", "queue purge NAME"),
          Map.entry("quorum_status", "queue show NAME"),
          Map.entry("restart_shovel", "bridge restart NAME"),
          Map.entry("report", "report"),
          Map.entry("revive", "node resume NODE"),
          Map.entry("set_operator_policy", "policy set NAME PATTERN KEY=VALUE --operator"),
          Map.entry("set_parameter", "bridge set NAME KEY=VALUE"),
          Map.entry("set_permissions", "user grant NAME VHOST"),
          Map.entry("set_policy", "policy set NAME PATTERN KEY=VALUE"),
          Map.entry("set_topic_permissions", "user grant NAME VHOST --topic EXCHANGE"),
          Map.entry("set_user_limits", "user set NAME --limit max-connections=N"),
          Map.entry("set_user_tags", "user set NAME --tag TAG"),
          Map.entry("set_vhost_limits", "vhost set NAME --limit max-queues=N"),
          Map.entry("shovel_status", "bridge list"),
          Map.entry("stream_status", "queue show NAME"),
          Map.entry("status", "cluster status"));

  private RabbitMqHints() {}

  /** What to say of a command that does not exist here; null if RabbitMQ has none either. */
  public static @Nullable String of(String command) {
    String here = COMMANDS.get(command);
    return here == null
        ? null
        : "'" + command + "' is a command of RabbitMQ: expected 'quorate " + here + "'";
  }
}
