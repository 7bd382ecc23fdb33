package io.quorate.admin.service;

import java.util.List;
import java.util.Map;

/**
 * The memory, the disk and the clients of a node. Nodes of all releases send it to each other, so
 * no component may be renamed.
 *
 * @param memLimit from which on the node blocks publishers
 * @param diskFreeLimit below which the node blocks publishers
 * @param procUsed its threads
 * @param messages the totals of RabbitMQ's {@code message_stats}
 * @param churn new and ended connections, channels and queues, by the names of {@code churn_rates}
 * @param logins of AMQP clients that were accepted and refused
 */
public record NodeUsage(
    long uptime,
    String osPid,
    int processors,
    long memUsed,
    long memLimit,
    long diskFree,
    long diskFreeLimit,
    long fdUsed,
    long fdTotal,
    int procUsed,
    int connections,
    int channels,
    List<Port> listeners,
    Map<String, Long> messages,
    Map<String, Long> churn,
    Map<String, Long> logins) {

  public record Port(
      String node, String protocol, String ipAddress, int port, Map<String, String> socketOpts) {}
}
