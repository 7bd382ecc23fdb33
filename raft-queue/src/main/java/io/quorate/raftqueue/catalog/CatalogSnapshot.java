package io.quorate.raftqueue.catalog;

import io.quorate.log.v1.DeletedDefinition;
import io.quorate.log.v1.StoredMove;
import io.quorate.log.v1.TrashLabel;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.catalog.routing.ExchangeNode;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The catalog after one log entry. Taking a snapshot copies references to immutable objects: about
 * a millisecond for 100,000 queues. Any thread can write it while the catalog changes.
 *
 * @param appliedIndex index of the last entry in the snapshot; -1 if there is none
 * @param exchanges without the predeclared exchanges; in no order
 * @param queues in order of id
 * @param incarnations by node
 * @param deduplicationIds those above 0, by the virtual host and the name of the exchange
 */
public record CatalogSnapshot(
    long appliedIndex,
    long lastQueueId,
    long accessVersion,
    List<VhostDefinition> vhosts,
    List<ExchangeDefinition> exchanges,
    List<QueueDefinition> queues,
    List<BindingDefinition> bindings,
    List<UserDefinition> users,
    Map<Integer, Long> incarnations,
    List<PolicyDefinition> policies,
    List<ParameterDefinition> parameters,
    List<StoredMove> moves,
    Membership membership,
    Map<List<String>, Long> deduplicationIds,
    List<TrashLabel> tombstones,
    long lastDeletedNumber,
    List<DeletedDefinition> deleted) {

  long deduplicationId(ExchangeDefinition exchange) {
    return deduplicationIds.getOrDefault(List.of(exchange.vhost(), exchange.name()), 0L);
  }

  static CatalogSnapshot of(CatalogState state) {
    List<ExchangeDefinition> exchanges = new ArrayList<>();
    Map<List<String>, Long> ids = new HashMap<>();
    List<QueueDefinition> queues = new ArrayList<>(state.queues().all().size());
    List<BindingDefinition> bindings = new ArrayList<>();
    state.queues().all().forEach(queue -> queues.add(queue.definition()));
    for (Vhost vhost : state.vhosts().values()) {
      for (ExchangeNode exchange : vhost.routes().exchanges()) {
        if (!Vhost.isPredeclared(exchange.name())) {
          exchanges.add(exchange.definition());
        }
        if (exchange.deduplicationId() > 0) {
          ids.put(List.of(vhost.name(), exchange.name()), exchange.deduplicationId());
        }
      }
      bindings.addAll(vhost.bindingDefinitions());
    }
    return new CatalogSnapshot(
        state.appliedIndex(),
        state.lastQueueId(),
        state.accessVersion(),
        state.vhosts().values().stream().map(Vhost::definition).toList(),
        exchanges,
        queues,
        bindings,
        List.copyOf(state.users().values()),
        new TreeMap<>(state.incarnations()),
        state.policies().definitions(),
        state.parameters().list(),
        state.moves().capture(),
        state.membership(),
        ids,
        List.copyOf(state.tombstones().all()),
        state.trash().lastNumber(),
        List.copyOf(state.trash().all()));
  }

  /** Writes the snapshot. The caller buffers, forces and closes the stream. */
  public void writeTo(OutputStream out) throws IOException {
    SnapshotCodec.write(this, out);
  }

  /**
   * Reads a snapshot that {@link #writeTo} wrote.
   *
   * @throws IOException also if the snapshot is incomplete or damaged
   * @throws io.quorate.raftqueue.api.cluster.ReleaseException if it is of a level that this release
   *     does not support
   */
  public static CatalogSnapshot readFrom(InputStream in) throws IOException {
    return SnapshotCodec.read(in);
  }
}
