package io.quorate.admin.service.impact;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.admin.service.Right;
import io.quorate.admin.service.Services;
import io.quorate.admin.v1.ChangeImpact;
import io.quorate.admin.v1.QueueRemoval;
import io.quorate.raftqueue.api.catalog.DropLimits;
import io.quorate.raftqueue.api.catalog.PolicyChoice;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.stats.RemovalForecast;
import io.quorate.raftqueue.api.stats.RemovalForecast.Part;
import io.quorate.raftqueue.api.stats.RemovalForecast.Rule;
import io.quorate.raftqueue.api.trash.Trash;
import io.quorate.raftqueue.api.trash.TrashEntry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Tells a user what queues would lose if they had other settings. Their leaders count, and this
 * class adds where the messages would go.
 *
 * @param replyMs after which a silent leader's queues are unknown
 * @param totalMs after which all queues are unknown that have not been counted
 */
public record Impacts(Services services, UserDefinition user, long replyMs, long totalMs) {

  static final String DEAD_LETTERS = "dead_letters";
  static final String TRASH = "trash";
  static final String GONE = "gone";

  private static final int MAX_REMOVALS = 1_000;

  private static final Comparator<QueueRemoval> LARGEST_FIRST =
      Comparator.comparingLong(QueueRemoval::getMessages)
          .reversed()
          .thenComparing(QueueRemoval::getVhost)
          .thenComparing(QueueRemoval::getQueue);

  /** A queue, and the settings that it would get. */
  public record Prospect(QueueDefinition queue, QueueSettings settings) {}

  /**
   * Never fails for a leader that does not answer.
   *
   * @param policies those that the queues would have, since one can turn the trash off
   */
  CompletableFuture<ChangeImpact> of(
      List<Prospect> prospects, PolicyChoice policies, LetterRoutes routes) {
    List<Prospect> stricter =
        prospects.stream()
            .filter(one -> Right.canSee(user, one.queue().vhost()) && isStricter(one))
            .toList();
    if (stricter.isEmpty()) {
      return completedFuture(ChangeImpact.getDefaultInstance());
    }
    Map<QueueRef, QueueSettings> settings =
        stricter.stream().collect(Collectors.toMap(one -> one.queue().ref(), Prospect::settings));
    return services
        .broker()
        .forecastRemovals(settings, replyMs, totalMs)
        .thenApplyAsync(found -> describe(stricter, found, policies, routes), services.executor());
  }

  private boolean isStricter(Prospect prospect) {
    QueueSettings present = services.catalog().settings(prospect.queue());
    QueueSettings next = prospect.settings();
    return !DropLimits.of(next).lowerThan(DropLimits.of(present)).equals(DropLimits.NONE)
        || next.allowsFewerDeliveriesThan(present)
        || next.endsHoldOf(present)
        || next.expires() < present.expires();
  }

  private ChangeImpact describe(
      List<Prospect> prospects,
      Map<Long, RemovalForecast> found,
      PolicyChoice policies,
      LetterRoutes routes) {
    ChangeImpact.Builder impact = ChangeImpact.newBuilder();
    List<QueueRemoval.Builder> removals = new ArrayList<>();
    List<Trash.Size> sizes = new ArrayList<>();
    for (Prospect prospect : prospects) {
      QueueDefinition queue = prospect.queue();
      RemovalForecast forecast = found.get(queue.ref().id());
      if (forecast == null) {
        impact.setUnknownQueues(impact.getUnknownQueues() + 1);
        removals.add(withFate(prospect, null, policies, routes));
      } else if (!forecast.parts().isEmpty()) {
        impact.setQueues(impact.getQueues() + 1);
        for (Part part : forecast.parts()) {
          QueueRemoval.Builder removal =
              count(part, withFate(prospect, part, policies, routes), impact);
          removals.add(removal);
          if (removal.getFate().equals(TRASH)) {
            sizes.add(Trash.Size.estimate(queue, part.messages(), part.bytes()));
          }
        }
      }
    }
    String noRoom = sizes.isEmpty() ? null : services.broker().trash().whyNoRoom(sizes);
    if (noRoom != null) {
      removals.stream()
          .filter(one -> one.getFate().equals(TRASH))
          .forEach(one -> one.setFate(GONE).clearCause().setObstacle(noRoom));
    }
    removals.stream()
        .map(one -> one.setText(ImpactText.of(one)).build())
        .sorted(LARGEST_FIRST)
        .limit(MAX_REMOVALS)
        .forEach(impact::addRemovals);
    impact.setOmittedRemovals(removals.size() - impact.getRemovalsCount());
    long gone =
        removals.stream()
            .filter(one -> one.getFate().equals(GONE))
            .mapToLong(QueueRemoval.Builder::getMessages)
            .sum();
    return impact.setText(ImpactText.of(impact, gone)).build();
  }

  private static QueueRemoval.Builder count(
      Part part, QueueRemoval.Builder removal, ChangeImpact.Builder impact) {
    if (part.withinMs() == 0) {
      impact.setMessages(impact.getMessages() + part.messages());
    } else {
      impact.setLaterMessages(impact.getLaterMessages() + part.messages());
    }
    return removal
        .setRule(part.rule().name().toLowerCase(Locale.ROOT))
        .setMessages(part.messages())
        .setIsEstimate(part.isEstimate())
        .setWithinMs(part.withinMs());
  }

  /**
   * @param part null if the leader has not counted
   */
  private QueueRemoval.Builder withFate(
      Prospect prospect, @Nullable Part part, PolicyChoice policies, LetterRoutes routes) {
    QueueDefinition queue = prospect.queue();
    QueueRemoval.Builder removal =
        QueueRemoval.newBuilder().setVhost(queue.vhost()).setQueue(queue.name());
    boolean isDeletion = part != null && part.rule() == Rule.EXPIRES;
    QueueSettings settings = prospect.settings();
    String exchange = settings.deadLetterExchange();
    String notKept = services.broker().trash().whySinglesNotKept(queue, policies);
    if (isDeletion || exchange == null) {
      boolean isAskedFor = part != null && part.isAskedFor();
      return toTrash(
          removal,
          causeOf(part),
          isAskedFor ? "they came under a limit that removes them too" : notKept);
    }
    TrashEntry.Cause cause = TrashEntry.Cause.DEAD_LETTER_UNROUTABLE;
    String noRoute = routes.whyNoQueue(queue.vhost(), exchange, settings.deadLetterRoutingKey());
    removal.setNoRoute(noRoute == null ? "" : noRoute);
    if (settings.keepsDeadLetters()) {
      return removal.setFate(DEAD_LETTERS);
    } else if (noRoute == null) {
      return removal.setFate(DEAD_LETTERS).setCause(notKept == null ? cause.label() : "");
    }
    return toTrash(removal, cause, notKept);
  }

  private static QueueRemoval.Builder toTrash(
      QueueRemoval.Builder removal, TrashEntry.Cause cause, @Nullable String obstacle) {
    return obstacle == null
        ? removal.setFate(TRASH).setCause(cause.label())
        : removal.setFate(GONE).setObstacle(obstacle);
  }

  private static TrashEntry.Cause causeOf(@Nullable Part part) {
    return part == null
        ? TrashEntry.Cause.NEW_LIMIT
        : switch (part.rule()) {
          case MESSAGE_TTL, LENGTH_LIMIT, RETENTION -> TrashEntry.Cause.NEW_LIMIT;
          case DELIVERY_LIMIT -> TrashEntry.Cause.DELIVERY_LIMIT;
          case EXPIRES -> TrashEntry.Cause.EXPIRED;
        };
  }
}
