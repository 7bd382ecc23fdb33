package io.quorate.amqp10;

import com.google.protobuf.ByteString;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.quorate.amqp10.protocol.Attach;
import io.quorate.amqp10.protocol.DeliveryState;
import io.quorate.amqp10.protocol.Detach;
import io.quorate.amqp10.protocol.Disposition;
import io.quorate.amqp10.protocol.EndpointError;
import io.quorate.amqp10.protocol.Flow;
import io.quorate.amqp10.protocol.Properties;
import io.quorate.amqp10.protocol.Terminus;
import io.quorate.amqp10.protocol.Transfer;
import io.quorate.frontend.message.Amqp10Message;
import io.quorate.frontend.server.SharedBroker;
import io.quorate.frontend.server.TestBroker;
import io.quorate.frontend.wire.ByteArrayWriter;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.ExtendWith;

/** For tests with a session of AMQP 1.0, a channel of AMQP 0-9-1 and a durable queue. */
@ExtendWith(SharedBroker.class)
abstract class Amqp10Conversation {

  /** A data section with the text "hello". */
  static final byte[] HELLO = HexFormat.of().parseHex("005375a00568656c6c6f");

  static final ByteString TAG = ByteString.copyFromUtf8("tag");
  static final List<String> ONLY_ACCEPTED = List.of("amqp:accepted:list");

  final TestBroker broker;
  final String queue = "talk10-" + System.nanoTime();
  Connection other;
  Channel channel;
  RawAmqp10Client client;
  private int nextDeliveryId;

  Amqp10Conversation(TestBroker broker) {
    this.broker = broker;
  }

  @BeforeEach
  void connect() throws Exception {
    other = broker.connect();
    channel = other.createChannel();
    channel.queueDeclare(queue, true, false, false, null);
    client = new RawAmqp10Client(broker.port()).login("guest", "guest").open("/", 0).begin(1_000);
  }

  @AfterEach
  void close() throws Exception {
    client.close();
    channel.queueDelete(queue);
    other.close();
  }

  static Terminus source(@Nullable String address, @Nullable List<String> outcomes) {
    return new Terminus(
        Terminus.SOURCE, address, 0, null, 0, false, Map.of(), null, Map.of(), outcomes, null);
  }

  void attach(int handle, boolean isReceiver, Terminus source, Terminus target) {
    client.write(
        1,
        new Attach(
            "link" + handle,
            handle,
            isReceiver,
            Attach.SENDER_MIXED,
            Attach.RECEIVER_FIRST,
            source,
            target,
            false,
            isReceiver ? Attach.NONE : 0,
            Attach.NONE,
            null,
            Map.of()));
  }

  /** Returns the answer. */
  Attach sender(int handle, @Nullable String address) throws IOException {
    attach(handle, false, source(null, null), Terminus.of(Terminus.TARGET, address));
    return client.next(Attach.class);
  }

  void receiver(int handle, String address) throws IOException {
    attach(handle, true, source(address, null), Terminus.of(Terminus.TARGET, null));
    client.next(Attach.class);
  }

  static byte[] hello(@Nullable String to, @Nullable String subject) {
    ByteArrayWriter out = new ByteArrayWriter();
    new Properties(null, null, to, subject, null, null, null, null, null, null, null).write(out);
    out.putBytes(HELLO, 0, HELLO.length);
    return out.toByteArray();
  }

  void transfer(int handle, boolean isSettled, byte[] message) {
    client.write(
        1, new Transfer(handle, nextDeliveryId++, TAG, isSettled, false, 0, false), message);
  }

  DeliveryState send(int handle, byte[] message) throws IOException {
    transfer(handle, false, message);
    return Objects.requireNonNull(client.next(Disposition.class).state());
  }

  /** A delivery to the client. */
  record Received(long id, Amqp10Message message) {}

  /**
   * @param earlier deliveries on this link
   */
  Received receive(int handle, int earlier) throws IOException {
    client.write(1, new Flow(0, 1_000, 0, 100, handle, earlier, 1, Flow.NONE, false, false));
    Transfer transfer = client.next(Transfer.class);
    long id = transfer.deliveryId();
    ByteString octets = client.payload(transfer);
    while (transfer.more()) {
      transfer = client.next(Transfer.class);
      octets = octets.concat(client.payload(transfer));
    }
    return new Received(id, Amqp10Message.read(octets));
  }

  void settle(Received delivery, DeliveryState state) {
    client.write(1, new Disposition(true, delivery.id(), delivery.id(), true, state));
  }

  EndpointError detachError() throws IOException {
    return Objects.requireNonNull(client.next(Detach.class).error());
  }

  void detach(int handle, boolean isClosed) throws IOException {
    client.write(1, new Detach(handle, isClosed, null)).next(Detach.class);
  }

  // ---- transactions

  static final int COORDINATOR = 9;

  ByteString declare(@Nullable List<String> outcomes) throws IOException {
    attach(COORDINATOR, false, source(null, outcomes), Terminus.coordinator(null));
    DeliveryState declared = send(COORDINATOR, HexFormat.of().parseHex("00537700533145"));
    return ((DeliveryState.Declared) declared).transactionId();
  }

  static byte[] discharge(ByteString id, boolean isRollback) {
    String hex = HexFormat.of().formatHex(id.toByteArray());
    return HexFormat.of().parseHex("005377005332c00c02a008" + hex + (isRollback ? "41" : "42"));
  }
}
