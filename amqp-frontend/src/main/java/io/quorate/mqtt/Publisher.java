package io.quorate.mqtt;

import io.quorate.amqp.Errors;
import io.quorate.amqp.protocol.ProtocolException;
import io.quorate.frontend.core.AmqpSettings;
import io.quorate.frontend.core.DropReason;
import io.quorate.frontend.core.EventQueue;
import io.quorate.frontend.core.FrontendContext;
import io.quorate.frontend.core.InboundFlowControl;
import io.quorate.frontend.core.Router;
import io.quorate.frontend.message.Addresses;
import io.quorate.frontend.message.MqttFormat;
import io.quorate.message.v1.Message;
import io.quorate.mqtt.protocol.Acknowledgement;
import io.quorate.mqtt.protocol.MqttException;
import io.quorate.mqtt.protocol.PacketType;
import io.quorate.mqtt.protocol.Property;
import io.quorate.mqtt.protocol.Publish;
import io.quorate.mqtt.protocol.ReasonCode;
import io.quorate.raftqueue.api.Completion;
import io.quorate.raftqueue.api.MessageSize;
import io.quorate.raftqueue.api.Outcome;
import io.quorate.raftqueue.api.PublishOptions;
import io.quorate.raftqueue.api.QueueRef;
import io.quorate.raftqueue.api.QueueSettings;
import io.quorate.raftqueue.api.RefusedException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Publishes the messages of a client to the exchange {@code amq.topic}, and answers them in their
 * order.
 */
final class Publisher {

  /** A client of MQTT 5 may have so many messages with QoS 1 and 2 that are not complete. */
  static final int RECEIVE_MAXIMUM = 1_000;

  private final MqttConnection connection;
  private final FrontendContext context;
  private final InboundFlowControl flowControl;
  private final Router router;
  private final Handshakes handshakes;

  /** With QoS 1 and 2, until they are answered. */
  private final ArrayDeque<InFlight> answers = new ArrayDeque<>(1);

  private final int maxPayloadBytes;

  /** They are one frame for consumers of AMQP 0-9-1. */
  private final int maxPropertyBytes;

  private boolean hasPublished;

  /** With QoS 1 up to PUBACK, with QoS 2 up to PUBREL. */
  private int incomplete;

  Publisher(MqttConnection connection, Handshakes handshakes) {
    this.connection = connection;
    this.context = connection.context();
    this.flowControl = connection.flowControl();
    this.router = new Router(context);
    this.handshakes = handshakes;
    this.maxPayloadBytes = context.settings().size(AmqpSettings.MAX_MESSAGE);
    this.maxPropertyBytes = context.settings().size(AmqpSettings.FRAME_MAX) / 2;
  }

  /** A message in flight to the broker, and the event of the broker's answer. */
  private final class InFlight extends EventQueue.Event implements Completion {
    private final Publish message;
    private final long bytes;
    private final long startNanos = context.nanoClock().getAsLong();
    private volatile Outcome outcome = Outcome.UNKNOWN;
    private @Nullable ReasonCode answer;

    InFlight(Publish message, long bytes) {
      this.message = message;
      this.bytes = bytes;
    }

    @Override
    public void done(Outcome result) {
      outcome = result;
      connection.events().post(this);
    }

    @Override
    protected void handle() {
      flowControl.onPublishAnswered(bytes);
      context.metrics().publishAnswered(context.nanoClock().getAsLong() - startNanos);
      switch (outcome) {
        case ACCEPTED -> answer(this, ReasonCode.SUCCESS);
        case UNROUTED -> {
          context.metrics().dropped(DropReason.UNROUTABLE);
          answer(this, ReasonCode.NO_MATCHING_SUBSCRIBERS);
        }
        case REJECTED -> {
          context.metrics().refused(1);
          if (message.qos() > 0) {
            refuse(this, ReasonCode.QUOTA_EXCEEDED, Outcome.WHY_REJECTED);
          } else {
            context.metrics().dropped(DropReason.QUEUE_REFUSED);
          }
        }
        case UNKNOWN -> connection.shutDown();
      }
    }
  }

  // ---- publish

  void publish(Publish message) {
    try {
      checkAndRoute(message);
    } catch (MqttException | ProtocolException e) {
      context.metrics().dropped(DropReason.PUBLISH_FAILED);
      throw e;
    }
  }

  private void checkAndRoute(Publish message) {
    if (!hasPublished) {
      hasPublished = true;
      context.metrics().publisherStarted();
    }
    int packetId = message.packetId();
    Message stored = MqttFormat.store(message, publisher(), System.currentTimeMillis());
    if (message.qos() == 2 && handshakes.isPublished(packetId, stored)) {
      if (answers.stream().noneMatch(one -> one.message.packetId() == packetId)) {
        connection.acknowledge(PacketType.PUBREC, packetId, ReasonCode.SUCCESS);
      }
      return;
    }
    requireSize("payload", message.payload().size(), maxPayloadBytes);
    requireSize("properties", stored.getProperties().size(), maxPropertyBytes);
    InFlight inFlight = new InFlight(message, MessageSize.inFlight(stored));
    if (message.qos() > 0) {
      requireRoom();
      incomplete++;
      answers.add(inFlight);
    }
    try {
      connection
          .owner()
          .access()
          .publish(Addresses.TOPIC_EXCHANGE, () -> List.of(stored.getRoutingKey()));
    } catch (RefusedException e) {
      refuse(inFlight, ReasonCode.NOT_AUTHORIZED, String.valueOf(e.getMessage()));
      return;
    }
    flowControl.onPublish(inFlight.bytes);
    RetainedMessages retained = connection.node().retained();
    String vhost = connection.owner().vhost();
    if (!message.isRetained()) {
      route(inFlight, stored, Addresses.TOPIC_EXCHANGE);
    } else if (retained.isPrepared(vhost)) {
      route(inFlight, stored, RetainedMessages.NAME);
    } else {
      connection.await(
          retained.prepare(vhost, true), exchange -> route(inFlight, stored, exchange));
    }
  }

  private void requireRoom() {
    if (connection.isVersion5() && incomplete >= RECEIVE_MAXIMUM) {
      throw new MqttException(
          ReasonCode.RECEIVE_MAXIMUM_EXCEEDED,
          "messages that are not complete: expected %d at most",
          RECEIVE_MAXIMUM);
    }
  }

  private static void requireSize(String part, int octets, int max) {
    if (octets > max) {
      throw new MqttException(
          ReasonCode.PACKET_TOO_LARGE,
          "%s of a message: expected %d octets at most, got %d",
          part,
          max,
          octets);
    }
  }

  /** Only a client that does not want its own messages has to mark them. */
  private long publisher() {
    return connection.subscriptions().anyNoLocal()
        ? connection.publisherHash()
        : MqttFormat.NO_PUBLISHER;
  }

  /** Looks again after a refresh of the catalog if it seems that no queue wants the message. */
  private void route(InFlight inFlight, Message stored, String exchange) {
    Map<String, Object> headers = MqttFormat.headers(inFlight.message.properties());
    String vhost = connection.owner().vhost();
    List<QueueRef> queues =
        router.routeInternally(vhost, exchange, List.of(stored.getRoutingKey()), () -> headers);
    if ((queues == null || queues.isEmpty()) && !router.isEmptyRouteCertain()) {
      connection.await(
          context.broker().refreshCatalog().thenApply(nothing -> true),
          done -> {
            router.onRefreshed();
            route(inFlight, stored, exchange);
          });
    } else if (queues == null) {
      throw Errors.noExchange(exchange, vhost);
    } else {
      send(inFlight, stored, queues, PublishOptions.group(headers.get(PublishOptions.GROUP)));
    }
  }

  private void send(InFlight inFlight, Message stored, List<QueueRef> queues, long group) {
    Publish message = inFlight.message;
    context.metrics().published(stored.getBody().size(), queues.size(), message.qos() > 0);
    if (queues.isEmpty()) {
      if (message.qos() == 2) {
        handshakes.drop(message.packetId(), stored);
      }
      inFlight.done(Outcome.UNROUTED);
      return;
    }
    flowControl.pauseIfBrokerIsFull();
    long expiry = message.properties().number(Property.MESSAGE_EXPIRY_INTERVAL, -1);
    PublishOptions options =
        expiry < 0 && group == 0
            ? PublishOptions.NONE
            : new PublishOptions(
                expiry < 0 ? QueueSettings.UNLIMITED : expiry * 1_000, 0, -1, null, group);
    if (message.qos() == 2) {
      handshakes.publish(message.packetId(), stored, options, queues, inFlight);
    } else {
      context.broker().publish(stored, options, queues, inFlight);
    }
    flowControl.charge(stored, queues);
  }

  // ---- answers

  private void answer(InFlight inFlight, ReasonCode reason) {
    inFlight.answer = reason;
    InFlight next;
    while ((next = answers.peek()) != null && next.answer != null) {
      answers.remove();
      boolean isRefused = next.answer.code() >= ReasonCode.UNSPECIFIED_ERROR.code();
      if (!isRefused) {
        context.metrics().confirmed(1);
      }
      if (isRefused || next.message.qos() == 1) {
        incomplete--;
      }
      connection.acknowledge(
          next.message.qos() == 1 ? PacketType.PUBACK : PacketType.PUBREC,
          next.message.packetId(),
          next.answer);
    }
  }

  /** Neither MQTT 3.1.1 nor QoS 0 can tell that a message is refused: the connection ends. */
  private void refuse(InFlight inFlight, ReasonCode reason, String text) {
    if (inFlight.message.qos() == 0 || !connection.isVersion5()) {
      throw new MqttException(reason, "%s", text);
    }
    if (inFlight.message.qos() == 2) {
      handshakes.refuse(inFlight.message.packetId());
    }
    answer(inFlight, reason);
  }

  /**
   * An unknown id is answered as a known one: the answer to an earlier PUBREL was lost with its
   * connection, and clients take any other reason code for a failure.
   */
  void onPubrel(Acknowledgement release) {
    int packetId = release.packetId();
    Runnable answer =
        () -> connection.acknowledge(PacketType.PUBCOMP, packetId, ReasonCode.SUCCESS);
    if (handshakes.release(packetId, answer)) {
      incomplete = Math.max(0, incomplete - 1); // an earlier connection may have counted it
    } else {
      answer.run();
    }
  }

  int unconfirmedCount() {
    return answers.size();
  }

  void close() {
    answers.clear();
    if (hasPublished) {
      hasPublished = false;
      context.metrics().publisherEnded();
    }
  }
}
