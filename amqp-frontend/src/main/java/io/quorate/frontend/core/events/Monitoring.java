package io.quorate.frontend.core.events;

import io.quorate.frontend.core.metrics.MessageTracer;
import org.jspecify.annotations.Nullable;

/**
 * What watches the clients of a node and their messages. A part that is off is null, so it costs a
 * message one read of a field. The firehose is switched for each virtual host, which each message
 * looks up.
 */
public record Monitoring(
    @Nullable EventExchange events, @Nullable MessageTracer tracer, @Nullable Firehose firehose) {
  public static final Monitoring NONE = new Monitoring(null, null, null);
}
