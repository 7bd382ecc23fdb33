package io.quorate.raftqueue.catalog;

import io.quorate.raftqueue.catalog.routing.Destination;
import io.quorate.raftqueue.catalog.routing.ExchangeNode;
import io.quorate.raftqueue.catalog.routing.TableValues;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * The bindings of one virtual host, by source and by destination. Deleting a queue costs as much as
 * it has bindings.
 */
final class BindingTable {

  /** Of a binding without its routing key and arguments, with its places in maps. */
  private static final long BINDING_BYTES = 300;

  private final LongConsumer onMemory;
  private final Map<ExchangeNode, Set<Binding>> bySource = new LinkedHashMap<>();
  private final Map<Destination, Set<Binding>> byDestination = new LinkedHashMap<>();

  private final Consumer<Binding> onRemoved;

  /**
   * @param onMemory learns by about how many bytes the memory of the bindings changes
   */
  BindingTable(Consumer<Binding> onRemoved, LongConsumer onMemory) {
    this.onMemory = onMemory;
    this.onRemoved = onRemoved;
  }

  /** Returns whether the binding is new. */
  boolean add(Binding binding) {
    if (!bySource.computeIfAbsent(binding.source(), key -> new LinkedHashSet<>(2)).add(binding)) {
      return false;
    }
    byDestination
        .computeIfAbsent(binding.destination(), key -> new LinkedHashSet<>(2))
        .add(binding);
    onMemory.accept(memory(binding));
    binding.source().bind(binding.routingKey(), binding.arguments(), binding.destination());
    return true;
  }

  /** Returns whether the binding existed. */
  boolean remove(Binding binding) {
    if (!removeFrom(bySource, binding.source(), binding)) {
      return false;
    }
    removeFrom(byDestination, binding.destination(), binding);
    forget(binding);
    binding.source().unbind(binding.routingKey(), binding.arguments(), binding.destination());
    return true;
  }

  private void forget(Binding binding) {
    onMemory.accept(-memory(binding));
    onRemoved.accept(binding);
  }

  private static long memory(Binding binding) {
    return BINDING_BYTES
        + TableValues.memory(binding.routingKey())
        + TableValues.memory(binding.arguments().table());
  }

  boolean has(Binding binding) {
    return bySource.getOrDefault(binding.source(), Set.of()).contains(binding);
  }

  /** The bindings to a destination; must not be changed. */
  Set<Binding> of(Destination destination) {
    return byDestination.getOrDefault(destination, Set.of());
  }

  /** The bindings whose source is an exchange; must not be changed. */
  Set<Binding> from(ExchangeNode source) {
    return bySource.getOrDefault(source, Set.of());
  }

  boolean hasSource(ExchangeNode source) {
    return bySource.containsKey(source);
  }

  /** Removes all bindings whose source is an exchange that is being deleted. */
  void removeSource(ExchangeNode source) {
    Set<Binding> removed = bySource.remove(source);
    if (removed != null) {
      // The exchange is deleted with its index: the index need not be updated.
      for (Binding binding : removed) {
        removeFrom(byDestination, binding.destination(), binding);
        forget(binding);
      }
    }
  }

  /** Removes all bindings to a destination and returns their sources. */
  Collection<ExchangeNode> removeDestination(Destination destination) {
    Set<ExchangeNode> sources = new LinkedHashSet<>();
    Set<Binding> removed = byDestination.remove(destination);
    if (removed != null) {
      for (Binding binding : removed) {
        removeFrom(bySource, binding.source(), binding);
        forget(binding);
        binding.source().unbind(binding.routingKey(), binding.arguments(), destination);
        sources.add(binding.source());
      }
    }
    return sources;
  }

  /** In an order that restoring the bindings in this order reproduces. */
  void forEach(Consumer<Binding> action) {
    bySource.values().forEach(bindings -> bindings.forEach(action));
  }

  private static <K> boolean removeFrom(Map<K, Set<Binding>> index, K key, Binding binding) {
    Set<Binding> bindings = index.get(key);
    if (bindings == null || !bindings.remove(binding)) {
      return false;
    }
    if (bindings.isEmpty()) {
      index.remove(key);
    }
    return true;
  }
}
