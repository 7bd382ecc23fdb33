package io.quorate.admin.service.impact;

import io.quorate.admin.v1.ChangeImpactOrBuilder;
import io.quorate.admin.v1.QueueRemovalOrBuilder;
import io.quorate.raftqueue.api.stats.RemovalForecast.Rule;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** The impact of a change in words, which the command line and the console share. */
final class ImpactText {

  private ImpactText() {}

  /**
   * What follows "This will"; empty if the change removes nothing.
   *
   * @param gone how many of the messages neither become dead letters nor go to the trash
   */
  static String of(ChangeImpactOrBuilder impact, long gone) {
    List<String> clauses = new ArrayList<>();
    if (impact.getQueues() > 0) {
      clauses.add(
          "remove %s%s from %s%s"
              .formatted(
                  impact.getLaterMessages() > 0 ? "up to " : "",
                  count(impact.getMessages() + impact.getLaterMessages(), "waiting message"),
                  count(impact.getQueues(), "queue"),
                  gone == 0 ? "" : String.format(Locale.ROOT, ", %,d of them for ever", gone)));
    }
    if (impact.getUnknownQueues() > 0) {
      clauses.add(
          "remove an unknown number of messages from " + count(impact.getUnknownQueues(), "queue"));
    }
    return String.join(", and ", clauses);
  }

  static String of(QueueRemovalOrBuilder removal) {
    String fate = fate(removal);
    if (!removal.hasMessages()) {
      return "an unknown number of messages, because its leader has not counted them; " + fate;
    }
    return "%s%s %s; %s"
        .formatted(
            removal.getIsEstimate() ? "about " : "",
            count(removal.getMessages(), "message"),
            cause(removal),
            fate);
  }

  private static String fate(QueueRemovalOrBuilder removal) {
    String noRoute = removal.getNoRoute();
    if (removal.getFate().equals(Impacts.DEAD_LETTERS)) {
      if (!noRoute.isEmpty()) {
        return "they wait in the queue as dead letters, because " + noRoute;
      }
      return removal.getCause().isEmpty()
          ? "they become dead letters"
          : "they become dead letters, and go to the trash if no queue takes them";
    } else if (removal.getFate().equals(Impacts.TRASH)) {
      return "they go to the trash" + (noRoute.isEmpty() ? "" : ", because " + noRoute);
    }
    return "they are gone for ever, because "
        + (noRoute.isEmpty() ? "" : noRoute + ", and ")
        + removal.getObstacle();
  }

  private static String cause(QueueRemovalOrBuilder removal) {
    long withinMs = removal.getWithinMs();
    return switch (Rule.valueOf(removal.getRule().toUpperCase(Locale.ROOT))) {
      case MESSAGE_TTL ->
          withinMs == 0
              ? "older than the time to live"
              : "that will expire within %s unless a consumer comes first"
                  .formatted(time(withinMs));
      case DELIVERY_LIMIT -> "beyond the delivery limit";
      case LENGTH_LIMIT -> "beyond the length limit";
      case RETENTION -> "beyond the retention";
      case EXPIRES ->
          "with the queue, which is deleted %s unless it is used"
              .formatted(withinMs == 0 ? "at once" : "in " + time(withinMs));
    };
  }

  private static String time(long ms) {
    long seconds = (ms + 999) / 1_000;
    if (seconds < 120) {
      return seconds + " s";
    }
    return seconds < 7_200 ? seconds / 60 + " min" : seconds / 3_600 + " h";
  }

  private static String count(long number, String thing) {
    return String.format(Locale.ROOT, "%,d %s%s", number, thing, number == 1 ? "" : "s");
  }
}
