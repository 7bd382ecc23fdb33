package io.quorate.raftqueue.catalog.routing;

import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.KeyHeaders;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import org.jspecify.annotations.Nullable;

/** An exchange with the bindings of which it is the source. */
public final class ExchangeNode implements Destination {

  private final ExchangeDefinition definition;
  private final ExchangeType type;
  private final long deduplicationId;
  private final BindingIndex index;
  private final Routes routes = new Forward(this, null).routes();
  private final @Nullable String alternate;

  /** That of the exchange's policy; an argument comes first. */
  private volatile @Nullable String policyAlternate;

  /**
   * @param definition with a known type; its alternate exchange, if any, is a string
   */
  public ExchangeNode(ExchangeDefinition definition) {
    this(definition, 0);
  }

  /** An exchange that has this id if it deduplicates. */
  public ExchangeNode(ExchangeDefinition definition, long id) {
    ExchangeType named = ExchangeType.named(definition.type());
    ExchangeType type = named == null ? null : named.routingType(definition.arguments());
    if (type == null) {
      throw new IllegalArgumentException("unknown exchange type '" + definition.type() + "'");
    }
    this.definition = definition;
    this.type = type;
    this.deduplicationId = KeyHeaders.isDeduplicating(definition) ? id : -1;
    this.index = type.newIndex(definition);
    this.alternate = (String) definition.arguments().get(PolicyDefinition.ALTERNATE);
  }

  public ExchangeDefinition definition() {
    return definition;
  }

  /** See {@link io.quorate.raftqueue.api.catalog.Catalog#deduplicationId}. */
  public long deduplicationId() {
    return deduplicationId;
  }

  @Override
  public String name() {
    return definition.name();
  }

  @Override
  public Routes routes() {
    return routes;
  }

  /** The type by which it routes. */
  public ExchangeType type() {
    return type;
  }

  /** Adds a new binding. */
  public void bind(String routingKey, Arguments arguments, Destination destination) {
    index.add(routingKey, arguments, Forward.of(arguments, destination));
  }

  /** Removes an existing binding. */
  public void unbind(String routingKey, Arguments arguments, Destination destination) {
    index.remove(routingKey, arguments, Forward.of(arguments, destination));
  }

  BindingIndex index() {
    return index;
  }

  public @Nullable String alternate() {
    return alternate == null ? policyAlternate : alternate;
  }

  public void setPolicyAlternate(@Nullable String name) {
    policyAlternate = name;
  }

  @Override
  public String toString() {
    return "exchange '" + definition.name() + "'";
  }
}
