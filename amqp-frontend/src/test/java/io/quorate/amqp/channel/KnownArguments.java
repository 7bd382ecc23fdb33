package io.quorate.amqp.channel;

import io.quorate.frontend.core.consuming.QueueTransformation;
import io.quorate.frontend.core.consuming.StreamOptions;
import io.quorate.frontend.message.DeliveryCounts;
import io.quorate.frontend.message.PublishHeaders;
import io.quorate.frontend.message.PublishedMessage;
import io.quorate.frontend.message.StreamEntries;
import io.quorate.raftqueue.api.catalog.KeyHeaders;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.PublishOptions;
import java.util.Set;
import java.util.TreeSet;

/** The arguments that channels know, for tests in other packages. */
public final class KnownArguments {

  private KnownArguments() {}

  public static Set<String> ofExchanges() {
    return Set.of(
        "alternate-exchange",
        "hash-header",
        "hash-property",
        "x-delayed-type",
        KeyHeaders.CACHE_SIZE,
        KeyHeaders.CACHE_TTL,
        KeyHeaders.DEDUPLICATION);
  }

  public static Set<String> ofConsumers() {
    Set<String> all = new TreeSet<>(StreamOptions.ARGUMENTS);
    all.add(ConsumerArguments.PRIORITY);
    all.add(ConsumerOptions.TIMEOUT_ARGUMENT);
    return all;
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
