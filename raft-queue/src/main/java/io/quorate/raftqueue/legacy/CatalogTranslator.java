package io.quorate.raftqueue.legacy;

import com.google.protobuf.ByteString;
import io.quorate.legacy.v1.OldCatalogRecord;
import io.quorate.legacy.v1.OldChange;
import io.quorate.legacy.v1.OldProposal;
import io.quorate.legacy.v1.OldUser;
import io.quorate.log.v1.AppliedRequests;
import io.quorate.log.v1.CatalogEntry;
import io.quorate.log.v1.CatalogOperation;
import io.quorate.log.v1.CatalogProposal;
import io.quorate.log.v1.CatalogRecord;
import io.quorate.log.v1.StoredBinding;
import io.quorate.log.v1.StoredQueue;
import io.quorate.log.v1.StoredUser;
import io.quorate.log.v1.Table;
import io.quorate.log.v1.TableField;
import io.quorate.log.v1.TableValue;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.rights.PasswordHash;
import io.quorate.raftqueue.catalog.CatalogCodec;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Translates the catalog. Level 1 accepts and refuses the same changes as the old build, so each
 * queue gets its old id again when the log is applied. The old build had no membership: the first
 * leader adds it, as in a new cluster.
 */
final class CatalogTranslator implements Translator {

  private static final Logger LOG = LoggerFactory.getLogger(CatalogTranslator.class);

  private static final int OLD_VERSION = 1;
  private static final String ONLY_VHOST = "/";
  private static final String MESSAGE_GROUPS = "x-message-groups";

  @Override
  public void translateSnapshot(InputStream in, OutputStream out) throws IOException {
    AppliedRequests requests = AppliedRequests.parseDelimitedFrom(in);
    if (requests == null) {
      throw new IOException("the snapshot is empty");
    }
    List<CatalogRecord.Builder> records = new ArrayList<>();
    OldCatalogRecord old;
    do {
      old = OldCatalogRecord.parseDelimitedFrom(in);
      if (old == null) {
        throw new IOException("the snapshot has no end");
      }
      records.add(translate(old));
    } while (!old.hasEnd());
    if (records.stream().anyMatch(CatalogRecord.Builder::hasUser)) {
      records.get(0).getHeaderBuilder().setAccessVersion(UserDefinition.MIGRATED_REVISION);
    }
    requests.writeDelimitedTo(out);
    for (CatalogRecord.Builder record : records) {
      record.build().writeDelimitedTo(out);
    }
  }

  private static CatalogRecord.Builder translate(OldCatalogRecord old) throws IOException {
    CatalogRecord.Builder record = CatalogRecord.newBuilder();
    return switch (old.getKindCase()) {
      case HEADER -> {
        requireVersion(old.getHeader().getVersion());
        yield record.setHeader(
            CatalogRecord.Header.newBuilder()
                .setMembership(CatalogCodec.encode(Membership.NONE))
                .setAppliedIndex(old.getHeader().getAppliedIndex())
                .setLastQueueId(old.getHeader().getLastQueueId()));
      }
      case VHOST -> record.setVhost(old.getVhost());
      case EXCHANGE -> record.setExchange(old.getExchange());
      case QUEUE -> record.setQueue(withValidArguments(old.getQueue()));
      case BINDING -> record.setBinding(old.getBinding());
      case USER -> record.setUser(user(old.getUser(), UserDefinition.MIGRATED_REVISION));
      case NODE -> record.setNode(old.getNode());
      case END -> record.setEnd(old.getEnd());
      case KIND_NOT_SET -> throw new IOException("the snapshot has a record of an unknown kind");
    };
  }

  @Override
  public ByteString translateEntry(ByteString content) throws IOException {
    OldProposal first = OldProposal.parseFrom(content);
    CatalogEntry.Builder entry = CatalogEntry.newBuilder().setLevel(1);
    entry.addProposals(translate(first));
    for (OldProposal more : first.getMoreList()) {
      entry.addProposals(translate(more));
    }
    if (entry.getProposalsList().stream().anyMatch(one -> one.getOperation().hasPutUser())) {
      entry.setLevel(Release.LEVEL_2); // for UserDefinition.MIGRATED
    }
    return entry.build().toByteString();
  }

  private static CatalogProposal.Builder translate(OldProposal old) throws IOException {
    requireVersion(old.getEntry().getVersion());
    if (old.getEntry().getChangesCount() != 1) {
      throw new IOException(
          "expected one change in a proposal, got " + old.getEntry().getChangesCount());
    }
    return CatalogProposal.newBuilder()
        .setNode(old.getNode())
        .setIncarnation(old.getIncarnation())
        .setRequest(old.getRequest())
        .setAnsweredBelow(old.getAnsweredBelow())
        .setOperation(translate(old.getEntry().getChanges(0)));
  }

  private static CatalogOperation.Builder translate(OldChange old) throws IOException {
    CatalogOperation.Builder operation = CatalogOperation.newBuilder();
    return switch (old.getKindCase()) {
      case DECLARE_EXCHANGE -> operation.setDeclareExchange(old.getDeclareExchange());
      case DELETE_EXCHANGE -> operation.setDeleteExchange(old.getDeleteExchange());
      case DECLARE_QUEUE -> operation.setDeclareQueue(queue(old.getDeclareQueue()));
      case DELETE_QUEUE -> operation.setDeleteQueue(old.getDeleteQueue());
      case BIND_QUEUE -> operation.setBind(binding(old.getBindQueue(), true));
      case UNBIND_QUEUE -> operation.setUnbind(binding(old.getUnbindQueue(), true));
      case BIND_EXCHANGE -> operation.setBind(binding(old.getBindExchange(), false));
      case UNBIND_EXCHANGE -> operation.setUnbind(binding(old.getUnbindExchange(), false));
      case PUT_USER -> operation.setPutUser(user(old.getPutUser(), UserDefinition.MIGRATED));
      case NODE_STARTED -> operation.setNodeStarted(old.getNodeStarted());
      case CONNECTION_CLOSED -> operation.setConnectionClosed(old.getConnectionClosed().getOwner());
      case KIND_NOT_SET -> throw new IOException("the log has a change of an unknown kind");
    };
  }

  private static StoredQueue queue(OldChange.DeclareQueue old) {
    StoredQueue.Builder queue =
        StoredQueue.newBuilder()
            .setShard(old.getShard())
            .setVhost(old.getVhost())
            .setName(old.getName())
            .setDurable(old.getDurable())
            .setExclusive(old.getExclusive())
            .setAutoDelete(old.getAutoDelete())
            .setArguments(old.getArguments());
    if (old.hasOwner()) {
      queue.setOwner(old.getOwner());
    }
    return withValidArguments(queue.build());
  }

  /**
   * The old build stored any value of an argument that it did not know. Level 1 knows three more
   * arguments. If it refused a declaration for one of them, the queue would be lost and all later
   * queues would get other ids.
   */
  private static StoredQueue withValidArguments(StoredQueue queue) {
    List<TableField> arguments = queue.getArguments().getFieldsList();
    boolean hasGroups =
        arguments.stream()
            .anyMatch(one -> one.getName().equals(MESSAGE_GROUPS) && one.getValue().getBoolValue());
    Table.Builder valid = Table.newBuilder();
    for (TableField argument : arguments) {
      TableValue value = argument.getValue();
      boolean isValid =
          switch (argument.getName()) {
            case MESSAGE_GROUPS -> value.hasBoolValue();
            case "x-last-value" -> value.hasBoolValue() && !(value.getBoolValue() && hasGroups);
            case "x-transform" -> value.hasStringValue();
            default -> true;
          };
      if (isValid) {
        valid.addFields(argument);
      } else {
        LOG.warn(
            "queue '{}' loses its argument {}, which had no effect and is invalid now",
            queue.getName(),
            argument.getName());
      }
    }
    return queue.toBuilder().setArguments(valid).build();
  }

  private static StoredBinding.Builder binding(OldChange.Binding old, boolean isToQueue) {
    StoredBinding.Builder binding =
        StoredBinding.newBuilder()
            .setVhost(old.getVhost())
            .setSource(old.getSource())
            .setRoutingKey(old.getRoutingKey())
            .setArguments(old.getArguments());
    return isToQueue
        ? binding.setQueue(old.getDestination())
        : binding.setExchange(old.getDestination());
  }

  /** The only user of the old build was default.user, who gets the same rights as in a new one. */
  private static StoredUser.Builder user(OldUser old, long revision) {
    return StoredUser.newBuilder()
        .setName(old.getName())
        .setPassword(
            StoredUser.Password.newBuilder()
                .setAlgorithm(PasswordHash.Algorithm.PBKDF2.name())
                .setSalt(old.getPassword().getSalt())
                .setIterations(old.getPassword().getIterations())
                .setHash(old.getPassword().getHash()))
        .addTags(UserDefinition.ADMINISTRATOR)
        .putPermissions(
            ONLY_VHOST,
            StoredUser.Permissions.newBuilder()
                .setConfigure(".*")
                .setWrite(".*")
                .setRead(".*")
                .build())
        .setRevision(revision);
  }

  private static void requireVersion(int version) throws IOException {
    if (version != OLD_VERSION) {
      throw new IOException(
          "unknown format: expected version %d, got %d".formatted(OLD_VERSION, version));
    }
  }
}
