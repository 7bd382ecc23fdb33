package io.quorate.amqp;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Delivery;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Workers that read many queues with one prefetch, as Celery's do. */
@Tag("amqp")
@Timeout(60)
class GlobalPrefetchTest extends ChannelFixture {

  private final List<String> queues = new ArrayList<>();

  private final class Worker {
    final Channel own = connection.createChannel();
    final BlockingQueue<Delivery> jobs = new LinkedBlockingQueue<>();

    Worker(int prefetch) throws IOException {
      own.basicQos(prefetch, true);
      for (String queue : queues) {
        own.basicConsume(queue, (tag, job) -> jobs.add(job), tag -> {});
      }
    }

    String finish() throws Exception {
      Delivery job = jobs.take();
      own.basicAck(job.getEnvelope().getDeliveryTag(), false);
      assertThat(job.getEnvelope().isRedeliver()).as("redelivered").isFalse();
      return text(job);
    }
  }

  @BeforeEach
  void confirm() throws IOException {
    channel.confirmSelect();
  }

  @AfterEach
  void deleteQueues() throws IOException {
    for (String queue : queues) {
      channel.queueDelete(queue);
    }
  }

  private String declare(Map<String, Object> arguments) throws IOException {
    String name = "global-" + System.nanoTime();
    queues.add(channel.queueDeclare(name, true, false, false, arguments).getQueue());
    return name;
  }

  private void publish(String queue, String... bodies) throws Exception {
    for (String body : bodies) {
      channel.basicPublish("", queue, null, body.getBytes(StandardCharsets.UTF_8));
    }
    channel.waitForConfirmsOrDie();
  }

  private static String text(Delivery job) {
    return new String(job.getBody(), StandardCharsets.UTF_8);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void no_job_waits_for_a_busy_worker(boolean isLimitSetLate) throws Exception {
    for (int i = 0; i < 21; i++) {
      declare(Map.of("x-delivery-limit", 0));
    }
    Worker busy = new Worker(isLimitSetLate ? 0 : 1);
    busy.own.basicQos(1, true);
    publish(queues.get(0), "an hour");
    busy.jobs.take();
    for (String queue : queues) {
      publish(queue, "1", "2", "3");
      assertThat(channel.messageCount(queue)).isEqualTo(3);
    }
    Worker idle = new Worker(1);
    Map<String, String> finished = new HashMap<>();
    for (int i = 0; i < 3 * queues.size(); i++) {
      Delivery job = idle.jobs.take();
      assertThat(job.getEnvelope().isRedeliver()).isFalse();
      finished.merge(job.getEnvelope().getRoutingKey(), text(job), String::concat);
      idle.own.basicAck(job.getEnvelope().getDeliveryTag(), false);
    }
    assertThat(finished.values()).hasSize(21).containsOnly("123");
    assertThat(busy.jobs).isEmpty();
  }

  @Test
  void idle_workers_take_turns() throws Exception {
    String queue = declare(null);
    List<Worker> workers = List.of(new Worker(4), new Worker(4), new Worker(4));
    publish(queue, "a", "b", "c");
    for (Worker worker : workers) {
      assertThat(worker.jobs.take()).isNotNull();
    }
  }

  @Test
  void a_flood_in_one_queue_does_not_starve_another() throws Exception {
    String flooded = declare(null);
    String small = declare(null);
    publish(flooded, "x ".repeat(200).split(" "));
    Worker worker = new Worker(1);
    worker.finish();
    publish(small, "small");
    assertThat(channel.messageCount(small)).isLessThanOrEqualTo(1);
    List<String> next = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      next.add(worker.finish());
    }
    assertThat(next).contains("small");
  }

  @Test
  void a_free_worker_gets_a_message_without_a_time_to_live() throws Exception {
    String queue = declare(Map.of("x-message-ttl", 0));
    Worker worker = new Worker(1);
    publish(queue, "now");
    assertThat(text(worker.jobs.take())).isEqualTo("now");
    publish(queue, "too late");
    assertThat(channel.messageCount(queue)).isZero();
    worker.own.basicAck(1, false);
    worker.own.messageCount(queue);
    publish(queue, "again");
    assertThat(worker.finish()).isEqualTo("again");
  }

  @Test
  void a_requeued_job_is_not_overtaken() throws Exception {
    publish(declare(null), "first", "second");
    Worker worker = new Worker(1);
    for (int i = 0; i < 20; i++) {
      Delivery job = worker.jobs.take();
      assertThat(text(job)).isEqualTo("first");
      worker.own.basicNack(job.getEnvelope().getDeliveryTag(), false, true);
    }
  }

  @Test
  void a_higher_limit_and_its_end_let_more_jobs_through() throws Exception {
    String queue = declare(null);
    publish(queue, "1", "2", "3", "4", "5");
    Worker worker = new Worker(1);
    assertThat(channel.messageCount(queue)).isEqualTo(4);
    worker.own.basicQos(3, true);
    for (int i = 0; i < 3; i++) {
      worker.jobs.take();
    }
    assertThat(channel.messageCount(queue)).isEqualTo(2);
    worker.own.basicQos(0, true);
    assertThat(List.of(worker.finish(), worker.finish())).containsExactly("4", "5");
  }

  @Test
  void a_job_that_was_never_sent_runs_into_no_timeout() throws Exception {
    String patient = declare(null);
    String hasty = declare(Map.of("x-consumer-timeout", 50));
    Worker busy = new Worker(1);
    publish(patient, "an hour");
    busy.jobs.take();
    publish(hasty, "waits");
    Thread.sleep(300);
    assertThat(channel.consumerCount(hasty)).isEqualTo(1);
    assertThat(channel.basicGet(hasty, true).getEnvelope().isRedeliver()).isFalse();
  }
}
