package io.quorate.amqp.channel;

import io.quorate.frontend.core.consuming.QueueTransformation;
import io.quorate.frontend.message.DeliveryCounts;
import io.quorate.frontend.message.PublishHeaders;
import io.quorate.frontend.message.PublishedMessage;
import io.quorate.frontend.message.StreamEntries;
import io.quorate.raftqueue.api.catalog.KeyHeaders;
import io.quorate.raftqueue.api.message.PublishOptions;
import java.util.Set;

/** The arguments that channels know, for tests in other packages. */
public final class KnownArguments {

  private KnownArguments() {}

  public static Set<String> ofExchanges() {
    return ExchangeMethods.ARGUMENTS;
  }

  public static Set<String> ofConsumers() {
    return ConsumerArguments.known();
  }

  public static Set<String> ofMessages() {
    return Set.of(
        PublishedMessage.CC,
        PublishedMessage.BCC,
        DeliveryCounts.COUNTED,
        DeliveryCounts.ACQUIRED,
        PublishHeaders.DEATHS,
        PublishHeaders.FILTER_VALUE,
        StreamEntries.OFFSET,
        PublishHeaders.DELAY,
        PublishHeaders.PRODUCER,
        PublishHeaders.SEQUENCE,
        PublishHeaders.EPOCH,
        PublishHeaders.SEQUENCE_FLOOR,
        PublishOptions.GROUP,
        KeyHeaders.DEDUPLICATION,
        KeyHeaders.CACHE_TTL,
        KeyHeaders.DELAY_KEY,
        KeyHeaders.CANCEL,
        QueueTransformation.ERROR,
        "expiration",
        "user-id",
        "reply-to");
  }
}
