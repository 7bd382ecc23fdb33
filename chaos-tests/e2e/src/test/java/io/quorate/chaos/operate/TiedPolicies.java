package io.quorate.chaos.operate;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.MessageProperties;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/**
 * Queues in RabbitMQ that each match two policies of equal priority. One of them keeps the
 * messages, and the other has a length limit that drops most of them.
 */
final class TiedPolicies {
  private static final int MESSAGES = 10;
  private static final int LIMIT = 2;

  private final ManagedBroker rabbit;
  private final String vhost;

  /** The two policies of each queue. The first one keeps the messages. */
  private final Map<String, List<String>> rivals = new TreeMap<>();

  /** The policy that RabbitMQ applies to each queue. */
  private final Map<String, String> applied = new TreeMap<>();

  TiedPolicies(ManagedBroker rabbit, String vhost, long seed, int queues) throws Exception {
    this.rabbit = rabbit;
    this.vhost = vhost;
    Random random = new Random(seed);
    rabbit.addVhost(vhost);
    try (Connection connection = rabbit.connect(vhost)) {
      Channel channel = connection.createChannel();
      channel.confirmSelect();
      for (int number = 0; number < queues; number++) {
        String queue = "tied-" + number;
        rivals.put(queue, List.of("p" + random.nextInt(1 << 30), "p" + random.nextInt(1 << 30)));
        setPolicy(queue, rivals.get(queue).get(0), 0);
        setPolicy(queue, rivals.get(queue).get(1), 0);
      }
      for (String queue : rivals.keySet()) {
        channel.queueDeclare(queue, true, false, false, null);
        for (int i = 0; i < MESSAGES; i++) {
          channel.basicPublish("", queue, MessageProperties.PERSISTENT_BASIC, new byte[1]);
        }
      }
      channel.waitForConfirmsOrDie(60_000);
    }
  }

  private void setPolicy(String queue, String name, int priority) throws Exception {
    rabbit.call(
        "PUT",
        "policies/" + vhost + "/" + name,
        "{'pattern':'^%s$','priority':%d,'apply-to':'queues','definition':{'max-length':%d}}"
            .formatted(queue, priority, keeps(queue, name) ? 1_000 : LIMIT));
  }

  private boolean keeps(String queue, String policy) {
    return rivals.get(queue).get(0).equals(policy);
  }

  /**
   * Checks that a plan names exactly the queues for which Quorate would choose the other policy,
   * and follows its advice. Returns the number of these queues.
   */
  int resolve(List<String> harms) throws Exception {
    int named = 0;
    for (JsonObject queue : rabbit.list("queues/" + vhost + "?disable_stats=true")) {
      String name = queue.get("name").getAsString();
      String policy = queue.get("policy").getAsString();
      applied.put(name, policy);
      boolean differs =
          !policy.equals(rivals.get(name).stream().sorted().findFirst().orElseThrow());
      assertThat(harms)
          .filteredOn(harm -> harm.contains("queue '%s' in vhost '%s'".formatted(name, vhost)))
          .hasSize(differs ? 1 : 0)
          .allMatch(harm -> harm.contains(policy) && harm.contains("the same priority"));
      named += differs ? 1 : 0;
    }
    // Each change makes RabbitMQ choose again for all queues. So those that keep their messages
    // come first, and the queues that were not named get the remedy too.
    for (boolean isKeeping : List.of(true, false)) {
      for (Map.Entry<String, String> queue : applied.entrySet()) {
        if (keeps(queue.getKey(), queue.getValue()) == isKeeping) {
          setPolicy(queue.getKey(), queue.getValue(), 1);
        }
      }
    }
    return named;
  }

  /** Checks that each queue has the policy and the messages that it had in RabbitMQ. */
  void assertKeptIn(ManagedBroker quorate) throws Exception {
    try (Connection connection = quorate.connect(vhost)) {
      Channel channel = connection.createChannel();
      for (Map.Entry<String, String> queue : applied.entrySet()) {
        String name = queue.getKey();
        JsonObject listed =
            quorate.call("GET", "queues/" + vhost + "/" + name, "").getAsJsonObject();
        assertThat(listed.get("policy").getAsString()).isEqualTo(queue.getValue());
        assertThat(channel.queueDeclarePassive(name).getMessageCount())
            .as(name)
            .isEqualTo(keeps(name, queue.getValue()) ? MESSAGES : LIMIT);
      }
    }
    rabbit.call("DELETE", "vhosts/" + vhost, "");
    quorate.call("DELETE", "vhosts/" + vhost, "");
  }
}
