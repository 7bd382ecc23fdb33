package io.quorate.raftqueue.catalog.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.RoutedMessage;
import io.quorate.raftqueue.api.catalog.TransitQueue;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RoutingTableTest {

  private final RoutingTable table = new RoutingTable(bytes -> {});
  private final ExchangeNode byName = exchange("", "direct", null);
  private final QueueDestination one = queue(1);
  private final QueueDestination two = queue(2);

  @Test
  void theDefaultExchangeRoutesByQueueName() {
    assertThat(route("", "q1")).containsExactly(one.definition().ref());
    assertThat(route("", "q3")).isEmpty();
    assertThat(table.routeWithoutLock("", "q1")).isSameAs(table.routeWithoutLock("", "q1"));
    assertThat(byName.alternate()).isNull();
  }

  @Test
  void aDirectExchangeCachesItsRoutes() {
    ExchangeNode direct = exchange("d", "direct", null);
    direct.bind("k", Arguments.NONE, one);
    direct.bind("k", Arguments.NONE, two);
    assertThat(table.routeWithoutLock("d", "k")).isNull();
    List<QueueRef> first = route("d", "k");
    assertThat(first).containsExactly(one.definition().ref(), two.definition().ref());
    assertThat(table.routeWithoutLock("d", "k")).isSameAs(first);
    assertThat(table.routeWithoutLock("d", "other")).isEmpty();
    direct.unbind("k", Arguments.NONE, two);
    assertThat(table.routeWithoutLock("d", "k")).isNull();
    assertThat(route("d", "k")).containsExactly(one.definition().ref());
  }

  @Test
  void noBindingLeadsIntoATransitQueue() {
    QueueDestination transit =
        new QueueDestination(
            new QueueDefinition(
                new QueueRef(3, 0),
                "/",
                "t",
                true,
                false,
                false,
                null,
                TransitQueue.arguments("q1")));
    table.add(transit);
    for (String type : List.of("direct", "fanout", "topic", "headers", "x-random")) {
      ExchangeNode exchange = exchange(type, type, null);
      exchange.bind("k", Arguments.NONE, transit);
      assertThat(route(type, "k")).as(type).isEmpty();
      exchange.bind("k", Arguments.NONE, two);
      assertThat(route(type, "k")).as(type).doesNotContain(transit.definition().ref());
    }
  }

  @Test
  void aMissingExchangeDiffersFromOneWithoutQueues() {
    assertThat(route("nowhere", "k")).isNull();
  }

  @Test
  void cyclesEndWithoutDuplicateQueues() {
    ExchangeNode a = exchange("a", "fanout", null);
    ExchangeNode b = exchange("b", "direct", null);
    ExchangeNode c = exchange("c", "topic", null);
    a.bind("", Arguments.NONE, b);
    a.bind("", Arguments.NONE, c);
    b.bind("k", Arguments.NONE, a);
    b.bind("k", Arguments.NONE, one);
    c.bind("#", Arguments.NONE, one);
    c.bind("k", Arguments.NONE, two);
    c.bind("*", Arguments.NONE, c);
    for (String start : List.of("a", "b")) {
      assertThat(route(start, "k"))
          .containsExactlyInAnyOrder(one.definition().ref(), two.definition().ref());
    }
    assertThat(route("c", "k"))
        .containsExactlyInAnyOrder(one.definition().ref(), two.definition().ref());
  }

  private long steps(String exchange, List<String> keys, int queues) {
    AtomicLong steps = new AtomicLong();
    RoutedMessage counting =
        new RoutedMessage() {
          @Override
          public Map<String, Object> headers() {
            return Map.of();
          }

          @Override
          public void onSteps(long more) {
            steps.addAndGet(more);
          }
        };
    assertThat(table.route(exchange, keys, counting)).hasSize(queues);
    return steps.get();
  }

  @Test
  void keysAndQueuesDoNotMultiply() {
    Random random = new Random(58);
    for (int i = 0; i < 12; i++) {
      ExchangeNode exchange =
          exchange("e" + i, List.of("fanout", "headers", "topic").get(i % 3), null);
      int queues = 1 + random.nextInt(300);
      for (int id = 0; id < queues; id++) {
        exchange.bind("#", Arguments.of(Map.of("x-id", id)), queue(id));
      }
      exchange.bind("#", Arguments.NONE, exchange);
      List<String> keys =
          IntStream.rangeClosed(0, random.nextInt(300)).mapToObj(Integer::toString).toList();
      assertThat(steps("e" + i, keys, queues))
          .isBetween((long) queues, 6L * (queues + keys.size()));
    }
  }

  private static Arguments forwardKey(String template) {
    return Arguments.of(Map.of(Forward.TEMPLATE, template));
  }

  @Test
  void aBindingCanChangeTheRoutingKey() {
    ExchangeNode orders = exchange("orders", "topic", null);
    ExchangeNode all = exchange("all", "topic", null);
    orders.bind("order.*", forwardKey("eu.{2}.{key}"), all);
    all.bind("eu.created.order.created", Arguments.NONE, one);
    all.bind("order.*", Arguments.NONE, two);
    assertThat(route("orders", "order.created")).containsExactly(one.definition().ref());
    assertThat(route("orders", "order.paid")).isEmpty();
    orders.bind("order.*", Arguments.NONE, all);
    assertThat(route("orders", "order.created"))
        .containsExactlyInAnyOrder(one.definition().ref(), two.definition().ref());
    orders.unbind("order.*", forwardKey("eu.{2}.{key}"), all);
    assertThat(route("orders", "order.created")).containsExactly(two.definition().ref());
  }

  @Test
  void cyclesThatChangeTheRoutingKeyEnd() {
    ExchangeNode a = exchange("a", "topic", null);
    a.bind("#", forwardKey("x.{key}"), a);
    a.bind("#", forwardKey("y.{key}"), a);
    a.bind("x.y.x.k", Arguments.NONE, one);
    assertThat(route("a", "k")).containsExactly(one.definition().ref());
  }

  @Test
  void aTemplateNamesTheKeyOrItsWords() {
    assertThat(Forward.problem("a.{key}.{9}")).isNull();
    assertThat(Forward.problem("{0}")).contains("expected a routing key");
    assertThat(Forward.problem(1)).contains("expected a routing key");
  }

  @Test
  void messagesWithoutAMatchGoToTheAlternateExchange() {
    ExchangeNode a = exchange("a", "direct", "b");
    exchange("b", "fanout", "a").bind("", Arguments.NONE, two);
    a.bind("k", Arguments.NONE, one);
    assertThat(route("a", "k")).containsExactly(one.definition().ref());
    assertThat(route("a", "other")).containsExactly(two.definition().ref());
  }

  @Test
  void alternateExchangesCanBeMissingCyclicOrTheDefaultExchange() {
    exchange("a", "direct", "b");
    exchange("b", "direct", "a");
    exchange("c", "direct", "gone");
    exchange("d", "direct", "");
    assertThat(route("a", "k")).isEmpty();
    assertThat(route("c", "k")).isEmpty();
    assertThat(route("d", "q2")).containsExactly(two.definition().ref());
  }

  @Test
  void aMatchThatLeadsToAnExchangeWithoutQueuesIsAMatch() {
    ExchangeNode a = exchange("a", "fanout", "c");
    a.bind("", Arguments.NONE, exchange("b", "fanout", null));
    exchange("c", "fanout", null).bind("", Arguments.NONE, one);
    assertThat(route("a", "k")).isEmpty();
  }

  @Test
  void onlyHeadersExchangesReadHeadersAndOnlyOnce() {
    AtomicInteger asked = new AtomicInteger();
    ExchangeNode h = exchange("h", "headers", null);
    ExchangeNode f = exchange("f", "fanout", null);
    f.bind("", Arguments.NONE, one);
    h.bind("", Arguments.of(Map.of("a", 1)), one);
    h.bind("", Arguments.of(Map.of("b", 1)), two);
    table.route("f", List.of("k"), () -> headers(asked));
    assertThat(asked).hasValue(0);
    f.bind("", Arguments.NONE, h);
    assertThat(table.route("f", List.of("k"), () -> headers(asked)))
        .containsExactly(one.definition().ref());
    assertThat(asked).hasValue(1);
  }

  private static Map<String, Object> headers(AtomicInteger asked) {
    asked.incrementAndGet();
    return Map.of("a", 1L);
  }

  private List<QueueRef> route(String exchange, String key) {
    return table.route(exchange, List.of(key), Map::of);
  }

  private ExchangeNode exchange(String name, String type, String alternate) {
    Map<String, Object> arguments =
        alternate == null ? Map.of() : Map.of(PolicyDefinition.ALTERNATE, alternate);
    ExchangeNode node =
        new ExchangeNode(new ExchangeDefinition("/", name, type, true, false, false, arguments));
    table.add(node);
    return node;
  }

  private QueueDestination queue(long id) {
    QueueDestination queue =
        new QueueDestination(
            new QueueDefinition(
                new QueueRef(id, 0), "/", "q" + id, true, false, false, null, Map.of()));
    table.add(queue);
    return queue;
  }
}
