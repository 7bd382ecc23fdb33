package io.quorate.raftqueue.catalog;

import com.google.protobuf.ByteString;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.CatalogChange.ConnectionClosed;
import io.quorate.raftqueue.api.catalog.CatalogChange.DeclareExchange;
import io.quorate.raftqueue.api.catalog.CatalogChange.DeclareQueue;
import io.quorate.raftqueue.api.catalog.CatalogChange.DeleteExchange;
import io.quorate.raftqueue.api.catalog.CatalogChange.DeleteQueue;
import io.quorate.raftqueue.api.catalog.CatalogChange.DeleteReplacedQueue;
import io.quorate.raftqueue.api.catalog.CatalogChange.DeleteUser;
import io.quorate.raftqueue.api.catalog.CatalogChange.DeleteVhost;
import io.quorate.raftqueue.api.catalog.CatalogChange.NodeStarted;
import io.quorate.raftqueue.api.catalog.CatalogChange.PutQueueArguments;
import io.quorate.raftqueue.api.catalog.CatalogChange.PutUser;
import io.quorate.raftqueue.api.catalog.CatalogChange.PutVhost;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.RetryCounts;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.rights.PasswordHash;
import io.quorate.raftqueue.api.rights.Permissions;
import java.util.List;
import java.util.Map;
import java.util.Set;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.RandomDistribution;
import net.jqwik.api.Tuple;

/** Random commands with few names, so that they interact. */
final class Commands {

  static final List<String> VHOSTS = List.of("/", "v");
  static final List<String> EXCHANGES = List.of("", "amq.topic", "e1", "e2", "e3", "amq.x");
  static final List<String> QUEUES = List.of("q1", "q2", "q3", "a");
  static final List<String> KEYS = List.of("", "a", "a.b", "#", "*.b", "q1");
  static final List<Map<String, Object>> TABLES =
      List.of(
          Map.of(),
          Map.of("h", 1),
          Map.of("h", 1L),
          Map.of("h", "1"),
          Map.of("x-match", "any", "h", 1, "g", 2),
          Map.of("x-match", "wrong"));

  private static final Arbitrary<String> VHOST =
      Arbitraries.frequency(Tuple.of(9, "/"), Tuple.of(3, "v"), Tuple.of(1, "none"));
  private static final Arbitrary<String> EXCHANGE =
      Arbitraries.frequency(
          Tuple.of(6, "e1"),
          Tuple.of(6, "e2"),
          Tuple.of(6, "e3"),
          Tuple.of(3, "amq.topic"),
          Tuple.of(1, ""),
          Tuple.of(1, "amq.x"));
  private static final Arbitrary<String> QUEUE = Arbitraries.of(QUEUES);
  private static final Arbitrary<String> KEY = Arbitraries.of(KEYS);
  private static final Arbitrary<Map<String, Object>> TABLE = Arbitraries.of(TABLES);
  private static final Arbitrary<Boolean> RARELY =
      Arbitraries.frequency(Tuple.of(5, false), Tuple.of(1, true));
  private static final Arbitrary<Boolean> EVENLY = Arbitraries.of(false, true);
  private static final Arbitrary<Boolean> OFTEN =
      Arbitraries.frequency(Tuple.of(1, false), Tuple.of(4, true));
  private static final Arbitrary<String> OWNER = Arbitraries.of("c1", "c2").injectNull(0.3);

  private Commands() {}

  static Arbitrary<List<CatalogChange>> lists() {
    return any()
        .list()
        .ofMinSize(1)
        .ofMaxSize(120)
        .withSizeDistribution(RandomDistribution.uniform());
  }

  static Arbitrary<CatalogChange> any() {
    return Arbitraries.frequencyOf(
        Tuple.of(4, exchanges().map(DeclareExchange::new)),
        Tuple.of(1, Combinators.combine(VHOST, EXCHANGE, RARELY).as(DeleteExchange::new)),
        Tuple.of(6, queues()),
        Tuple.of(3, Arbitraries.longs().between(1, 12).map(DeleteQueue::new)),
        Tuple.of(
            2,
            Combinators.combine(Arbitraries.longs().between(1, 12), queueArguments())
                .as(PutQueueArguments::new)),
        Tuple.of(1, Arbitraries.longs().between(1, 12).map(DeleteReplacedQueue::new)),
        Tuple.of(2, Arbitraries.longs().between(1, 6).map(CatalogChange.LeaveRemnant::new)),
        Tuple.of(1, Arbitraries.longs().between(1, 6).map(CatalogChange.DeleteRemnant::new)),
        Tuple.of(8, bindings(QUEUE, true).map(BindingDefinition::toBind)),
        Tuple.of(2, bindings(QUEUE, true).map(BindingDefinition::toUnbind)),
        Tuple.of(5, bindings(EXCHANGE, false).map(BindingDefinition::toBind)),
        Tuple.of(2, bindings(EXCHANGE, false).map(BindingDefinition::toUnbind)),
        Tuple.of(2, vhosts()),
        Tuple.of(1, Arbitraries.of("v", "/", "").map(DeleteVhost::new)),
        Tuple.of(1, Arbitraries.of("c1", "c2").map(ConnectionClosed::new)),
        Tuple.of(
            1,
            Combinators.combine(Arbitraries.of(1, 2), Arbitraries.longs().between(1, 4))
                .as(NodeStarted::new)),
        Tuple.of(3, users()),
        Tuple.of(1, Arbitraries.of("u1", "u2").map(DeleteUser::new)));
  }

  private static Arbitrary<ExchangeDefinition> exchanges() {
    Arbitrary<String> types =
        Arbitraries.frequency(
            Tuple.of(4, "direct"),
            Tuple.of(4, "fanout"),
            Tuple.of(4, "topic"),
            Tuple.of(4, "headers"),
            Tuple.of(1, "bogus"));
    Arbitrary<Map<String, Object>> arguments =
        Arbitraries.frequency(
            Tuple.of(6, Map.of()),
            Tuple.of(2, Map.of("alternate-exchange", "e1")),
            Tuple.of(2, Map.of("alternate-exchange", "e2")),
            Tuple.of(1, Map.of("alternate-exchange", 1)));
    return Combinators.combine(VHOST, EXCHANGE, types, OFTEN, EVENLY, RARELY, arguments)
        .as(ExchangeDefinition::new);
  }

  private static Arbitrary<Map<String, Object>> queueArguments() {
    return Arbitraries.frequency(
        Tuple.of(6, Map.of()),
        Tuple.of(2, Map.of("x-expires", 5)),
        Tuple.of(2, Map.of("x-expires", 5L, "other", 1)),
        Tuple.of(1, Map.of("x-expires", 0)));
  }

  private static Arbitrary<DeclareQueue> queues() {
    return Combinators.combine(
            VHOST,
            QUEUE,
            OFTEN,
            RARELY,
            RARELY,
            OWNER,
            Arbitraries.of(0, 1, QueueRef.localShard(1), QueueRef.localShard(2)),
            queueArguments())
        .as(DeclareQueue::new);
  }

  private static Arbitrary<BindingDefinition> bindings(
      Arbitrary<String> destinations, boolean toQueue) {
    return Combinators.combine(VHOST, EXCHANGE, destinations, KEY, TABLE)
        .as(
            (vhost, source, destination, key, arguments) ->
                new BindingDefinition(vhost, source, toQueue, destination, key, arguments));
  }

  private static Arbitrary<CatalogChange> vhosts() {
    Arbitrary<Map<String, Long>> limits =
        Arbitraries.of(Map.of(), Map.of("max-queues", 2L), Map.of("max-queues", 0L));
    return Combinators.combine(
            Arbitraries.of("v", "/", ""),
            limits,
            Arbitraries.of("", "shop"),
            Arbitraries.of(List.<String>of(), List.of("b", "a")),
            Arbitraries.of("classic", "quorum").injectNull(0.5),
            Arbitraries.of(0L, 0L, 0L, 0L, 1L, 2L, 3L),
            RARELY,
            RARELY)
        .as(
            (name, values, description, tags, type, revision, isProtected, isTracing) ->
                new PutVhost(
                    new VhostDefinition(
                        name,
                        values,
                        description,
                        tags,
                        type,
                        revision,
                        isProtected,
                        0,
                        isTracing,
                        tags.isEmpty() ? RetryCounts.ALL : RetryCounts.FAILURES)));
  }

  private static Arbitrary<CatalogChange> users() {
    PasswordHash password =
        new PasswordHash(
            PasswordHash.Algorithm.MD5,
            ByteString.copyFromUtf8("salt"),
            0,
            ByteString.copyFromUtf8("hash"));
    Arbitrary<Map<String, Permissions>> permissions =
        Arbitraries.of(Map.of(), Map.of("/", Permissions.ALL), Map.of("v", Permissions.ALL));
    return Combinators.combine(
            Arbitraries.of("u1", "u2", ""),
            permissions,
            Arbitraries.longs().between(UserDefinition.FIRST, 6),
            Arbitraries.of(VHOSTS),
            Arbitraries.<Map<String, Permissions.TopicPermissions>>of(
                Map.of(), Map.of("amq.topic", new Permissions.TopicPermissions("a", "b"))))
        .as(
            (user, granted, revision, vhost, topics) ->
                new PutUser(
                    new UserDefinition(
                            user, password, Set.of("administrator"), granted, Map.of(), revision)
                        .withTopics(vhost, topics)));
  }

  /** Rises with every change. */
  static long changes(LocalCatalog catalog) {
    return catalog.read(state -> state.changes().count());
  }

  static long incarnation(LocalCatalog catalog, int node) {
    return catalog.read(state -> state.incarnations().getOrDefault(node, 0L));
  }
}
