package io.quorate.admin.http;

import static io.quorate.raftqueue.api.stats.MessageEvent.ACK;
import static io.quorate.raftqueue.api.stats.MessageEvent.DELIVER;
import static io.quorate.raftqueue.api.stats.MessageEvent.DELIVER_NO_ACK;
import static io.quorate.raftqueue.api.stats.MessageEvent.GET;
import static io.quorate.raftqueue.api.stats.MessageEvent.GET_EMPTY;
import static io.quorate.raftqueue.api.stats.MessageEvent.GET_NO_ACK;
import static io.quorate.raftqueue.api.stats.MessageEvent.PUBLISH;
import static io.quorate.raftqueue.api.stats.MessageEvent.REDELIVER;

import io.quorate.admin.service.Traffic;
import io.quorate.raftqueue.api.stats.MessageEvent;
import io.quorate.raftqueue.api.stats.QueueDetails;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The field {@code message_stats}: counts, each with its rate in a field of its own. */
final class MessageStats {

  private MessageStats() {}

  /** By label. Statistics without details have only the three main counts. */
  static Map<String, QueueStats.Traffic> ofQueue(QueueStats stats) {
    Map<String, QueueStats.Traffic> counts = new HashMap<>();
    counts.put(PUBLISH.label(), stats.published());
    counts.put(Traffic.DELIVER_GET, stats.delivered());
    counts.put(ACK.label(), stats.ackedByClients());
    QueueDetails details = stats.details();
    if (details != null) {
      for (MessageEvent event :
          List.of(DELIVER, DELIVER_NO_ACK, GET, GET_NO_ACK, GET_EMPTY, REDELIVER)) {
        counts.put(event.label(), details.count(event));
      }
    }
    return counts;
  }

  /**
   * @param series null without a history
   */
  static Map<String, Object> describe(
      Map<String, QueueStats.Traffic> counts, Samples samples, @Nullable Series series) {
    return Traffic.describe(
        counts, (name, count) -> samples.details(count.perSecond(), series, name));
  }
}
