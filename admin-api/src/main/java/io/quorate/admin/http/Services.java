package io.quorate.admin.http;

import io.quorate.admin.definitions.CatalogChanges;
import io.quorate.admin.definitions.Definitions;
import io.quorate.admin.service.Clients;
import io.quorate.admin.service.GroupViews;
import io.quorate.admin.service.LocalNode;
import io.quorate.admin.service.Maintenance;
import io.quorate.admin.service.NodeReports;
import io.quorate.admin.service.QueueStatsCollector;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.ClusterStatus;
import io.quorate.raftqueue.api.ServerTls;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * What the endpoints work with.
 *
 * @param tls null without encryption
 */
record Services(
    Broker broker,
    ClusterStatus status,
    GroupViews groups,
    QueueStatsCollector stats,
    Definitions definitions,
    CatalogChanges changes,
    NodeReports reports,
    Clients clients,
    Maintenance maintenance,
    History history,
    LocalNode node,
    @Nullable ServerTls tls,
    Executor executor) {

  /** The name of a node, in RabbitMQ's form. */
  String name(int node) {
    return status.nodes().stream()
        .filter(one -> one.id() == node)
        .map(ClusterStatus.Node::name)
        .findFirst()
        .orElse("quorate-" + node);
  }
}
