package io.quorate.chaos.check;

import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.Kind;
import io.quorate.chaos.history.Message;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * While a consumer has messages of a group that it did not ack, no other one receives messages of
 * that group.
 */
final class MessageGroupChecker extends Checker {

  private record Group(String queue, int publisher, int number) {}

  @Override
  boolean applies(History history) {
    return !history.queuesWith(Event.MESSAGE_GROUPS).isEmpty();
  }

  @Override
  void check(History history, Findings findings) {
    Set<String> queues = history.queuesWith(Event.MESSAGE_GROUPS);
    Map<Group, List<Operation>> deliveries =
        history.all(Kind.DELIVER).stream()
            .filter(delivery -> queues.contains(delivery.target()) && delivery.message() != null)
            .collect(
                Collectors.groupingBy(
                    MessageGroupChecker::group, HashMap::new, Collectors.toList()));
    for (List<Operation> ofGroup : deliveries.values()) {
      SingleActiveConsumerChecker.check(history, ofGroup, findings);
    }
    findings.require(SingleActiveConsumerChecker.ACTIVE);
  }

  private static Group group(Operation delivery) {
    Message message = Objects.requireNonNull(delivery.message());
    return new Group(delivery.target(), message.publisher(), message.group());
  }
}
