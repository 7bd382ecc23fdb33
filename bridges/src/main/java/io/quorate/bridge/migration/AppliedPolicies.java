package io.quorate.bridge.migration;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;

/**
 * The policies that RabbitMQ says it applies. Its choice follows from no rule that holds for all
 * releases. Each map has the name of the policy, or an empty text for none.
 *
 * @param ofOperator without the queues for which RabbitMQ has no statistics
 */
record AppliedPolicies(
    Map<QueueName, String> ofQueues,
    Map<QueueName, String> ofOperator,
    Map<QueueName, String> ofExchanges) {

  private static final String NAMES = "columns=vhost,name,policy";

  /** Blocks. */
  static AppliedPolicies read(Management api, boolean hasOperatorPolicies) throws IOException {
    Map<QueueName, String> ofOperator = new HashMap<>();
    if (hasOperatorPolicies) {
      for (JsonNode item :
          api.get("/queues?columns=vhost,name,operator_policy,effective_policy_definition")) {
        if (item.has("effective_policy_definition")) {
          ofOperator.put(QueueName.of(item), item.path("operator_policy").asText(""));
        }
      }
    }
    return new AppliedPolicies(
        names(api.get("/queues?disable_stats=true&" + NAMES)),
        ofOperator,
        names(api.get("/exchanges?disable_stats=true&" + NAMES)));
  }

  private static Map<QueueName, String> names(JsonNode listed) {
    Map<QueueName, String> names = new HashMap<>();
    listed.forEach(item -> names.put(QueueName.of(item), item.path("policy").asText("")));
    return names;
  }
}
