package io.quorate.chaos.incidents;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.quorate.chaos.cluster.Command;
import io.quorate.chaos.load.BulkClient;
import io.quorate.chaos.load.BulkClient.Messages;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A backlog of twice the heap reaches its delivery limit, and returns from the trash. */
class DeliveryLimitProof {
  private static final String JOBS = "jobs";
  private static final int MESSAGES = Integer.getInteger("quorate.undo.messages", 1_000_000);

  @Test
  void aWorkerFailsAtEveryMessage() throws Exception {
    Replay.run(
        "delivery-limit",
        replay -> {
          Messages all = new Messages(0, MESSAGES, 1_000);
          replay.declare(Map.of("x-queue-type", "quorum", "x-delivery-limit", 0), List.of(JOBS));
          BulkClient.publish(replay.cluster, 1, JOBS, all);
          Traffic bystander = Traffic.bystander(replay, 1);
          try (Connection connection = replay.connect(1)) {
            Channel worker = connection.createChannel();
            worker.basicQos(1_000);
            worker.basicConsume(
                JOBS,
                (tag, one) -> worker.basicNack(one.getEnvelope().getDeliveryTag(), false, true),
                tag -> {});
            replay.awaitEmpty(JOBS);
          }
          bystander.finishUndisturbed();

          int leader = replay.cluster.leaderOf(JOBS);
          replay.kill(leader);
          replay.start(leader);
          String report =
              Command.of(
                      replay.cluster.distribution().resolve("bin/quorate").toString(),
                      "--timeout=60s",
                      "--endpoint=" + replay.cluster.admin(leader).address(),
                      "trash",
                      "restore",
                      JOBS)
                  .withTimeout(Replay.PATIENCE)
                  .runSuccessfully()
                  .out();
          replay.say("%s", report.strip());
          assertThat(replay.queue(JOBS).ready()).isEqualTo(MESSAGES);
          BulkClient.consume(replay.cluster, 1, JOBS, all);
        });
  }
}
