package io.quorate.amqp10.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.frontend.wire.ByteArrayWriter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Date;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The types of AMQP 1.0. */
class ValuesTest {

  /** The examples of the specification, part 1, and one value for each other encoding. */
  @Test
  void values_have_the_octets_of_the_specification() {
    assertThat(read("a1 1e " + hex("Hello Glorious Messaging World")))
        .isEqualTo("Hello Glorious Messaging World");
    assertThat(read("b1 0000001e " + hex("Hello Glorious Messaging World")))
        .isEqualTo("Hello Glorious Messaging World");
    assertThat(read("00 a1 03 " + hex("URL") + "a1 1e " + hex("http://example.org/hello-world")))
        .isEqualTo(new Described("URL", "http://example.org/hello-world"));
    assertThat(read("40")).isNull();
    assertThat(read("56 01")).isEqualTo(true);
    assertThat(read("56 00")).isEqualTo(false);
    assertThat(read("41")).isEqualTo(true);
    assertThat(read("42")).isEqualTo(false);
    assertThat(read("50 ff")).isEqualTo(Unsigned.octet(255));
    assertThat(read("60 ffff")).isEqualTo(new Unsigned(16, 65_535));
    assertThat(read("70 ffffffff")).isEqualTo(Unsigned.ofInt(4_294_967_295L));
    assertThat(read("52 ff")).isEqualTo(Unsigned.ofInt(255));
    assertThat(read("43")).isEqualTo(Unsigned.ofInt(0));
    assertThat(read("80 ffffffffffffffff")).hasToString("18446744073709551615");
    assertThat(read("53 ff")).isEqualTo(Unsigned.ofLong(255));
    assertThat(read("44")).isEqualTo(Unsigned.ofLong(0));
    assertThat(read("51 ff")).isEqualTo((byte) -1);
    assertThat(read("61 fffe")).isEqualTo((short) -2);
    assertThat(read("71 fffffffd")).isEqualTo(-3);
    assertThat(read("54 fc")).isEqualTo(-4);
    assertThat(read("81 fffffffffffffffb")).isEqualTo(-5L);
    assertThat(read("55 fa")).isEqualTo(-6L);
    assertThat(read("72 3fc00000")).isEqualTo(1.5f);
    assertThat(read("82 3ff8000000000000")).isEqualTo(1.5);
    assertThat(read("83 00000000000003e8")).isEqualTo(new Date(1_000));
    assertThat(read("98 00112233445566778899aabbccddeeff"))
        .isEqualTo(UUID.fromString("00112233-4455-6677-8899-aabbccddeeff"));
    assertThat(read("a3 01 61")).isEqualTo(new Symbol("a"));
    assertThat(read("45")).isEqualTo(List.of());
    assertThat(read("c0 03 02 41 40")).isEqualTo(Arrays.asList(true, null));
    assertThat(read("c1 05 02 a1 01 61 41")).isEqualTo(Map.of("a", true));
    assertThat(read("e0 05 02 a3 01 61 00")).isEqualTo(ArrayValue.ofSymbols(List.of("a", "")));
  }

  @Test
  void every_value_is_read_as_it_was_written() {
    long seed = System.nanoTime();
    RandomValue values = new RandomValue(new Random(seed));
    for (int i = 0; i < 20_000; i++) {
      Object value = values.next();
      ByteArrayWriter out = new ByteArrayWriter(1);
      ValueWriter.value(out, value);
      ByteBuffer octets = ByteBuffer.wrap(out.toByteArray());
      assertThat(new ValueReader(octets).value()).as("seed %d", seed).isEqualTo(value);
      assertThat(octets.hasRemaining()).isFalse();
      ValueReader skipping = new ValueReader(octets.rewind());
      skipping.skip();
      assertThat(skipping.hasRemaining()).as("seed %d: octets left", seed).isFalse();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "", // nothing
        "57", // unknown types
        "99",
        "70 0000", // cut
        "a1 05 61",
        "b1 ffffffff 61",
        "c0 03 03 41", // more elements than octets
        "d0 00000005 7fffffff 41",
        "c1 02 01 41", // a key without a value
        "c1 03 02 40 41", // a key that is null
        "f0 00000005 7fffffff 41", // elements that take no octets
        "00 40" // a descriptor without a value
      })
  void malformed_values_are_decode_errors(String octets) {
    assertThatThrownBy(() -> read(octets))
        .isInstanceOf(EndpointException.class)
        .hasMessageStartingWith("amqp:decode-error: ");
  }

  @Test
  void values_nest_32_deep() {
    assertThat(read(nested(32))).isNotNull();
    assertThatThrownBy(() -> read(nested(33))).hasMessageContaining("more than 32 deep");
    assertThatThrownBy(() -> read("00".repeat(100_000))).hasMessageContaining("more than 32 deep");
  }

  @Test
  void values_that_cost_more_than_their_octets_are_refused() {
    assertThatThrownBy(() -> read("e0 0b 02 00 e0 04 02 50 01 01 50 01 01"))
        .hasMessageContaining("the descriptor of an array");
    assertThatThrownBy(() -> read("c11302 c10f02 c10b02 c10702 c10302 41 40 40 40 40 40"))
        .hasMessageContaining("keys of maps nested");
    StringBuilder colliding = new StringBuilder("d1 %08x %08x".formatted(4 + 65 * 10, 65 * 2));
    for (int i = 0; i < 65; i++) {
      colliding.append("80 %08x %08x 40".formatted(i, i));
    }
    assertThatThrownBy(() -> read(colliding.toString())).hasMessageContaining("keys with one hash");
  }

  private static String nested(int depth) {
    StringBuilder octets = new StringBuilder("40");
    for (int i = 0; i < depth; i++) {
      octets.insert(0, "c0%02x01".formatted(octets.length() / 2 + 1));
    }
    return octets.toString();
  }

  private static String hex(String text) {
    return HexFormat.of().formatHex(text.getBytes(StandardCharsets.US_ASCII)) + " ";
  }

  static @Nullable Object read(String octets) {
    return new ValueReader(ByteBuffer.wrap(HexFormat.of().parseHex(octets.replace(" ", ""))))
        .value();
  }
}
