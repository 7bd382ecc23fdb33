package io.quorate.raftqueue.catalog;

import io.quorate.log.v1.DeletedDefinition;
import io.quorate.log.v1.DeletedDefinition.Kind;
import io.quorate.log.v1.TrashVerdict;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.catalog.routing.Destination;
import io.quorate.raftqueue.catalog.routing.ExchangeNode;
import io.quorate.raftqueue.catalog.routing.QueueDestination;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Notes the definitions that a deletion is about to remove, for the {@link DefinitionTrash}. */
final class DeletionCapture {

  private final CatalogState state;
  private final Vhost vhost;
  private final DeletedDefinition.Builder entry = DeletedDefinition.newBuilder();
  private final DeletedDefinition.Contents.Builder contents =
      DeletedDefinition.Contents.newBuilder();
  private final List<BindingDefinition> bindings = new ArrayList<>();

  /** The auto-delete exchanges that may lose their last binding, by name. */
  private final Map<String, ExchangeDefinition> sources = new TreeMap<>();

  private final List<BindingDefinition> bindingsOfSources = new ArrayList<>();

  private DeletionCapture(CatalogState state, Vhost vhost, TrashVerdict verdict) {
    this.state = state;
    this.vhost = vhost;
    entry
        .setVhost(vhost.name())
        .setVhostId(vhost.definition().id())
        .setDisposal(verdict.getDisposal())
        .setTimeMs(verdict.getTimeMs());
  }

  /** Null if the change leaves no definitions in the trash. */
  static @Nullable DeletionCapture before(
      CatalogChange change, @Nullable TrashVerdict verdict, CatalogState state) {
    if (verdict == null || !verdict.getKeepsDefinitions()) {
      return null;
    }
    List<QueueDestination> queues = Tombstones.deletedBy(change, state);
    if (change instanceof CatalogChange.DeleteVhost c) {
      Vhost vhost = state.vhosts().get(c.vhost());
      return vhost == null
          ? null
          : new DeletionCapture(state, vhost, verdict).ofVhost(queues, verdict);
    } else if (change instanceof CatalogChange.DeleteExchange c) {
      Vhost vhost = state.vhosts().get(c.vhost());
      ExchangeNode exchange = vhost == null ? null : vhost.routes().exchange(c.name());
      return vhost == null || exchange == null
          ? null
          : new DeletionCapture(state, vhost, verdict).ofExchange(exchange);
    } else if (queues.isEmpty() || verdict.getErasedQueueIdsCount() > 0) {
      return null;
    }
    Vhost vhost = state.requireVhost(queues.get(0).definition().vhost());
    return new DeletionCapture(state, vhost, verdict).ofQueue(queues.get(0));
  }

  private DeletionCapture ofQueue(QueueDestination queue) {
    QueueDefinition definition = queue.definition();
    entry
        .setKind(Kind.QUEUE)
        .setName(definition.name())
        .setType(definition.type())
        .setShard(definition.ref().shard())
        .setDeclared(definition.ref().id())
        .setDeleted(state.lastQueueId());
    contents.addQueues(DefinitionCodec.encode(definition));
    addBindingsTo(queue);
    return this;
  }

  private DeletionCapture ofExchange(ExchangeNode exchange) {
    entry
        .setKind(Kind.EXCHANGE)
        .setName(exchange.name())
        .setType(exchange.definition().type())
        .setDeclared(exchange.deduplicationId())
        .setDeleted(state.appliedIndex());
    contents.addExchanges(DefinitionCodec.encode(exchange.definition()));
    bindings.addAll(vhost.bindingDefinitionsFrom(exchange.name()));
    vhost.bindings().from(exchange).stream()
        .map(Binding::destination)
        .distinct()
        .forEach(
            bound -> {
              if (bound instanceof QueueDestination queue && queue.definition().exclusive()) {
                contents.addQueues(DefinitionCodec.encode(queue.definition()));
              }
            });
    addBindingsTo(exchange);
    return this;
  }

  private void addBindingsTo(Destination deleted) {
    Deque<Destination> open = new ArrayDeque<>(List.of(deleted));
    List<BindingDefinition> found = bindings;
    for (Destination next = open.poll(); next != null; next = open.poll()) {
      for (BindingDefinition binding : vhost.bindingDefinitions(next)) {
        ExchangeNode source = vhost.routes().exchange(binding.source());
        if (source == null || source.equals(deleted)) {
          continue; // the bindings from a deleted exchange are noted already
        }
        found.add(binding);
        if (source.definition().autoDelete()
            && sources.put(source.name(), source.definition()) == null) {
          open.add(source);
        }
      }
      found = bindingsOfSources;
    }
  }

  private DeletionCapture ofVhost(List<QueueDestination> queues, TrashVerdict verdict) {
    entry
        .setKind(Kind.VHOST)
        .setName(vhost.name())
        .setDeclared(vhost.definition().id())
        .setDeleted(state.accessVersion());
    contents.setVhost(DefinitionCodec.encode(vhost.definition()));
    Set<String> erasedExchanges = Set.copyOf(verdict.getErasedExchangesList());
    vhost.routes().exchanges().stream()
        .filter(one -> !Vhost.isPredeclared(one.name()) && !erasedExchanges.contains(one.name()))
        .sorted(Comparator.comparing(ExchangeNode::name))
        .forEach(one -> contents.addExchanges(DefinitionCodec.encode(one.definition())));
    Set<String> keptQueues = addQueues(queues, Set.copyOf(verdict.getErasedQueueIdsList()));
    for (BindingDefinition binding : vhost.bindingDefinitions()) {
      boolean hasDestination =
          binding.toQueue()
              ? keptQueues.contains(binding.destination())
              : !erasedExchanges.contains(binding.destination());
      if (hasDestination && !erasedExchanges.contains(binding.source())) {
        bindings.add(binding);
      }
    }
    state.policies().ofVhost(vhost.name()).stream()
        .map(DefinitionCodec::encode)
        .forEach(contents::addPolicies);
    addParametersAndUsers();
    return this;
  }

  /** Returns their names. A bridge declares its transit queue and its end marker by itself. */
  private Set<String> addQueues(List<QueueDestination> queues, Set<Long> erased) {
    Set<String> names = new HashSet<>();
    for (QueueDestination queue : queues) {
      QueueDefinition definition = queue.definition();
      if (!erased.contains(definition.ref().id())
          && definition.role() != QueueRole.TRANSIT
          && definition.role() != QueueRole.END_MARKER) {
        contents.addQueues(DefinitionCodec.encode(definition));
        names.add(definition.name());
      }
    }
    return names;
  }

  private void addParametersAndUsers() {
    String name = vhost.name();
    Set<String> owners = new HashSet<>();
    for (ParameterDefinition parameter : state.parameters().list()) {
      if (parameter.vhost().equals(name)) {
        contents.addParameters(Parameters.encode(parameter));
        owners.add(parameter.user());
      }
    }
    for (UserDefinition user : new TreeMap<>(state.users()).values()) {
      if (user.vhosts().contains(name) || owners.contains(user.name())) {
        UserDefinition rights =
            new UserDefinition(user.name(), null, Set.of(), Map.of(), Map.of(), 0)
                .withId(user.id())
                .withPermissions(name, user.permissions().get(name))
                .withTopics(name, user.topics(name));
        contents.addUsers(DefinitionCodec.encode(rights));
      }
    }
  }

  /** The deletion was accepted. */
  void finish() {
    sources.keySet().removeIf(name -> vhost.routes().exchange(name) != null);
    sources.values().forEach(gone -> contents.addExchanges(DefinitionCodec.encode(gone)));
    bindingsOfSources.stream()
        .filter(binding -> sources.containsKey(binding.destination()))
        .sorted(Comparator.comparing(BindingDefinition::destination))
        .forEach(bindings::add);
    // A replica that has read a snapshot has the same order only within each exchange.
    bindings.sort(Comparator.comparing(BindingDefinition::source));
    bindings.forEach(binding -> contents.addBindings(DefinitionCodec.encode(binding)));
    state.trash().add(entry.setContents(contents.build().toByteString()));
  }
}
