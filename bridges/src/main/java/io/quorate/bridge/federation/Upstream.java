package io.quorate.bridge.federation;

import io.quorate.bridge.BridgeSpec;
import io.quorate.bridge.Keys;
import io.quorate.bridge.net.BridgeUri;
import io.quorate.raftqueue.api.catalog.InternalQueues;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An upstream, with the keys that an upstream set has replaced.
 *
 * @param keys from which it was read, with their secrets
 * @param user whose rights a link has in a virtual host of this cluster; empty for all rights
 * @param exchange null for the name of the federated exchange; {@code queue} likewise
 * @param bufferArguments of the queue that an exchange's link declares upstream
 */
record Upstream(
    String name,
    Object keys,
    List<BridgeUri> givenUris,
    String ownVhost,
    String user,
    @Nullable String exchange,
    @Nullable String queue,
    String consumerTag,
    int maxHops,
    boolean trustsUserId,
    boolean cleansUp,
    Map<String, Object> bufferArguments,
    BridgeSpec.Options options) {

  /** The argument of the queues and exchanges that a link declares for itself. */
  static final String PURPOSE = InternalQueues.PURPOSE;

  private static final int MAX_PREFETCH = 65_535;
  private static final long MAX_MS = 315_360_000_000L;

  /**
   * Throws {@link io.quorate.raftqueue.api.failure.RefusedException} for an invalid value.
   *
   * @param replaced keys of a member of an upstream set
   */
  static Upstream of(ParameterDefinition parameter, Map<?, ?> replaced) {
    Object value = parameter.value();
    if (value instanceof Map<?, ?> own) {
      Map<Object, Object> merged = new HashMap<>(own);
      merged.putAll(replaced);
      merged.remove("upstream", replaced.get("upstream"));
      value = merged;
    }
    Keys keys = new Keys(parameter, value);
    List<BridgeUri> uris = keys.uris("uri");
    if (uris.get(0).isHttp()) {
      throw keys.invalid("uri", "amqp:// or amqps://");
    }
    return of(parameter.withValue(value), uris, keys);
  }

  /** Reads all keys but {@code uri}. */
  static Upstream of(ParameterDefinition parameter, List<BridgeUri> uris, Keys keys) {
    // Every link acks after the confirm, and binds without waiting on a channel of its own.
    keys.oneOf("ack-mode", "on-confirm", "on-publish", "no-ack");
    keys.oneOf("channel-use-mode", "multiple", "single");
    keys.flag("bind-nowait");
    int prefetch = (int) keys.number("prefetch-count", 0, MAX_PREFETCH, 1_000);
    double delay = keys.number("reconnect-delay", 0, 86_400, 5);
    Upstream upstream =
        new Upstream(
            parameter.name(),
            parameter.value(),
            uris,
            parameter.vhost(),
            parameter.user(),
            keys.text("exchange"),
            keys.text("queue"),
            keys.text("consumer-tag", "federation-link-" + parameter.name()),
            (int) keys.number("max-hops", 0, Short.MAX_VALUE, 1),
            keys.flag("trust-user-id"),
            keys.oneOf("resource-cleanup-mode", "default", "never").equals("default"),
            bufferArguments(keys),
            BridgeSpec.Options.of(
                prefetch == 0 ? MAX_PREFETCH : prefetch,

                // Unlike a shovel, a link of RabbitMQ connects again with a delay of 0.
                Duration.ofMillis(delay == 0 ? 1_000 : (long) Math.ceil(1_000 * delay)),
                parameter.isPaused()));
    keys.requireNoOthers();
    return upstream;
  }

  /** As in RabbitMQ, a URI without a path names the link's own virtual host. */
  List<BridgeUri> uris() {
    return givenUris.stream().map(uri -> withVhost(uri, ownVhost)).toList();
  }

  /** One of {@link #uris} as it was written, for the status and for headers. */
  String shown(String uri) {
    int index = uris().stream().map(BridgeUri::toString).toList().indexOf(uri);
    return givenUris.get(Math.max(0, index)).toString();
  }

  private static BridgeUri withVhost(BridgeUri uri, String vhost) {
    return uri.path().isEmpty() && !vhost.equals("/")
        ? new BridgeUri(
            uri.scheme(),
            uri.user(),
            uri.password(),
            uri.host(),
            uri.port(),
            BridgeUri.local(vhost).path(),
            uri.query())
        : uri;
  }

  private static Map<String, Object> bufferArguments(Keys keys) {
    Map<String, Object> arguments = new HashMap<>();
    arguments.put(PURPOSE, "federation");
    arguments.put("x-queue-type", keys.oneOf("queue-type", "classic", "quorum"));
    for (String key : List.of("expires", "message-ttl")) {
      long ms = (long) keys.number(key, key.equals("expires") ? 1 : 0, MAX_MS, -1);
      if (ms >= 0) {
        arguments.put("x-" + key, ms);
      }
    }
    return Map.copyOf(arguments);
  }

  boolean isLocal() {
    return givenUris.get(0).isLocal();
  }

  String vhost() {
    return uris().get(0).vhost();
  }
}
