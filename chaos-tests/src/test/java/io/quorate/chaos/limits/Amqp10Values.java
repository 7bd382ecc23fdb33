package io.quorate.chaos.limits;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.apache.qpid.proton.amqp.DescribedType;
import org.apache.qpid.proton.amqp.UnknownDescribedType;
import org.apache.qpid.proton.amqp.UnsignedInteger;
import org.apache.qpid.proton.amqp.UnsignedLong;
import org.apache.qpid.proton.codec.DecoderImpl;
import org.apache.qpid.proton.codec.EncoderImpl;
import org.jspecify.annotations.Nullable;

/**
 * The values of AMQP 1.0, in the encoding of Proton. All clients share one codec, which is large.
 */
final class Amqp10Values {
  private static final DecoderImpl DECODER = new DecoderImpl();
  private static final EncoderImpl ENCODER = new EncoderImpl(DECODER);
  private static final ByteBuffer BUFFER = ByteBuffer.allocate(128 << 10);

  private Amqp10Values() {}

  static DescribedType described(long code, @Nullable Object value) {
    return new UnknownDescribedType(UnsignedLong.valueOf(code), value);
  }

  /** A described list. Its integers are unsigned, as nearly all of the protocol are. */
  static DescribedType composite(int code, @Nullable Object... fields) {
    return described(
        code,
        Stream.of(fields)
            .map(field -> field instanceof Integer number ? UnsignedInteger.valueOf(number) : field)
            .toList());
  }

  static int code(Object described) {
    return ((Number) ((DescribedType) described).getDescriptor()).intValue();
  }

  static @Nullable Object field(Object composite, int index) {
    List<?> fields = (List<?>) ((DescribedType) composite).getDescribed();
    return index < fields.size() ? fields.get(index) : null;
  }

  static long number(Object composite, int index, long ifAbsent) {
    return field(composite, index) instanceof Number number ? number.longValue() : ifAbsent;
  }

  /** The section with a binary body. */
  static Bytes data(Bytes body) {
    return new Bytes().int32(0x005375b0).int32(body.size()).add(body);
  }

  static synchronized Bytes encode(Object value) {
    ENCODER.setByteBuffer(BUFFER.clear());
    ENCODER.writeObject(value);
    return new Bytes().add(Arrays.copyOf(BUFFER.array(), BUFFER.position()));
  }

  static synchronized Object decode(ByteBuffer bytes) {
    DECODER.setByteBuffer(bytes);
    return DECODER.readObject();
  }
}
