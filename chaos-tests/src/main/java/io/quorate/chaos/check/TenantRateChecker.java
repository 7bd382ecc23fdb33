package io.quorate.chaos.check;

import io.quorate.chaos.history.Event;
import java.util.List;

/**
 * In no time does a tenant get more deliveries than its rate allows. A delivery counts for a time
 * only if it was certainly sent within it, so a slow client causes no finding.
 */
final class TenantRateChecker extends Checker {

  /** A queue may make up for 50 ms by which its timer was late. */
  private static final long SLACK = Times.SECOND / 20;

  /** This bounds the work in a long run. */
  private static final int MOST_IN_A_ROW = 1_000;

  private static final String COMPARED = "deliveries compared";

  @Override
  boolean applies(History history) {
    return !Tenant.with(history, Event.TENANT_MAX_RATE).isEmpty();
  }

  @Override
  void check(History history, Findings findings) {
    for (Tenant tenant : Tenant.with(history, Event.TENANT_MAX_RATE)) {
      List<Operation> deliveries = tenant.deliveries();
      long[] sentAfter = deliveries.stream().mapToLong(history.channels()::sentAfter).toArray();
      int rate = tenant.cap(Event.TENANT_MAX_RATE);
      for (int last = 1; last < deliveries.size(); last++) {
        findings.count(COMPARED);
        long since = sentAfter[last];
        for (int first = last - 1; first >= Math.max(0, last - MOST_IN_A_ROW); first--) {
          since = Math.min(since, sentAfter[first]);
          long time = deliveries.get(last).end() - since;
          if ((last - first) * Times.SECOND / rate > time + SLACK) {
            findings.violation(
                "%s got %d deliveries within %s, at a rate of %d a second; the last was %s"
                    .formatted(
                        tenant, last - first + 1, Times.seconds(time), rate, deliveries.get(last)));
            break;
          }
        }
      }
    }
    findings.require(COMPARED);
  }
}
