package io.quorate.raftqueue.catalog;

import io.quorate.log.v1.CatalogRecord;
import io.quorate.log.v1.DeletedDefinition;
import io.quorate.log.v1.StoredMove;
import io.quorate.log.v1.StoredNode;
import io.quorate.log.v1.TrashLabel;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Snapshots as length-delimited {@link CatalogRecord}s; equal states have equal bytes. */
final class SnapshotCodec {

  private SnapshotCodec() {}

  static void write(CatalogSnapshot snapshot, OutputStream out) throws IOException {
    Writer writer = new Writer(out);
    writer.write(
        CatalogRecord.newBuilder()
            .setHeader(
                CatalogRecord.Header.newBuilder()
                    .setAppliedIndex(snapshot.appliedIndex())
                    .setLastQueueId(snapshot.lastQueueId())
                    .setAccessVersion(snapshot.accessVersion())
                    .setLastDeletedNumber(snapshot.lastDeletedNumber())
                    .setMembership(DefinitionCodec.encode(snapshot.membership()))));
    for (VhostDefinition vhost :
        sorted(snapshot.vhosts(), Comparator.comparing(VhostDefinition::name))) {
      writer.write(CatalogRecord.newBuilder().setVhost(DefinitionCodec.encode(vhost)));
    }
    for (ExchangeDefinition exchange :
        sorted(
            snapshot.exchanges(),
            Comparator.comparing(ExchangeDefinition::vhost)
                .thenComparing(ExchangeDefinition::name))) {
      writer.write(
          CatalogRecord.newBuilder()
              .setExchange(
                  DefinitionCodec.encode(exchange).toBuilder()
                      .setDeduplicationId(snapshot.deduplicationId(exchange))));
    }
    for (QueueDefinition queue : snapshot.queues()) {
      writer.write(CatalogRecord.newBuilder().setQueue(DefinitionCodec.encode(queue)));
    }
    // By virtual host only: within one, every replica has its bindings in the same order.
    for (BindingDefinition binding :
        sorted(snapshot.bindings(), Comparator.comparing(BindingDefinition::vhost))) {
      writer.write(CatalogRecord.newBuilder().setBinding(DefinitionCodec.encode(binding)));
    }
    for (UserDefinition user :
        sorted(snapshot.users(), Comparator.comparing(UserDefinition::name))) {
      writer.write(CatalogRecord.newBuilder().setUser(DefinitionCodec.encode(user)));
    }
    for (Map.Entry<Integer, Long> node : snapshot.incarnations().entrySet()) {
      writer.write(
          CatalogRecord.newBuilder()
              .setNode(
                  StoredNode.newBuilder().setNode(node.getKey()).setIncarnation(node.getValue())));
    }
    for (PolicyDefinition policy : snapshot.policies()) {
      writer.write(CatalogRecord.newBuilder().setPolicy(DefinitionCodec.encode(policy)));
    }
    for (ParameterDefinition parameter : snapshot.parameters()) {
      writer.write(CatalogRecord.newBuilder().setParameter(Parameters.encode(parameter)));
    }
    for (StoredMove move : snapshot.moves()) {
      writer.write(CatalogRecord.newBuilder().setMove(move));
    }
    for (TrashLabel label : snapshot.tombstones()) {
      writer.write(CatalogRecord.newBuilder().setTombstone(label));
    }
    for (DeletedDefinition deleted : snapshot.deleted()) {
      writer.write(CatalogRecord.newBuilder().setDeleted(deleted));
    }
    writer.write(
        CatalogRecord.newBuilder()
            .setEnd(CatalogRecord.End.newBuilder().setRecords(writer.records)));
  }

  private static <T> List<T> sorted(List<T> items, Comparator<T> order) {
    return items.stream().sorted(order).toList();
  }

  private static final class Writer {

    private final OutputStream out;
    private long records;

    Writer(OutputStream out) {
      this.out = out;
    }

    void write(CatalogRecord.Builder record) throws IOException {
      record.build().writeDelimitedTo(out);
      records++;
    }
  }

  /**
   * Reads a snapshot.
   *
   * @throws IOException also if the snapshot is incomplete or damaged
   */
  static CatalogSnapshot read(InputStream in) throws IOException {
    CatalogRecord first = next(in);
    if (!first.hasHeader()) {
      throw new IOException("cannot read a catalog snapshot: its header is missing");
    }
    CatalogRecord.Header header = first.getHeader();
    CatalogSnapshot snapshot =
        new CatalogSnapshot(
            header.getAppliedIndex(),
            header.getLastQueueId(),
            header.getAccessVersion(),
            new ArrayList<>(),
            new ArrayList<>(),
            new ArrayList<>(),
            new ArrayList<>(),
            new ArrayList<>(),
            new TreeMap<>(),
            new ArrayList<>(),
            new ArrayList<>(),
            new ArrayList<>(),
            DefinitionCodec.decode(header.getMembership()),
            new HashMap<>(),
            new ArrayList<>(),
            header.getLastDeletedNumber(),
            new ArrayList<>());
    long records = 1;
    CatalogRecord record = next(in);
    for (; !record.hasEnd(); record = next(in)) {
      try {
        add(record, snapshot);
      } catch (IllegalArgumentException e) {
        throw new IOException("cannot read a catalog snapshot: " + e.getMessage(), e);
      }
      records++;
    }
    if (record.getEnd().getRecords() != records) {
      throw new IOException(
          "cannot read a catalog snapshot: expected "
              + record.getEnd().getRecords()
              + " records before its end, got "
              + records);
    }
    return snapshot;
  }

  private static CatalogRecord next(InputStream in) throws IOException {
    CatalogRecord record = CatalogRecord.parseDelimitedFrom(in);
    if (record == null) {
      throw new EOFException("cannot read a catalog snapshot: its end is missing");
    }
    return record;
  }

  private static void add(CatalogRecord record, CatalogSnapshot snapshot) {
    switch (record.getKindCase()) {
      case VHOST -> snapshot.vhosts().add(DefinitionCodec.decode(record.getVhost()));
      case EXCHANGE -> {
        ExchangeDefinition exchange = DefinitionCodec.decode(record.getExchange());
        snapshot.exchanges().add(exchange);
        long id = record.getExchange().getDeduplicationId();
        if (id > 0) {
          snapshot.deduplicationIds().put(List.of(exchange.vhost(), exchange.name()), id);
        }
      }
      case QUEUE -> snapshot.queues().add(DefinitionCodec.decode(record.getQueue()));
      case BINDING -> snapshot.bindings().add(DefinitionCodec.decode(record.getBinding()));
      case USER -> snapshot.users().add(DefinitionCodec.decode(record.getUser()));
      case NODE ->
          snapshot
              .incarnations()
              .put(record.getNode().getNode(), record.getNode().getIncarnation());
      case POLICY -> snapshot.policies().add(DefinitionCodec.decode(record.getPolicy()));
      case PARAMETER -> snapshot.parameters().add(Parameters.decode(record.getParameter()));
      case TOMBSTONE -> snapshot.tombstones().add(record.getTombstone());
      case DELETED -> snapshot.deleted().add(record.getDeleted());
      case MOVE -> snapshot.moves().add(record.getMove());
      case HEADER, END, KIND_NOT_SET ->
          throw new IllegalArgumentException("unexpected record " + record.getKindCase());
    }
  }
}
