package io.quorate.raftqueue.catalog;

import com.google.protobuf.MessageLite;
import io.quorate.log.v1.CatalogOperation;
import io.quorate.log.v1.CatalogProposal;
import io.quorate.raftqueue.api.BrokerObserver;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.Catalog.Effect;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.DefinitionName;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.catalog.RetryCounts;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.catalog.routing.TableValues;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Checks changes of the catalog at the node that requests them, before they are in the log. */
final class ChangeChecks {

  private final LocalCatalog catalog;
  private final long maxBytes;

  /** Tells what is wrong with a transformation; null if it is valid. */
  volatile Function<String, @Nullable String> transformationProblem = text -> null;

  /** Of virtual hosts without their own; null for classic. */
  volatile @Nullable String defaultQueueType;

  /** Null if this node publishes no events. */
  volatile @Nullable String eventsVhost;

  ChangeChecks(LocalCatalog catalog, long maxBytes) {
    this.catalog = catalog;
    this.maxBytes = maxBytes;
  }

  /** See {@link LocalCatalog#propose}. */
  CatalogProposal propose(CatalogChange change) {
    CatalogState state = catalog.read(current -> current); // the next two calls need no lock
    if (state.membership().isLevelTooLow() && !isOfNodes(change)) {
      throw RefusedException.levelTooLow();
    }
    CatalogChange complete = complete(state, change);
    CatalogProposal.Builder proposal =
        CatalogProposal.newBuilder().setOperation(encodeSupported(complete));
    // Not in apply: heaps differ, and replicas must apply an entry alike.
    long memory = catalog.read(CatalogState::memory);
    if (memory > maxBytes(complete) && catalog.read(s -> isAddition(s, complete))) {
      throw full(memory);
    }
    Verdict verdict = catalog.read(s -> Validity.judge(complete, s)).withNewName(newNameOf(change));
    proposal.setVerdict(verdict.encode());
    if (state.membership().level() < Release.LEVEL_5) {
      // Release 0.4.0 knows neither revisions nor a name in a verdict, and deletes a user in spite
      // of a refusal.
      proposal.getVerdictBuilder().clearUserRevisions().clearNewName();
      CommandResult.Refused taken =
          catalog.<CommandResult.@Nullable Refused>read(verdict::conflictIn);
      if (taken != null) {
        throw taken.toException();
      }
      CommandResult.Refused lockout = verdict.refusal();
      if (lockout != null && complete instanceof CatalogChange.DeleteUser) {
        throw lockout.toException();
      }
    }
    return requireFit(proposal.build());
  }

  /** The change as the log gets it, where no declaration lacks its type. */
  private CatalogChange complete(CatalogState state, CatalogChange change) {
    CatalogChange body = bodyOf(change);
    if (body instanceof CatalogChange.DeclareQueue c
        && state.membership().level() < Release.LEVEL_5) {
      // A backup can come from a cluster of a higher level, and release 0.4.0 would drop them.
      body = c.withoutPreviousArguments();
    }
    return body instanceof CatalogChange.ChangeQueue c
        ? c.normalize()
        : state.withQueueType(body, defaultQueueType);
  }

  private static CatalogChange bodyOf(CatalogChange change) {
    return change instanceof CatalogChange.Creation creation ? creation.change() : change;
  }

  private static @Nullable DefinitionName newNameOf(CatalogChange change) {
    return change instanceof CatalogChange.Creation creation ? creation.name() : null;
  }

  /** Every virtual host has the event exchange, since apply must not depend on a setting. */
  boolean isHidden(String vhost, String exchange) {
    return exchange.equals(BrokerObserver.EXCHANGE) && !vhost.equals(eventsVhost);
  }

  private void requireNoHiddenExchange(CatalogChange change) {
    if (change instanceof CatalogChange.Bind c) {
      BindingDefinition binding = c.binding();
      if (isHidden(binding.vhost(), binding.source())
          || (!binding.toQueue() && isHidden(binding.vhost(), binding.destination()))) {
        throw Refusals.noExchange(binding.vhost(), BrokerObserver.EXCHANGE).toException();
      }
    } else if (change instanceof CatalogChange.DeclareExchange c
        && isHidden(c.exchange().vhost(), c.exchange().name())) {
      throw Refusals.reservedExchange(BrokerObserver.EXCHANGE).toException();
    }
  }

  /**
   * An MQTT client can need queues for its will and its packet ids to read a session that exists.
   */
  private long maxBytes(CatalogChange change) {
    boolean hasReserve =
        change instanceof CatalogChange.DeclareQueue c
            && Set.of(QueueRole.WILL, QueueRole.PACKET_IDS)
                .contains(QueueRole.of(c.name(), c.arguments()));
    return hasReserve ? maxBytes + Math.min(maxBytes / 8, Long.MAX_VALUE - maxBytes) : maxBytes;
  }

  /** Whether a full catalog refuses the change. */
  private static boolean isAddition(CatalogState state, CatalogChange change) {
    if (change instanceof CatalogChange.DeclareQueue c) {
      Vhost vhost = state.vhosts().get(c.vhost());
      return vhost == null || vhost.routes().queue(c.name()) == null;
    } else if (change instanceof CatalogChange.ChangeQueue c) {
      return TableValues.memory(c.to()) > TableValues.memory(c.from());
    } else if (change instanceof CatalogChange.DeclareExchange c) {
      Vhost vhost = state.vhosts().get(c.exchange().vhost());
      return vhost == null || vhost.routes().exchange(c.exchange().name()) == null;
    } else if (change instanceof CatalogChange.Bind c) {
      Vhost vhost = state.vhosts().get(c.binding().vhost());
      return vhost == null || !vhost.has(c.binding());
    }
    return change instanceof CatalogChange.RestoreVhost;
  }

  /** See {@link LocalCatalog#check}. */
  List<Effect> check(List<? extends CatalogChange> changes) {
    CatalogState copy = new CatalogState(catalog.read(CatalogSnapshot::of));
    List<Effect> effects = new ArrayList<>(changes.size());
    PolicyTies ties = new PolicyTies(copy, changes.size());
    for (CatalogChange change : changes) {
      long before = copy.changes().count();
      long memory = copy.memory();
      CatalogChange complete = complete(copy, change);
      boolean isFull = memory > maxBytes(complete) && isAddition(copy, complete);
      RefusedException refusal = refusal(copy, complete, newNameOf(change));
      effects.add(
          new Effect(
              copy.changes().count() > before,
              isFull && refusal == null ? full(memory) : refusal,
              ties.of(bodyOf(change))));
    }
    return effects;
  }

  private CatalogOperation encodeSupported(CatalogChange change) {
    RequestCheck.require(change, transformationProblem);
    requireNoHiddenExchange(change);
    if (change instanceof CatalogChange.PutVhost c) {
      requireSupported(c.vhost());
    } else if (change instanceof CatalogChange.ChangeQueue c) {
      requireSupported(c);
    } else if (change instanceof CatalogChange.HoldQueue
        && catalog.membership().level() < Release.LEVEL_5) {
      throw QueueArguments.needsUpgrade("backup release").toException();
    }
    return requireFit(CatalogCodec.encode(change));
  }

  private void requireSupported(VhostDefinition vhost) {
    if (catalog.membership().level() >= Release.LEVEL_5) {
      return;
    } else if (vhost.retryCounts() != RetryCounts.ALL) {
      throw QueueArguments.needsUpgrade("retry-counts=" + vhost.retryCounts().label())
          .toException();
    } else if (vhost.limits().containsKey(VhostDefinition.MAX_MESSAGE_BYTES)) {
      throw QueueArguments.needsUpgrade(VhostDefinition.MAX_MESSAGE_BYTES).toException();
    }
  }

  private void requireSupported(CatalogChange.ChangeQueue change) {
    if (catalog.membership().level() < Release.LEVEL_5) {
      throw QueueArguments.needsUpgrade("queue change").toException();
    }
    QueueDefinition queue = catalog.queue(change.id());
    if (queue != null) {
      RequestCheck.require(queue.withArguments(change.to()).toDeclaration(), transformationProblem);
    }
  }

  /** Every release reads these changes, and the level cannot rise without them. */
  private static boolean isOfNodes(CatalogChange change) {
    return change instanceof CatalogChange.PutMembership
        || change instanceof CatalogChange.NodeStarted;
  }

  private static <T extends MessageLite> T requireFit(T encoded) {
    int bytes = encoded.getSerializedSize();
    if (bytes > LocalCatalog.MAX_PROPOSAL_BYTES) {
      throw Refusals.precondition(
              "change too large: expected at most %d bytes in the log of the catalog, got %d"
                  .formatted(LocalCatalog.MAX_PROPOSAL_BYTES, bytes))
          .toException();
    }
    return encoded;
  }

  /** The verdict on a change that is in no log, by the rules of the state's level. */
  static Verdict judge(CatalogChange change, CatalogState state) {
    return state.membership().level() >= Release.LEVEL_2
        ? Validity.judge(change, state)
        : Validity.judgeAtLevel1(change, state);
  }

  private RefusedException full(long memory) {
    return Refusals.precondition(
            "the catalog is full: queues, exchanges and bindings take %d bytes, at most %d"
                .formatted(memory, maxBytes))
        .toException();
  }

  private @Nullable RefusedException refusal(
      CatalogState state, CatalogChange complete, @Nullable DefinitionName newName) {
    try {
      encodeSupported(complete);
    } catch (RefusedException e) {
      return e;
    }
    Verdict verdict = judge(complete, state).withNewName(newName);
    return state.apply(state.appliedIndex(), complete, verdict)
            instanceof CommandResult.Refused refused
        ? refused.toException()
        : null;
  }
}
