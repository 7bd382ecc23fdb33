package io.quorate.raftqueue.api.stats;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.RoutedQueues;
import io.quorate.raftqueue.api.catalog.RoutedQueues.Crossing;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class TrafficByClientTest {

  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  private final TrafficByClient node = new TrafficByClient();

  private static Client client(String host, int port) {
    return new Client("/", 1, "shop", 2, "AMQP 0-9-1", host + ":" + port + " -> node:5672", 1, "");
  }

  private static List<QueueRef> queue(long id) {
    return List.of(new QueueRef(id, 0));
  }

  private List<Flow> flows(long nanoTime) {
    List<Flow> flows = new ArrayList<>();
    node.readFlows(any -> true, (exchange, queueId) -> true, nanoTime, flows::add);
    return flows;
  }

  @Test
  void aFloodShowsItsPresentRateAfterAQuietWeek() {
    ClientTraffic traffic = node.open(client("a", 1));
    traffic.onPublished("x", queue(7), 0);
    long later = TimeUnit.DAYS.toNanos(7);
    for (int i = 0; i <= 6_000; i++) {
      traffic.onPublished("x", queue(7), later + i * SECOND / 1_000);
    }

    assertThat(flows(later + 6 * SECOND))
        .containsExactlyInAnyOrder(
            new Flow(client("a", 1), "x", Flow.ANY_QUEUE, 6_002, 1_000),
            new Flow(client("a", 1), "x", 7, 6_002, 1_000));
  }

  @Test
  void aBurstThatHasEndedHasNoRateHoweverLateItIsRead() {
    ClientTraffic traffic = node.open(client("a", 1));
    for (int i = 0; i < 4_000; i++) {
      traffic.onPublished("x", queue(7), 0);
    }

    assertThat(node.readHops(any -> true, 40 * SECOND))
        .containsExactly(entry(new Hop("x", 7, null, false), 0.0));
    assertThat(flows(40 * SECOND)).map(Flow::perSecond).containsExactly(0.0, 0.0);
  }

  @Test
  void aSlowPublisherHasARateAtTheFirstLookAndAnOldBurstAddsNothingToIt() {
    ClientTraffic traffic = node.open(client("a", 1));
    for (int i = 0; i < 4_000; i++) {
      traffic.onPublished("bursting", queue(7), 0);
    }
    traffic.onPublished("slow", queue(7), 0);
    traffic.onPublished("bursting", queue(7), 20 * SECOND);
    traffic.onPublished("slow", queue(7), 20 * SECOND);

    assertThat(node.readHops(any -> true, 21 * SECOND))
        .containsOnly(
            entry(new Hop("slow", 7, null, false), 0.05),
            entry(new Hop("bursting", 7, null, false), 0.05));
    assertThat(node.readHops(any -> true, 60 * SECOND).values()).containsOnly(0.0);
  }

  @Test
  void eachHopHasTheMessagesThatTakeIt() {
    ClientTraffic traffic = node.open(client("a", 1));
    List<QueueRef> throughNotify =
        new RoutedQueues(
            queue(7), List.of("notify"), List.of(new Crossing("orders", "notify", false)));
    for (int tenth = 0; tenth < 50; tenth++) {
      long now = tenth * SECOND / 10;
      traffic.onPublished("orders", RoutedQueues.filter(throughNotify, any -> true), now);
      traffic.onSentDirectly(queue(7), now);
      if (tenth % 5 == 0) {
        traffic.onPublished("notify", queue(7), now);
      }
    }

    assertThat(node.readHops(any -> true, 5 * SECOND))
        .containsOnly(
            entry(new Hop("orders", Flow.ANY_QUEUE, "notify", false), 10.0),
            entry(new Hop("notify", 7, null, false), 12.0));
    assertThat(flows(5 * SECOND))
        .hasSize(6)
        .contains(new Flow(client("a", 1), "orders", 7, 50, 10));
  }

  @Test
  void connectionsOfOneMessageEachAddUp() {
    for (int i = 0; i <= 600; i++) {
      ClientTraffic traffic = node.open(client("a", i));
      traffic.onPublished("x", queue(7), i * SECOND / 100);
      node.close(traffic, i * SECOND / 100);
    }

    assertThat(flows(6 * SECOND))
        .hasSize(2)
        .contains(new Flow(client("a", 0).asClosed(), "x", 7, 601, 100));
  }

  @Test
  void manyQueuesAndClientsTakeBoundedRoomAndHideNoNewClient() {
    List<ClientTraffic> busy = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      busy.add(node.open(client("a", i)));
      for (int id = 1; id < 10_000; id++) {
        busy.get(i).onPublished("x", queue(id), 0);
      }
    }
    node.open(client("late", 1)).onPublished("y", queue(1), 0);

    assertThat(flows(0))
        .hasSize(TrafficByClient.SHARED_FLOWS + 20 * ClientTraffic.OWN_FLOWS + 2)
        .contains(new Flow(client("late", 1), "y", 1, 1, 0));

    busy.forEach(traffic -> node.close(traffic, 0));
    for (int i = 0; i < 3 * TrafficByClient.MAX_UNCONNECTED; i++) {
      ClientTraffic brief = node.open(client("host" + i, 1));
      brief.onPublished("x", List.of(), 0);
      node.close(brief, 0);
    }
    assertThat(flows(0)).hasSize(TrafficByClient.MAX_UNCONNECTED + 2);
    for (int i = 0; i < TrafficByClient.SHARED_FLOWS; i++) {
      assertThat(node.borrowFlow()).as("all room has returned").isTrue();
    }
    assertThat(node.borrowFlow()).isFalse();
  }

  @Test
  void forgottenClientsReturnTheirRoomAndTheOthersStay() {
    Client gone = client("gone", 1).asClosed();
    Client stays = client("stays", 1).asClosed();
    for (int id = 1; id <= 100; id++) {
      node.ofUnconnected(gone).onDelivered(MessageEvent.DELIVER, id, 0);
    }
    node.ofUnconnected(stays).onDelivered(MessageEvent.DELIVER, 1, 0);
    UnroutableKeys keys = new UnroutableKeys();
    keys.add(gone, "x", "typo", 1);
    keys.add(stays, "y", "typo", 1);

    node.forget(gone::equals);
    keys.forget(gone::equals);

    assertThat(flows(0)).map(Flow::client).containsExactly(stays);
    for (int i = 0; i < TrafficByClient.SHARED_FLOWS; i++) {
      assertThat(node.borrowFlow()).as("all room has returned").isTrue();
    }
    assertThat(keys.of("/", 1, "x")).isEmpty();
    assertThat(keys.of("/", 1, "y")).hasSize(1);
  }

  @Test
  void idleFlowsMakeRoom() {
    ClientTraffic traffic = node.open(client("a", 1));
    for (int id = 1; id <= 1_000; id++) {
      traffic.onDelivered(MessageEvent.DELIVER, id, id < 1_000 ? 0 : ClientTraffic.IDLE_NANOS);
    }

    assertThat(flows(0)).hasSize(ClientTraffic.OWN_FLOWS).map(Flow::queueId).contains(1_000L);
  }

  @Test
  void aMillionUnroutableKeysLeaveTheLatestOfEachExchange() {
    UnroutableKeys keys = new UnroutableKeys();
    keys.add(client("a", 1), "quiet", "typo", 1);
    keys.add(client("a", 2), "quiet", "typo", 2);
    Client flooder = client("b", 1);
    for (int i = 0; i < 1_000_000; i++) {
      keys.add(flooder, "flooded", "key" + i, i);
    }

    assertThat(keys.of("/", 1, "quiet"))
        .containsExactly(new UnroutableKeys.Key("typo", client("a", 2), 2, 2));
    assertThat(keys.of("/", 1, "flooded"))
        .hasSize(UnroutableKeys.KEYS_OF_EXCHANGE)
        .map(UnroutableKeys.Key::routingKey)
        .contains("key999999");
    assertThat(keys.of("/", 2, "quiet")).as("a new virtual host of that name").isEmpty();
  }
}
