package io.quorate.raftqueue.queue;

import io.quorate.log.v1.LetterRoute;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.DelayHeader;
import io.quorate.raftqueue.api.catalog.KeyHeaders;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.RoutedQueues;
import io.quorate.raftqueue.api.message.DeadLetterFormat;
import io.quorate.raftqueue.api.message.PublishOptions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A dead letter as its exchange gets it. The forwarder and the restore of a backup both ask here,
 * so that a restored letter reaches the same queues in the same form.
 */
public final class OutgoingLetter {
  private final Catalog catalog;
  private final String vhost;
  private final String exchange;
  private final DeadLetterFormat.Letter formatted;

  public OutgoingLetter(
      Catalog catalog,
      DeadLetterFormat format,
      QueueDefinition source,
      DeadLetter letter,
      LetterRoute route,
      long timeMs) {
    this.catalog = catalog;
    this.vhost = source.vhost();
    this.exchange = route.getExchange();
    this.formatted =
        format.format(
            letter.message(), letter.death(source, route, timeMs, catalog.membership().level()));
  }

  public DeadLetterFormat.Letter formatted() {
    return formatted;
  }

  /** The bound queues in which it does not go round in a cycle. */
  public List<QueueRef> targetsAmong(List<QueueRef> bound) {
    return RoutedQueues.filter(bound, to -> !isCycle(catalog.queue(to.id())));
  }

  private boolean isCycle(@Nullable QueueDefinition queue) {
    return queue != null && formatted.isCycle().test(queue.name());
  }

  /** Whether it has a large body, which a stream among the targets cannot take. */
  public boolean isTooLargeFor(List<QueueRef> targets) {
    return formatted.message().hasLargeBody()
        && targets.stream()
            .map(target -> catalog.queue(target.id()))
            .anyMatch(queue -> queue != null && queue.isStream());
  }

  /** Its delay, priority, group and keys in the targets. */
  public PublishOptions options(PublishOptions.@Nullable Number number) {
    return new PublishOptions(
            QueueSettings.UNLIMITED,
            delayMs(),
            formatted.priority(),
            number,
            PublishOptions.group(formatted.properties().headers().get(PublishOptions.GROUP)),
            KeyHeaders.read(
                catalog, vhost, exchange, formatted.routingKeys(), formatted.properties()))
        .asNoDuplicate(); // not each protocol has its deaths among the headers
  }

  /** A delay that no exchange has served yet is served by a delaying dead-letter exchange. */
  private long delayMs() {
    long delayMs = DelayHeader.millis(formatted.properties().headers().get(DelayHeader.NAME));
    return delayMs > 0
            && DelayHeader.passesDelayingExchange(
                catalog, vhost, exchange, formatted.routingKeys(), formatted.properties())
        ? delayMs
        : 0;
  }
}
