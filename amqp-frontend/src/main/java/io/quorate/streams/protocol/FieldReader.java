package io.quorate.streams.protocol;

import com.google.protobuf.ByteString;
import io.quorate.frontend.wire.OctetText;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads the fields of a frame, or the entries of a chunk. Throws {@link FrameException} where a
 * field goes beyond the end, and never allocates more than is left.
 */
public final class FieldReader {

  /** Type, number of records, unpacked size and size. */
  static final int SUB_BATCH_HEADER = 11;

  private final ByteBuffer in;

  public FieldReader(ByteBuffer in) {
    this.in = in;
  }

  public int remaining() {
    return in.remaining();
  }

  /** The bytes that are not read yet, without a copy. */
  public ByteBuffer rest() {
    return in.slice();
  }

  private void require(long octets) {
    if (octets > in.remaining()) {
      throw FrameException.unknown("expected %d more octets, got %d", octets, in.remaining());
    }
  }

  public int uint8() {
    require(1);
    return in.get() & 0xff;
  }

  public int uint16() {
    require(Short.BYTES);
    return in.getShort() & 0xffff;
  }

  public int int32() {
    require(Integer.BYTES);
    return in.getInt();
  }

  public long int64() {
    require(Long.BYTES);
    return in.getLong();
  }

  /**
   * The length of an array.
   *
   * @param minOctets of each element
   */
  public int count(int minOctets) {
    int count = int32();
    require(Integer.toUnsignedLong(count) * minOctets);
    return count;
  }

  /** The protocol's null is read as the empty text. */
  public String text() {
    byte[] octets = octets((short) uint16());
    return OctetText.decode(octets, 0, octets.length);
  }

  /** A text as it was sent, or the protocol's null. */
  public @Nullable ByteString optionalText() {
    int size = (short) uint16();
    if (size < 0) {
      return null;
    }
    require(size);
    return ByteString.copyFrom(in, size);
  }

  public byte[] bytes() {
    return octets(int32());
  }

  private byte[] octets(int size) {
    require(size);
    byte[] octets = new byte[Math.max(0, size)];
    in.get(octets);
    return octets;
  }

  public List<String> texts() {
    List<String> texts = new ArrayList<>();
    for (int left = count(Short.BYTES); left > 0; left--) {
      texts.add(text());
    }
    return texts;
  }

  /** Clients leave out a last map that is empty. */
  public Map<String, String> properties() {
    Map<String, String> properties = new LinkedHashMap<>();
    for (int left = in.hasRemaining() ? count(2 * Short.BYTES) : 0; left > 0; left--) {
      properties.put(text(), text());
    }
    return properties;
  }

  // ---- entries: a message behind its size, or a sub-batch, whose first bit is set

  /** The size of the next entry with its header, all of which is there. Reads nothing. */
  public int entrySize() {
    require(Integer.BYTES);
    int first = in.getInt(in.position());
    long size = (long) Integer.BYTES + first;
    if (first < 0) {
      require(SUB_BATCH_HEADER);
      size = SUB_BATCH_HEADER + Integer.toUnsignedLong(in.getInt(in.position() + 7));
    }
    require(size);
    return (int) size;
  }

  /** The number of messages in the next entry; call {@link #entrySize} first. Reads nothing. */
  public int entryRecords() {
    return in.get(in.position()) >= 0 ? 1 : in.getShort(in.position() + 1) & 0xffff;
  }

  public void skip(int octets) {
    in.position(in.position() + octets);
  }

  public void copy(byte[] target, int offset, int octets) {
    in.get(target, offset, octets);
  }
}
