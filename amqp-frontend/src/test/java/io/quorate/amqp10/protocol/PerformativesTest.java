package io.quorate.amqp10.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.quorate.frontend.wire.ByteArrayWriter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The frames of connections, sessions and links. */
class PerformativesTest {

  private static final EndpointError ERROR =
      new EndpointError("amqp:not-found", "no queue", Map.of(new Symbol("queue"), "q"));

  private static final ByteString TRANSACTION = ByteString.copyFromUtf8("t1");

  private static final Terminus SOURCE =
      new Terminus(
          Terminus.SOURCE,
          "/queues/q",
          2,
          "never",
          30,
          true,
          Map.of(new Symbol("lifetime-policy"), 1),
          "move",
          Map.of(new Symbol("filter"), "x"),
          List.of("amqp:accepted:list"),
          List.of("queue"));

  static Stream<Performative> all() {
    return Stream.of(
        new Open(
            "client",
            "vhost:/",
            4_294_967_295L,
            65_535,
            60_000,
            List.of("a", "b"),
            List.of("c"),
            Map.of(new Symbol("product"), "test")),
        new Begin(3, 0, 2_147_483_647, 1, 255),
        new Attach(
            "link",
            7,
            true,
            Attach.SENDER_UNSETTLED,
            Attach.RECEIVER_FIRST,
            SOURCE,
            Terminus.of(Terminus.TARGET, "t"),
            false,
            Attach.NONE,
            -2, // 2^64 - 2
            List.of("x"),
            Map.of(new Symbol("paired"), true)),
        new Attach(
            "transactions",
            7,
            false,
            Attach.SENDER_MIXED,
            Attach.RECEIVER_FIRST,
            null,
            Terminus.coordinator(List.of("amqp:local-transactions")),
            false,
            5,
            Attach.NONE,
            null,
            Map.of()),
        new Flow(1, 2, 3, 4, 5, 6, 7, 8, true, false),
        new Flow(Flow.NONE, 2, 3, 4, Flow.NONE, Flow.NONE, Flow.NONE, Flow.NONE, false, false),
        new Transfer(1, 4_294_967_295L, ByteString.copyFromUtf8("tag"), false, true, 0, false),
        new Transfer(1, Transfer.NONE, null, null, false, 0, true),
        new Transfer(
            1,
            2,
            ByteString.EMPTY,
            false,
            false,
            0,
            false,
            new DeliveryState.Transactional(TRANSACTION, null)),
        new Disposition(true, 5, 900, true, new DeliveryState.Accepted()),
        new Disposition(false, 5, 5, false, new DeliveryState.Rejected(ERROR)),
        new Disposition(true, 0, 0, true, new DeliveryState.Released()),
        new Disposition(true, 0, 0, true, new DeliveryState.Received()),
        new Disposition(
            true, 0, 0, true, new DeliveryState.Modified(true, true, Map.of(new Symbol("x-a"), 1))),
        new Disposition(true, 0, 0, true, new DeliveryState.Declared(TRANSACTION)),
        new Disposition(
            true,
            0,
            0,
            true,
            new DeliveryState.Transactional(TRANSACTION, new DeliveryState.Rejected(ERROR))),
        new Disposition(true, 1, 1, true, null),
        new Detach(1, true, ERROR),
        new Detach(1, false, null),
        new End(null),
        new Close(ERROR));
  }

  @ParameterizedTest
  @MethodSource("all")
  void a_performative_is_read_as_it_was_written(Performative performative) {
    ByteArrayWriter out = new ByteArrayWriter(1);
    performative.write(out);
    ByteBuffer octets = ByteBuffer.wrap(out.toByteArray());
    assertThat(Performative.read(new ValueReader(octets))).isEqualTo(performative);
    assertThat(octets.hasRemaining()).isFalse();
  }

  /** Peers leave out fields at the end, and may name descriptors by symbols. */
  @Test
  void missing_fields_have_the_defaults_of_the_specification() {
    assertThat(read("00 53 10 c0 04 01 a1 01 61"))
        .isEqualTo(new Open("a", null, 4_294_967_295L, 65_535, 0, null, null, Map.of()));
    assertThat(read("00 53 17 45")).isEqualTo(new End(null));
    String name = "amqp:end:list";
    String hex = HexFormat.of().formatHex(name.getBytes(StandardCharsets.US_ASCII));
    assertThat(read("00 a3 0d " + hex + " 45")).isEqualTo(new End(null));
    assertThat(read("00 80 0000000000000015 d0 0000000a 00000003 41 52 09 40 00 53"))
        .isInstanceOf(Disposition.class);
  }

  @Test
  void missing_mandatory_fields_are_errors() {
    assertThatThrownBy(() -> read("00 53 10 45"))
        .hasMessage("amqp:invalid-field: field container-id is missing");
    assertThatThrownBy(() -> read("00 53 15 c0 03 02 40 43"))
        .hasMessage("amqp:invalid-field: field role is missing");
    assertThatThrownBy(() -> read("00 53 10 c0 02 01 41"))
        .hasMessage("amqp:decode-error: field container-id: expected a string, got type 0x41");
  }

  @Test
  void the_coordinator_is_asked_by_messages() {
    assertThat(TransactionRequest.read(octets("00 53 77 00 53 31 45")))
        .isEqualTo(new TransactionRequest(null, false));
    assertThat(TransactionRequest.read(octets("00 53 77 00 53 32 c0 06 02 a0 02 74 31 41")))
        .isEqualTo(new TransactionRequest(TRANSACTION, true));
    assertThatThrownBy(() -> TransactionRequest.read(octets("00 53 75 a0 00")))
        .hasMessageStartingWith("amqp:decode-error: ");
  }

  private static Performative read(String octets) {
    return Performative.read(new ValueReader(octets(octets)));
  }

  private static ByteBuffer octets(String hex) {
    return ByteBuffer.wrap(HexFormat.of().parseHex(hex.replace(" ", "")));
  }
}
