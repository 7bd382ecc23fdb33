package io.quorate.chaos.check;

import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.Kind;
import java.util.ArrayList;
import java.util.List;

/**
 * A queue refuses the messages of a tenant that has as many waiting messages as its cap allows, and
 * of no other tenant. A client cannot know which messages are on their way to a consumer, so the
 * tenant's cap of unacknowledged messages is the margin.
 */
final class TenantLengthChecker extends Checker {

  private static final String REFUSED = "refused publishes";
  private static final String ACCEPTED = "accepted publishes";

  /** When a message certainly was in its queue, and when it can have been. */
  private record Stay(Operation publish, Interval certain, Interval possible) {}

  @Override
  boolean applies(History history) {
    return !Tenant.with(history, Event.TENANT_MAX_LENGTH).isEmpty();
  }

  @Override
  void check(History history, Findings findings) {
    for (Tenant tenant : Tenant.with(history, Event.TENANT_MAX_LENGTH)) {
      List<Stay> stays = stays(tenant);
      int cap = tenant.cap(Event.TENANT_MAX_LENGTH);
      for (MessageHistory message : tenant.messages()) {
        Operation publish = message.publish();
        if (publish != null && publish.ok()) {
          findings.count(ACCEPTED);
          long waiting = countCertain(stays, publish) - tenant.maxUnacked();
          if (waiting >= cap) {
            findings.violation(
                message,
                "accepted beside at least %d messages of its tenant, with a cap of %d: %s"
                    .formatted(waiting, cap, publish));
          }
        } else if (publish != null && publish.isRefused()) {
          findings.count(REFUSED);
          long waiting = countPossible(stays, publish);
          if (waiting < cap) {
            findings.violation(
                message,
                "refused beside at most %d messages of its tenant, with a cap of %d: %s"
                    .formatted(waiting, cap, publish));
          }
        }
      }
    }
    findings.require(ACCEPTED);
    findings.require(REFUSED);
  }

  private static long countCertain(List<Stay> stays, Operation publish) {
    return stays.stream()
        .map(Stay::certain)
        .filter(stay -> stay.contains(publish.start()) && stay.contains(publish.end()))
        .count();
  }

  private static long countPossible(List<Stay> stays, Operation publish) {
    return stays.stream()
        .filter(stay -> stay.possible().overlaps(publish.start(), publish.end()))
        .filter(stay -> !stay.publish().equals(publish))
        .count();
  }

  private static List<Stay> stays(Tenant tenant) {
    List<Stay> stays = new ArrayList<>();
    for (MessageHistory message : tenant.messages()) {
      Operation publish = message.publish();
      if (publish != null && (Tenant.hasEntered(message) || !publish.isRefused())) {
        long entered = publish.ok() ? publish.end() : Long.MAX_VALUE;
        stays.add(
            new Stay(
                publish,
                new Interval(entered, Tenant.earliestExit(message)),
                new Interval(publish.start(), latestExit(message, publish))));
      }
    }
    return stays;
  }

  /** A leader counts a publish in flight, also one that never enters the queue. */
  private static long latestExit(MessageHistory message, Operation publish) {
    return message.acknowledgements().stream()
        .filter(answer -> answer.kind() != Kind.REQUEUE)
        .mapToLong(Operation::latestEffect)
        .max()
        .orElse(Tenant.hasEntered(message) ? Long.MAX_VALUE : publish.latestEffect());
  }
}
