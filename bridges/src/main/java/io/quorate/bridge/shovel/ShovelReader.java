package io.quorate.bridge.shovel;

import io.quorate.amqp.protocol.ContentHeader;
import io.quorate.amqp.protocol.ProtocolException;
import io.quorate.bridge.BridgeSpec;
import io.quorate.bridge.BridgeSpec.Options;
import io.quorate.bridge.Destination;
import io.quorate.bridge.From;
import io.quorate.bridge.Hooks;
import io.quorate.bridge.Keys;
import io.quorate.bridge.Note;
import io.quorate.bridge.To;
import io.quorate.bridge.amqp10.Amqp10Target;
import io.quorate.bridge.local.LocalEnd;
import io.quorate.bridge.net.BridgeUri;
import io.quorate.bridge.webhook.Webhook;
import io.quorate.frontend.core.routing.Purpose;
import io.quorate.frontend.message.PropertyNames;
import io.quorate.frontend.message.PublishedMessage;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.admin.MoveShovel;
import io.quorate.raftqueue.api.catalog.InternalQueues;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads the parameter of one shovel, with RabbitMQ's keys and defaults. */
final class ShovelReader {

  private static final int DEFAULT_PREFETCH = 1_000;
  private static final int MAX_PREFETCH = 65_535;
  private static final int DEFAULT_DELAY_SECONDS = 5;
  private static final int MIN_LIFETIME_SECONDS = 60;
  private static final int MAX_NAME_BYTES = 255;

  private final Broker broker;
  private final ParameterDefinition parameter;
  private final Keys keys;

  /** For the status. */
  private final Map<String, String> details = new LinkedHashMap<>();

  /** For the header {@code x-shovelled}. */
  private final Map<String, String> route = new LinkedHashMap<>();

  ShovelReader(Broker broker, ParameterDefinition parameter) {
    this.broker = broker;
    this.parameter = parameter;
    this.keys = new Keys(parameter);
  }

  /** Throws {@link RefusedException} for an invalid value. */
  BridgeSpec spec() {
    if (MoveShovel.isOne(parameter)) {
      return move();
    }
    From source = source();
    boolean isWebhook = keys.uris("dest-uri").get(0).isHttp();
    Destination.Place destination;
    Hooks.Factory hooks;
    if (isAmqp10("dest")) {
      destination =
          Amqp10Target.read(
              keys, uris("dest"), address("dest"), broker.clusterName(), parameter.name());
      hooks = new ShovelHooks.Definition(parameter.revision(), Map.of(), null, false);
    } else {
      destination = isWebhook ? webhook(source) : destination();
      hooks =
          new ShovelHooks.Definition(
              parameter.revision(),
              properties(),
              keys.flag(keys.or("dest-add-forward-headers", "add-forward-headers")) ? route : null,
              keys.flag(keys.or("dest-add-timestamp-header", "add-timestamp-header")));
    }
    Options options = options(source, isWebhook);
    // The management plugin's own marks, which an export can have.
    keys.get("internal");
    keys.get("internal_owner");
    keys.requireNoOthers();
    BridgeSpec.Key key = Shovels.key(parameter);
    return new BridgeSpec(key, source, destination, options, hooks, details);
  }

  private BridgeSpec move() {
    From queue = source();
    To target = destination();

    From.Choice choice =
        new From.Choice(
            (long) keys.number(MoveShovel.QUEUE_ID, 1, Long.MAX_VALUE, 0),
            (long) keys.number(MoveShovel.LAST_POSITION, 0, Long.MAX_VALUE, -1));
    From source =
        new From(
            queue.uris(), queue.user(), queue.queue(), null, null, Map.of(), "", false, choice);
    return new BridgeSpec(
        Shovels.key(parameter),
        source,
        target,
        options(source, false),
        new ShovelHooks.Definition(parameter.revision(), Map.of(), null, false),
        details);
  }

  void check(@Nullable UserDefinition user) {
    BridgeSpec spec = spec();
    if (isLoop(spec)) {
      throw keys.invalid(
          "the destination is the source queue '%s', so its messages would go round for ever: expected another queue"
              .formatted(spec.source().queue()));
    }
    List<BridgeUri> targets = spec.destination() instanceof To to ? to.uris() : List.of();
    Stream.concat(spec.source().uris().stream(), targets.stream())
        .filter(BridgeUri::isLocal)
        .forEach(uri -> LocalEnd.check(broker, uri, user));
    Object sender = properties().get("user_id");
    if (user != null
        && sender != null
        && !sender.equals(user.name())
        && targets.stream().anyMatch(BridgeUri::isLocal)
        && !user.tags().contains(UserDefinition.ADMINISTRATOR)
        && !user.tags().contains(UserDefinition.IMPERSONATOR)) {
      throw new RefusedException(
          RefusedException.Reason.ACCESS_REFUSED,
          "the user_id of another user needs the tag impersonator");
    }
  }

  /** A shovel with a limit ends, and can so move messages to the end of their queue. */
  private static boolean isLoop(BridgeSpec spec) {
    From from = spec.source();
    if (spec.options().limit() != Options.UNLIMITED || from.choice() != null) {
      return false;
    } else if (spec.destination() instanceof Amqp10Target target) {
      return from.isAmqp10() && from.isSameQueue(target.uris(), target.address());
    } else if (spec.destination() instanceof To to && !from.isAmqp10()) {
      String queue = "".equals(to.exchange()) ? to.routingKey() : to.queue();
      return queue != null && from.isSameQueue(to.uris(), queue);
    }
    return false;
  }

  private boolean isAmqp10(String side) {
    return "amqp10".equals(keys.get(side + "-protocol"));
  }

  private String address(String side) {
    String address = place(side + "-address");
    if (address == null) {
      throw keys.invalid(side + "-address", "an address, such as /queues/orders");
    }
    return address;
  }

  private List<BridgeUri> uris(String side) {
    String protocol = keys.oneOf(side + "-protocol", "amqp091", "amqp10", "local");
    List<BridgeUri> uris = keys.uris(side + "-uri");
    if (uris.get(0).isHttp()) {
      throw keys.invalid(side + "-uri", "the scheme amqp or amqps");
    } else if (isAmqp10(side) && uris.get(0).isLocal()) {
      throw keys.invalid(side + "-uri", "a host for amqp10; the protocol local needs none");
    }
    uris = protocol.equals("local") ? uris.stream().map(BridgeUri::asLocal).toList() : uris;
    details.put(side + "_protocol", protocol);
    details.put(side + "_uri", uris.get(0).toString());
    if (uris.get(0).isLocal()) {
      details.put(side + "_vhost", uris.get(0).vhost());
    }
    return uris;
  }

  /** Also notes it for the status and the header. */
  private @Nullable String place(String key) {
    String name = keys.text(key);
    if (name != null) {
      note(key, name);
    }
    return name;
  }

  private void note(String key, String name) {
    details.put(key.replace('-', '_'), name);
    route.put(key, name);
  }

  private From source() {
    List<BridgeUri> uris = uris("src");
    if (isAmqp10("src")) {
      String link = keys.text("src-consumer-name", "");
      return new From(
          uris, parameter.user(), address("src"), null, null, Map.of(), link, true, null);
    }
    String queue = place("src-queue");
    String exchange = place("src-exchange");
    String key = keys.text("src-exchange-key", "");
    if ((queue == null) == (exchange == null) || "".equals(queue) || "".equals(exchange)) {
      throw keys.invalid("expected a name in either src-queue or src-exchange");
    }
    Map<String, Object> arguments = keys.table("src-queue-args");
    boolean isPredeclared = keys.flag("src-predeclared") && queue != null;
    if (exchange != null) {
      note("src-exchange-key", key);
    }
    return new From(
        uris,
        parameter.user(),
        queue == null ? ownQueue(uris.get(0)) : queue,
        isPredeclared ? null : arguments,
        exchange == null ? null : new From.Binding(exchange, key),
        keys.table("src-consumer-args"),
        keys.text("src-consumer-name", ""));
  }

  /** Two shovels that shared this queue would each get half of the messages. */
  private String ownQueue(BridgeUri source) {
    String owner = source.isLocal() ? "local" : Note.clusterName(broker, Shovels.key(parameter));
    if (owner.equals("quorate")) { // the default name
      owner += "-" + digest(Note.clusterId(broker, Shovels.key(parameter)));
    }
    if (!parameter.vhost().equals("/")) {
      owner += ":" + parameter.vhost();
    }
    String name = InternalQueues.SHOVEL + parameter.name() + " -> " + owner;
    return name.getBytes(StandardCharsets.UTF_8).length <= MAX_NAME_BYTES
        ? name
        : InternalQueues.SHOVEL + digest(name);
  }

  private static String digest(String text) {
    return UUID.nameUUIDFromBytes(text.getBytes(StandardCharsets.UTF_8)).toString().substring(24);
  }

  private Webhook webhook(From source) {
    if (!source.isLocal()) {
      throw keys.invalid("src-uri", "a queue of this cluster for a webhook, as in amqp://");
    }
    Webhook webhook = Webhook.read(keys);
    details.put("dest_protocol", keys.oneOf("dest-protocol", "http"));
    details.put("dest_uri", webhook.uri().toString());
    return webhook;
  }

  private To destination() {
    List<BridgeUri> uris = uris("dest");
    String exchange = place("dest-exchange");
    String key = place("dest-exchange-key");
    String queue = place("dest-queue");
    if ((queue != null && exchange != null) || "".equals(queue)) {
      throw keys.invalid("expected at most one of dest-queue and dest-exchange, with a name");
    } else if (isAmqp10("src") && queue == null && exchange == null) {
      throw keys.invalid("expected dest-queue or dest-exchange: AMQP 1.0 tells no exchange");
    }
    Map<String, Object> arguments = keys.table("dest-queue-args");
    return new To(
        uris,
        parameter.user(),
        exchange,
        key,
        queue,
        keys.flag("dest-predeclared") ? null : arguments,
        Purpose.FORWARD,
        queue != null);
  }

  private Map<String, Object> properties() {
    String key = keys.or("dest-publish-properties", "publish-properties");
    Map<String, Object> properties = keys.table(key);
    try {
      if (properties.containsKey("headers")) {
        throw new IllegalArgumentException("headers cannot be set");
      }
      ContentHeader.encode(PropertyNames.encode(properties));
      if (properties.get("expiration") != null) {
        PublishedMessage.timeToLive(properties.get("expiration").toString());
      }
    } catch (IllegalArgumentException | ProtocolException | RefusedException e) {
      throw keys.invalid(key + ": " + e.getMessage());
    }
    return properties;
  }

  private Options options(From source, boolean isWebhook) {
    int most = isWebhook ? Webhook.MAX_WINDOW : MAX_PREFETCH;
    int usual = isWebhook ? Webhook.DEFAULT_WINDOW : DEFAULT_PREFETCH;
    int prefetch =
        (int) keys.number(keys.or("src-prefetch-count", "prefetch-count"), 0, most, usual);
    double seconds = keys.number("reconnect-delay", 0, Integer.MAX_VALUE, DEFAULT_DELAY_SECONDS);
    Duration delay = Duration.ofMillis((long) Math.ceil(seconds * 1_000));
    String ackMode = keys.oneOf("ack-mode", "on-confirm", "on-publish", "no-ack");
    BridgeSpec.OnInvalid onInvalid =
        "keep".equals(keys.get("on-invalid"))
            ? BridgeSpec.OnInvalid.RENEW
            : BridgeSpec.OnInvalid.valueOf(
                keys.oneOf("on-invalid", "keep", "stop", "reject").toUpperCase(Locale.ROOT));
    long limit = limit(ackMode);
    double lifetime =
        keys.number("src-delete-after-duration", MIN_LIFETIME_SECONDS, Integer.MAX_VALUE, 0);
    // A transit queue takes messages in advance, by no consumer's rules, and has no dead letters.
    boolean isNumbered =
        ackMode.equals("on-confirm")
            && limit == Options.UNLIMITED
            && source.consumerArguments().isEmpty()
            && !source.isAmqp10()
            && onInvalid != BridgeSpec.OnInvalid.REJECT;
    return new Options(
        prefetch == 0 ? most : prefetch,
        delay,
        delay,
        isNumbered,
        onInvalid,
        limit,
        Duration.ofSeconds((long) lifetime),
        parameter.isPaused());
  }

  private long limit(String ackMode) {
    String key = keys.or("src-delete-after", "delete-after");
    Object value = keys.get(key);
    if (value == null || value.equals("never")) {
      return Options.UNLIMITED;
    } else if (value.equals("queue-length") && isAmqp10("src")) {
      throw keys.invalid(key, "never or a number, since AMQP 1.0 tells no length");
    } else if (value.equals("queue-length")) {
      return Options.QUEUE_LENGTH;
    } else if (!(value instanceof Number count)
        || count.doubleValue() < 0
        || count.doubleValue() % 1 != 0) {
      throw keys.invalid(key, "never, queue-length or a whole number from 0 on");
    } else if (ackMode.equals("no-ack")) {
      throw keys.invalid(key + ": a number needs another ack-mode than no-ack");
    } else {
      return count.longValue();
    }
  }
}
