package io.quorate.chaos.check;

import io.quorate.chaos.check.History.Held;
import io.quorate.chaos.history.Event;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * All consumers together never have more unacknowledged messages of a tenant, or of a queue, than
 * its cap allows. Only those of a consumer at the node of a fault do not count.
 */
final class UnackedCapChecker extends Checker {

  private static final String TENANT_AT_CAP = "deliveries that filled the cap of a tenant";
  private static final String QUEUE_AT_CAP = "deliveries that filled the cap of a queue";

  @Override
  boolean applies(History history) {
    return !Tenant.with(history, Event.TENANT_MAX_UNACKED).isEmpty();
  }

  @Override
  void check(History history, Findings findings) {
    for (Tenant tenant : Tenant.with(history, Event.TENANT_MAX_UNACKED)) {
      List<Held> held = held(history, List.of(tenant));
      findings.count(
          TENANT_AT_CAP, check(history, tenant.toString(), held, tenant.maxUnacked(), findings));
    }
    findings.require(TENANT_AT_CAP);
    Map<String, List<Tenant>> queues =
        Tenant.with(history, Event.MAX_UNACKED).stream()
            .collect(Collectors.groupingBy(Tenant::queue));
    queues.forEach(
        (queue, tenants) -> {
          int cap = tenants.get(0).cap(Event.MAX_UNACKED);
          findings.count(
              QUEUE_AT_CAP, check(history, queue, held(history, tenants), cap, findings));
        });
    if (!queues.isEmpty()) {
      findings.require(QUEUE_AT_CAP);
    }
  }

  private static List<Held> held(History history, List<Tenant> tenants) {
    return tenants.stream()
        .flatMap(tenant -> tenant.deliveries().stream())
        .sorted(Comparator.comparingLong(Operation::end))
        .map(history::held)
        .toList();
  }

  /** Returns how many deliveries have filled the cap. */
  private static long check(
      History history, String owner, List<Held> all, int cap, Findings findings) {
    long filled = 0;
    List<Held> held = new ArrayList<>();
    for (Held next : all) {
      Operation delivery = next.delivery();
      held.add(next);
      held.removeIf(one -> one.until() <= delivery.end() || history.isExcused(one, delivery));
      if (held.contains(next) && held.size() > cap) {
        findings.violation(
            "%s has too many unacknowledged messages: expected %d at most, got %s"
                .formatted(owner, cap, held.stream().map(Held::delivery).toList()));
      } else if (held.contains(next) && held.size() == cap) {
        filled++;
      }
    }
    return filled;
  }
}
