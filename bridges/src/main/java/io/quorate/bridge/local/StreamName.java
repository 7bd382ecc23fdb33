package io.quorate.bridge.local;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.bridge.BridgeSpec;
import io.quorate.frontend.core.consuming.NamedConsumer;
import io.quorate.frontend.core.consuming.StreamOptions;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.Streams;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * The name under which a stream stores the offset of a bridge. Bridges of several virtual hosts can
 * have one name, and would each get only a part of the stream. So a bridge that is defined outside
 * the stream's virtual host adds its own.
 */
final class StreamName {

  private final Broker broker;
  private final BridgeSpec spec;
  private final String plain;
  private final String name;

  StreamName(Broker broker, BridgeSpec spec, String streamVhost) {
    BridgeSpec.Key key = spec.key();
    this.broker = broker;
    this.spec = spec;
    this.plain = key.kind() + ": " + key.name();
    String qualified = "%s in %s: %s".formatted(key.kind(), key.vhost(), key.name());
    if (key.vhost().equals(streamVhost)) {
      this.name = plain;
    } else if (fits(qualified)) {
      this.name = qualified;
    } else {
      this.name = key.kind() + ": " + UUID.nameUUIDFromBytes(qualified.getBytes(UTF_8));
    }
  }

  private static boolean fits(String name) {
    return name.getBytes(UTF_8).length <= Streams.MAX_NAME_BYTES;
  }

  String name() {
    return name;
  }

  /** Lets a bridge that has read the stream below level 3 continue where it has stopped. */
  CompletableFuture<?> inheritOffset(QueueDefinition source) {
    if (!source.isStream()
        || name.equals(plain)
        || !fits(plain)
        || spec.source().consumerArguments().containsKey(StreamOptions.CONSUMER)
        || isReadByNamesake(source)) {
      return completedFuture(null);
    }
    QueueRef stream = source.ref();
    return broker
        .streams()
        .storedOffset(stream, name)
        .thenCompose(
            own ->
                own.isPresent()
                    ? completedFuture(null)
                    : NamedConsumer.copyOffset(broker, stream, plain, name));
  }

  /** Then the offset under the plain name belongs to that bridge. */
  private boolean isReadByNamesake(QueueDefinition stream) {
    ParameterDefinition other =
        broker.catalog().parameter(stream.vhost(), spec.key().kind(), spec.key().name());
    return other != null
        && other.value() instanceof Map<?, ?> keys
        && stream.name().equals(keys.get("src-queue"));
  }
}
