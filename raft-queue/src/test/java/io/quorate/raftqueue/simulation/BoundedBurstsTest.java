package io.quorate.raftqueue.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/**
 * Much work of one queue is spread over bursts. In these scripts {@code timer 0} starts the next.
 */
class BoundedBurstsTest {

  private final List<String> script = new ArrayList<>(List.of("nodes n1", "bounds burst-steps=2"));

  private void publish(int messages, String options) {
    for (int i = 0; i < messages; i++) {
      script.add("publish n1 m" + i + options);
    }
  }

  /** Adds commands; returns the events of the last. */
  private List<String> run(String... commands) {
    script.addAll(List.of(commands));
    List<String> lines = ShardScript.run(String.join("\n", script)).lines().toList();
    int last = lines.lastIndexOf(commands[commands.length - 1]);
    return lines.subList(last + 1, lines.size()).stream().map(String::strip).toList();
  }

  private static List<String> deliveries(int from, int to) {
    return IntStream.range(from, to).mapToObj(i -> "c1 receives m" + i).toList();
  }

  @Test
  void aBacklogIsDeliveredInParts() {
    script.add("consume n1 c1 credit=0");
    publish(5, "");
    assertThat(run("grant c1 1000")).isEqualTo(deliveries(0, 2));
    assertThat(run("timer 0")).isEqualTo(deliveries(2, 4));
    assertThat(run("timer 0")).isEqualTo(deliveries(4, 5));
  }

  @Test
  void aDrainGetsAllThatIsReady() {
    script.add("consume n1 c1 credit=0");
    publish(7, "");
    assertThat(run("grant c1 1000")).isEqualTo(deliveries(0, 2));
    assertThat(run("drain c1")).containsAll(deliveries(2, 7)).endsWith("drain c1: ok");
  }

  @ParameterizedTest
  @CsvSource({"0, 1024", "1, 2048", "2, 2500"})
  void newSettingsReachManyQueuesInParts(int laterBursts, int reached) {
    List<String> events = new ArrayList<>();
    SteppedShard shard = new SteppedShard(Set.of(), false, events::add);
    shard.endTimeout(SteppedShard.HANDOVER_TIMEOUT);
    shard.endTimeout(SteppedShard.RECONNECT_GRACE);
    shard.commit();
    shard.listsQueues = true;
    shard.defineQueues(1, 2_500);
    shard.expire(7_000);
    shard.skipQueues(2_500);
    shard.run();
    for (int burst = 0; burst < laterBursts; burst++) {
      shard.endTimeout(0);
      shard.run();
    }
    shard.pass(7);
    shard.endTimeout(7_000); // only the queues that were reached have this timer
    shard.commit();
    assertThat(events.stream().filter(event -> event.endsWith(" deleted")).distinct().count())
        .isEqualTo(reached);
  }

  @Test
  void manyDelaysEndInPartsAndKeepTheirOrder() {
    script.addAll(List.of("bounds burst-steps=100", "consume n1 c1 credit=1000", "time 1000"));
    publish(800, " delay=300");
    assertThat(run("time 1400 &", "timer 301")).isEmpty();
    // due within the time that is being released, in a chunk that was not searched yet
    script.add("publish n1 m800 delay=300 committed=1050");
    List<String> received = new ArrayList<>();
    for (int burst = 0; burst < 20; burst++) {
      script.add("timer 0");
    }
    ShardScript.run(String.join("\n", script))
        .lines()
        .filter(line -> line.contains(" receives "))
        .forEach(line -> received.add(line.strip()));
    assertThat(received).isEqualTo(deliveries(0, 801));
    assertThat(run("stats n1")).containsExactly("stats: 0 ready, 801 unacked, 1 consumers");
  }

  @Test
  void atTheLimitOfUnackedMessagesEachConsumerStillGetsTen() {
    script.addAll(List.of("bounds unacked=16", "consume n1 c1 credit=0"));
    publish(40, "");
    assertThat(run("grant c1 1000")).isEqualTo(deliveries(0, 16));
    assertThat(run("ack c1 m0"))
        .filteredOn(event -> event.contains("receives"))
        .isEqualTo(deliveries(16, 17));
    assertThat(run("consume n1 c2 credit=1000"))
        .filteredOn(event -> event.startsWith("c2 receives"))
        .hasSize(10);
    assertThat(run("ack c2 m17")).contains("c2 receives m27");
  }

  @Test
  void aQueueSaysWhileTheLimitOfUnackedMessagesStopsItsConsumer() {
    script.addAll(List.of("bounds unacked=16", "consume n1 c1 credit=0"));
    publish(17, "");
    script.add("grant c1 16");
    assertThat(run("stats n1"))
        .as("its own prefetch stops it")
        .containsExactly("stats: 1 ready, 16 unacked, 1 consumers");
    script.add("grant c1 1000");
    assertThat(run("stats n1"))
        .containsExactly("stats: 1 ready, 16 unacked, 1 consumers, stopped by memory");
    script.add("ack c1 m0");
    assertThat(run("stats n1")).containsExactly("stats: 0 ready, 16 unacked, 1 consumers");
  }

  @Test
  void theLogNamesAQueueWhoseConsumerIsStoppedAndDoesNotRepeatIt() {
    script.addAll(List.of("bounds unacked=16", "consume n1 c1 credit=0"));
    publish(40, "");
    Logger logger =
        (Logger)
            LoggerFactory.getLogger(
                "io.quorate.raftqueue.queue.leader.consumers.StoppedConsumersLog");
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.addAppender(log);
    try {
      assertThat(run("grant c1 1000", "ack c1 m0 m1 m2 m3")).contains("c1 receives m19");
    } finally {
      logger.detachAppender(log);
    }

    synchronized (log) { // other tests can log at the same time
      assertThat(log.list)
          .filteredOn(event -> event.getThreadName().equals(Thread.currentThread().getName()))
          .singleElement()
          .extracting(ILoggingEvent::getFormattedMessage)
          .asString()
          .contains("in virtual host '/' stops consumers", "memory for only 16 of them");
    }
  }

  @Test
  void atTheLimitOfUnackedMessagesOnlyGetsWithAutoAckGoOn() {
    script.add("bounds unacked=12");
    publish(14, "");
    for (int i = 0; i < 11; i++) {
      script.add("get n1 g" + i);
    }
    assertThat(run("get n1 g11")).anyMatch(event -> event.contains("m11"));
    assertThat(run("get n1 g12")).anyMatch(event -> event.contains("refused, too many"));
    assertThat(run("get n1 g13 auto-ack")).anyMatch(event -> event.contains("m12"));
  }
}
