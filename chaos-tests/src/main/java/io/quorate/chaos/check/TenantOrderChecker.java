package io.quorate.chaos.check;

import io.quorate.chaos.history.Event;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The messages of a tenant leave in their order, to whichever consumers. So when one is delivered,
 * each earlier one of its publisher is acked or with a consumer, and the tenant's cap bounds the
 * latter. No fault excuses a breach, because a message that a queue takes back is the next again.
 */
final class TenantOrderChecker extends Checker {

  private static final String COMPARED = "deliveries compared";

  @Override
  boolean applies(History history) {
    return !Tenant.with(history, Event.TENANT_MAX_UNACKED).isEmpty();
  }

  @Override
  void check(History history, Findings findings) {
    for (Tenant tenant : Tenant.with(history, Event.TENANT_MAX_UNACKED)) {
      int cap = tenant.maxUnacked();
      Map<Integer, List<MessageHistory>> byPublisher = new HashMap<>();
      for (MessageHistory message : tenant.messages()) {
        if (Tenant.hasEntered(message)) {
          List<MessageHistory> earlier =
              byPublisher.computeIfAbsent(message.message().publisher(), key -> new ArrayList<>());
          check(message, earlier, cap, findings);
          earlier.add(message);
        }
      }
    }
    findings.require(COMPARED);
  }

  private static void check(
      MessageHistory message, List<MessageHistory> earlier, int cap, Findings findings) {
    Operation publish = message.publish();
    if (publish == null || message.deliveries().isEmpty() || earlier.isEmpty()) {
      return;
    }
    findings.count(COMPARED);
    earlier.removeIf(one -> Tenant.earliestExit(one) < publish.start());
    Operation first = message.deliveries().get(0);
    List<String> overtaken =
        earlier.stream()
            .filter(one -> Tenant.earliestExit(one) > first.end())
            .map(one -> one.message().toString())
            .limit(cap)
            .toList();
    if (overtaken.size() == cap) {
      findings.violation(
          message, "%s before an ack of %s, with a cap of %d".formatted(first, overtaken, cap));
    }
  }
}
