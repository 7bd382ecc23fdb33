package io.quorate.admin.definitions;

import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A definition of a file or of the cluster.
 *
 * @param change creates or replaces it
 * @param line of the file at which it begins; 0 if it has no single place
 * @param queue null unless it is a queue of the cluster
 */
record Definition(Key key, CatalogChange change, int line, @Nullable QueueDefinition queue) {

  /**
   * Kinds in the order in which they are created: a definition refers to earlier ones. Clients can
   * log in when everything else is there.
   */
  enum Kind {
    VHOSTS,
    POLICIES,
    EXCHANGES,
    QUEUES,
    BINDINGS,
    USERS,
    /** Shovels and upstreams, which begin to use all the others at once. */
    PARAMETERS
  }

  /**
   * Two definitions with the same key are two states of one thing.
   *
   * @param vhost empty for a user and a global parameter
   * @param name of the destination, if it is a binding
   * @param rest what else tells it from others
   */
  record Key(Kind kind, String vhost, String name, List<?> rest) {}

  /** A queue or an exchange. */
  record Resource(String vhost, boolean isQueue, String name) {

    static Resource sourceOf(BindingDefinition binding) {
      return new Resource(binding.vhost(), false, binding.source());
    }

    static Resource destinationOf(BindingDefinition binding) {
      return new Resource(binding.vhost(), binding.toQueue(), binding.destination());
    }
  }

  /**
   * The order of an import. Policies come in the order in which they are tried: a lower one must
   * not apply to a queue for a moment, and drop its messages.
   */
  static final Comparator<Definition> ORDER =
      Comparator.comparing(Definition::kind)
          .thenComparing(Definition::policy, Comparator.nullsFirst(PolicyDefinition.ORDER));

  private static final List<String> FALLBACKS =
      List.of("x-dead-letter-exchange", "dead-letter-exchange", PolicyDefinition.ALTERNATE);

  static Definition of(CatalogChange change, int line) {
    return new Definition(keyOf(change), change, line, null);
  }

  private static Definition of(QueueDefinition queue) {
    CatalogChange declaration = queue.withArguments(queue.userArguments()).toDeclaration();
    return new Definition(keyOf(declaration), declaration, 0, queue);
  }

  /** The users and parameters of a catalog, and some virtual hosts with all that is in them. */
  static List<Definition> allOf(Catalog catalog, Set<String> vhosts) {
    List<Definition> all = new ArrayList<>();
    catalog.vhosts().stream()
        .filter(one -> vhosts.contains(one.name()))
        .forEach(one -> all.add(of(new CatalogChange.PutVhost(one), 0)));
    catalog.policies().stream()
        .filter(one -> vhosts.contains(one.vhost()))
        .forEach(one -> all.add(of(new CatalogChange.PutPolicy(one), 0)));
    for (String vhost : vhosts) {
      catalog
          .exchanges(vhost)
          .forEach(one -> all.add(of(new CatalogChange.DeclareExchange(one), 0)));
      catalog.queues(vhost).forEach(one -> all.add(of(one)));
      catalog.bindings(vhost).forEach(one -> all.add(of(one.toBind(), 0)));
    }
    catalog.users().forEach(one -> all.add(of(new CatalogChange.PutUser(one), 0)));
    catalog.parameters().forEach(one -> all.add(of(new CatalogChange.PutParameter(one), 0)));
    return all;
  }

  private static Key keyOf(CatalogChange change) {
    if (change instanceof CatalogChange.DeclareQueue c) {
      return new Key(Kind.QUEUES, c.vhost(), c.name(), List.of());
    } else if (change instanceof CatalogChange.DeclareExchange c) {
      return new Key(Kind.EXCHANGES, c.exchange().vhost(), c.exchange().name(), List.of());
    } else if (change instanceof CatalogChange.Bind c) {
      BindingDefinition one = c.binding();
      Object arguments = Objects.requireNonNull(JsonValues.asRead(one.arguments()));
      return new Key(
          Kind.BINDINGS,
          one.vhost(),
          one.destination(),
          List.of(one.source(), one.toQueue(), one.routingKey(), arguments));
    } else if (change instanceof CatalogChange.PutPolicy c) {
      PolicyDefinition one = c.policy();
      return new Key(Kind.POLICIES, one.vhost(), one.name(), List.of(one.operator()));
    } else if (change instanceof CatalogChange.PutVhost c) {
      return new Key(Kind.VHOSTS, c.vhost().name(), c.vhost().name(), List.of());
    } else if (change instanceof CatalogChange.PutUser c) {
      return new Key(Kind.USERS, "", c.name(), List.of());
    }
    ParameterDefinition one = ((CatalogChange.PutParameter) change).parameter();
    return new Key(Kind.PARAMETERS, one.vhost(), one.name(), List.of(one.component()));
  }

  /** A refusal with its line. In an export or a request, which are one line, that says nothing. */
  static String withLine(String text, int line) {
    return line > 1 ? "%s (line %d)".formatted(text, line) : text;
  }

  Kind kind() {
    return key.kind();
  }

  /**
   * Its kind as users call it, such as {@code queue}, {@code operator policy} or {@code shovel}.
   */
  String noun() {
    return switch (kind()) {
      case VHOSTS -> "vhost";
      case POLICIES -> Objects.requireNonNull(policy()).operator() ? "operator policy" : "policy";
      case EXCHANGES -> "exchange";
      case QUEUES -> "queue";
      case BINDINGS -> "binding";
      case USERS -> "user";
      case PARAMETERS -> ((CatalogChange.PutParameter) change).parameter().component();
    };
  }

  /** For texts, such as {@code queue 'orders' in vhost '/'}. */
  String name() {
    BindingDefinition binding = binding();
    String subject =
        binding == null
            ? noun() + " '" + key.name() + "'"
            : "binding of %s '%s' to exchange '%s'"
                .formatted(binding.toQueue() ? "queue" : "exchange", key.name(), binding.source());
    boolean isOfCluster = kind() == Kind.VHOSTS || kind() == Kind.USERS;
    return isOfCluster ? subject : subject + " in vhost '" + key.vhost() + "'";
  }

  /** Null if it is no policy. */
  @Nullable PolicyDefinition policy() {
    return change instanceof CatalogChange.PutPolicy c ? c.policy() : null;
  }

  /** Null if it is no binding. */
  @Nullable BindingDefinition binding() {
    return change instanceof CatalogChange.Bind c ? c.binding() : null;
  }

  /** Null if it is no exchange. */
  @Nullable ExchangeDefinition exchange() {
    return change instanceof CatalogChange.DeclareExchange c ? c.exchange() : null;
  }

  /** Null if it is no queue and no exchange. */
  @Nullable Resource declared() {
    return kind() == Kind.QUEUES || kind() == Kind.EXCHANGES
        ? new Resource(key.vhost(), kind() == Kind.QUEUES, key.name())
        : null;
  }

  /** The exchanges that it names for messages without another place, by argument or policy key. */
  Map<String, Resource> fallbacks() {
    Map<String, Object> settings = Map.of();
    if (change instanceof CatalogChange.PutPolicy c) {
      settings = c.policy().settings();
    } else if (change instanceof CatalogChange.DeclareQueue c) {
      settings = c.arguments();
    } else if (change instanceof CatalogChange.DeclareExchange c) {
      settings = c.exchange().arguments();
    }
    Map<String, Resource> fallbacks = new LinkedHashMap<>();
    for (String setting : FALLBACKS) {
      if (settings.get(setting) instanceof String exchange && !exchange.isEmpty()) {
        fallbacks.put(setting, new Resource(key.vhost(), false, exchange));
      }
    }
    return fallbacks;
  }

  /** The queues and exchanges to which its settings send messages. */
  List<Resource> targets() {
    List<Resource> targets = new ArrayList<>(fallbacks().values());
    PolicyDefinition policy = policy();
    if (policy != null
        && policy.settings().get(PolicyDefinition.HISTORY_STREAM) instanceof String stream) {
      targets.add(new Resource(key.vhost(), true, stream));
    }
    return targets;
  }
}
