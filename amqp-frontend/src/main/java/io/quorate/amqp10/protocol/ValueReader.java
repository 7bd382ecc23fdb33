package io.quorate.amqp10.protocol;

import com.google.protobuf.ByteString;
import io.quorate.frontend.wire.OctetText;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Date;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Reads values (specification 1.2 and 1.6) as Java objects:
 *
 * <pre>
 * null  Boolean  Byte  Short  Integer  Long  Float  Double   as in Java
 * ubyte ushort uint ulong   {@link Unsigned}    char, decimals  {@link Opaque}
 * timestamp  Date           uuid    UUID        binary          ByteString
 * string     String, see {@link OctetText}      symbol          {@link Symbol}
 * list       List           map     Map         array           {@link ArrayValue}
 * described  {@link Described}
 * </pre>
 *
 * <p>Values nest {@value #MAX_DEPTH} deep at most. Invariant: memory is proportional to the octets
 * read, whatever sizes and counts they announce.
 */
public final class ValueReader {

  static final int MAX_DEPTH = 32;

  static final int DESCRIBED = 0x00;
  static final int NULL = 0x40;

  /** Comparing two maps looks each key up twice, so each map in a key doubles the work. */
  private static final int MAX_KEY_DEPTH = 4;

  /** A hash table searches keys of one hash one by one, unless they have an order as texts do. */
  private static final int MAX_KEYS_OF_A_HASH = 16;

  private static final int MAX_SHARED_DESCRIPTOR_OCTETS = 260;

  private final ByteBuffer in;
  private int keyDepth;
  private int depth;

  /**
   * @param in read from its position to its limit, which moves it
   */
  public ValueReader(ByteBuffer in) {
    this.in = in;
  }

  static EndpointException malformed(String text, Object... values) {
    return EndpointException.connection(Condition.DECODE_ERROR, text, values);
  }

  public boolean hasRemaining() {
    return in.hasRemaining();
  }

  /** Where the next value begins. */
  public int position() {
    return in.position();
  }

  public @Nullable Object value() {
    return value(octet());
  }

  @Nullable Object value(int code) {
    return switch (code) {
      case DESCRIBED -> described();
      case NULL -> null;
      case 0x41 -> true;
      case 0x42 -> false;
      case 0x56 -> octet() != 0;
      case 0x50 -> Unsigned.octet(octet());
      case 0x60 -> new Unsigned(16, shortUint());
      case 0x43 -> Unsigned.ofInt(0);
      case 0x52 -> Unsigned.ofInt(octet());
      case 0x70 -> Unsigned.ofInt(uint());
      case 0x44 -> Unsigned.ofLong(0);
      case 0x53 -> Unsigned.ofLong(octet());
      case 0x80 -> Unsigned.ofLong(ulong());
      case 0x51 -> (byte) octet();
      case 0x61 -> (short) shortUint();
      case 0x54 -> (int) (byte) octet();
      case 0x71 -> (int) uint();
      case 0x55 -> (long) (byte) octet();
      case 0x81 -> ulong();
      case 0x72 -> Float.intBitsToFloat((int) uint());
      case 0x82 -> Double.longBitsToDouble(ulong());
      case 0x83 -> new Date(ulong());
      case 0x98 -> new UUID(ulong(), ulong());
      case 0x73, 0x74 -> new Opaque(code, binary(4));
      case 0x84 -> new Opaque(code, binary(8));
      case 0x94 -> new Opaque(code, binary(16));
      case 0xa0 -> binary(octet());
      case 0xb0 -> binary(length());
      case 0xa1 -> text(octet());
      case 0xb1 -> text(length());
      case 0xa3 -> new Symbol(text(octet()));
      case 0xb3 -> new Symbol(text(length()));
      case 0x45 -> List.of();
      case 0xc0, 0xd0 -> list(code == 0xd0);
      case 0xc1, 0xd1 -> map(code == 0xd1);
      case 0xe0, 0xf0 -> array(code == 0xf0);
      default -> throw malformed("unknown type 0x%02x", code);
    };
  }

  private Described described() {
    descend();
    Described value = new Described(value(), value());
    depth--;
    return value;
  }

  private List<@Nullable Object> list(boolean isWide) {
    int outer = enter(isWide);
    int count = count(isWide);
    List<@Nullable Object> elements = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      elements.add(value());
    }
    leave(outer);
    return Collections.unmodifiableList(elements);
  }

  private Map<Object, @Nullable Object> map(boolean isWide) {
    int outer = enter(isWide);
    int count = count(isWide);
    if (count % 2 != 0) {
      throw malformed("a map of %d keys and values: expected an even number", count);
    }
    Map<Object, @Nullable Object> entries = new LinkedHashMap<>();
    Map<Integer, Integer> keysByHash = new HashMap<>();
    for (int i = 0; i < count; i += 2) {
      Object key = key();
      if (!(key instanceof String || key instanceof Symbol)
          && keysByHash.merge(key.hashCode(), 1, Integer::sum) > MAX_KEYS_OF_A_HASH) {
        throw malformed("a map: expected at most %d keys with one hash", MAX_KEYS_OF_A_HASH);
      }
      entries.put(key, value());
    }
    leave(outer);
    return Collections.unmodifiableMap(entries);
  }

  private Object key() {
    if (++keyDepth > MAX_KEY_DEPTH) {
      throw malformed("keys of maps nested more than %d deep", MAX_KEY_DEPTH);
    }
    Object key = value();
    keyDepth--;
    if (key == null) {
      throw malformed("a key of a map is null");
    }
    return key;
  }

  /** All elements of an array have it, so whatever walks over them passes it once for each. */
  private @Nullable Object sharedDescriptor() {
    int start = in.position();
    int code = octet();
    if (code != DESCRIBED && code < 0xc0) {
      Object descriptor = value(code);
      if (in.position() - start <= MAX_SHARED_DESCRIPTOR_OCTETS) {
        return descriptor;
      }
    }
    throw malformed("the descriptor of an array: expected a number or a short name");
  }

  private ArrayValue array(boolean isWide) {
    int outer = enter(isWide);
    int count = isWide ? length() : octet();
    int code = octet();
    Object descriptor = null;
    boolean isDescribed = code == DESCRIBED;
    if (isDescribed) {
      descriptor = sharedDescriptor();
      code = octet();
    }
    if (count > 0 && code >>> 4 == 4) {
      // any number of them would take no octets, but memory here
      throw malformed("an array of type 0x%02x: expected a type with octets", code);
    }
    List<@Nullable Object> elements = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      Object element = value(code);
      elements.add(isDescribed ? new Described(descriptor, element) : element);
    }
    leave(outer);
    return new ArrayValue(Collections.unmodifiableList(elements));
  }

  /**
   * The octets of a binary value or a text, as far as they are there, and none of null; null if the
   * value has another type.
   */
  public @Nullable ByteString octets() {
    int code = octet();
    return switch (code) {
      case NULL -> ByteString.EMPTY;
      case 0xa0, 0xa1, 0xa3 -> binary(Math.min(octet(), in.remaining()));
      case 0xb0, 0xb1, 0xb3 -> binary(Math.min(length(), in.remaining()));
      default -> null;
    };
  }

  /** Moves behind a value without reading what is in it. */
  void skip() {
    skip(octet());
  }

  private void skip(int code) {
    switch (code >>> 4) {
      case 0x0 -> {
        descend();
        skip();
        skip();
        depth--;
      }
      case 0x4 -> {
        // no octets
      }
      case 0x5, 0x6, 0x7, 0x8, 0x9 -> skipOctets(1 << ((code >>> 4) - 5));
      case 0xa, 0xc, 0xe -> skipOctets(octet());
      case 0xb, 0xd, 0xf -> skipOctets(length());
      default -> throw malformed("unknown type 0x%02x", code);
    }
  }

  private void skipOctets(int count) {
    require(count);
    in.position(in.position() + count);
  }

  // ---- compound values

  private void descend() {
    if (++depth > MAX_DEPTH) {
      throw malformed("values nested more than %d deep", MAX_DEPTH);
    }
  }

  /** Reads the size of a compound value and limits reading to it, until {@link #leave}. */
  int enter(boolean isWide) {
    descend();
    int size = isWide ? length() : octet();
    require(size);
    int outer = in.limit();
    in.limit(in.position() + size);
    return outer;
  }

  /** Reads the number of elements, which take an octet each at least. */
  int count(boolean isWide) {
    int count = isWide ? length() : octet();
    require(count);
    return count;
  }

  /** Moves behind the compound value, and restores the limit that {@link #enter} returned. */
  void leave(int outer) {
    in.position(in.limit());
    in.limit(outer);
    depth--;
  }

  // ---- octets

  int octet() {
    require(1);
    return in.get() & 0xff;
  }

  int shortUint() {
    require(2);
    return in.getShort() & 0xffff;
  }

  long uint() {
    require(4);
    return in.getInt() & 0xffff_ffffL;
  }

  long ulong() {
    require(8);
    return in.getLong();
  }

  /** A length or a count of 32 bits. */
  int length() {
    long length = uint();
    if (length > Integer.MAX_VALUE) {
      throw malformed("a length of %d octets, but %d are left", length, in.remaining());
    }
    return (int) length;
  }

  ByteString binary(int length) {
    require(length);
    return ByteString.copyFrom(in, length);
  }

  String text(int length) {
    require(length);
    String text;
    if (in.hasArray()) {
      text = OctetText.decode(in.array(), in.arrayOffset() + in.position(), length);
      in.position(in.position() + length);
    } else {
      byte[] octets = new byte[length];
      in.get(octets);
      text = OctetText.decode(octets, 0, length);
    }
    return text;
  }

  private void require(int octets) {
    if (in.remaining() < octets) {
      throw malformed("a value needs %d octets, but %d are left", octets, in.remaining());
    }
  }
}
