package io.quorate.streams.protocol;

import io.quorate.frontend.wire.OctetText;
import io.quorate.frontend.wire.WireWriter;
import java.util.Collection;
import java.util.Map;
import java.util.function.IntConsumer;

/** Writes one frame, field by field. Nothing else may be written before {@link #end}. */
public final class FrameWriter {

  /** Size, key and version, and the fixed fields of any command. */
  public static final int OVERHEAD = 65;

  /** Magic number 5 and version 0. */
  private static final int CHUNK_FORMAT = 0x50;

  private final WireWriter out;
  private final int start;
  private IntConsumer codeListener = code -> {};

  /**
   * @param key of a {@link Command}, with {@link Command#RESPONSE} in a response
   */
  public FrameWriter(WireWriter out, int key, int version) {
    this.out = out;
    this.start = out.position();
    out.putInt(0);
    out.putShort(key);
    out.putShort(version);
  }

  public FrameWriter uint8(int value) {
    out.putByte(value);
    return this;
  }

  public FrameWriter uint16(int value) {
    out.putShort(value);
    return this;
  }

  public FrameWriter int32(int value) {
    out.putInt(value);
    return this;
  }

  public FrameWriter int64(long value) {
    out.putLong(value);
    return this;
  }

  /** Tells a listener the number of each code that is written. */
  public FrameWriter onCode(IntConsumer listener) {
    codeListener = listener;
    return this;
  }

  public FrameWriter code(Code code) {
    codeListener.accept(code.number());
    return uint16(code.number());
  }

  /** A longer text than the protocol allows is cut. */
  public FrameWriter text(String text) {
    byte[] octets = OctetText.encode(OctetText.truncate(text, Short.MAX_VALUE));
    out.putShort(octets.length);
    out.putBytes(octets, 0, octets.length);
    return this;
  }

  public FrameWriter texts(Collection<String> texts) {
    int32(texts.size());
    texts.forEach(this::text);
    return this;
  }

  public FrameWriter properties(Map<String, String> properties) {
    int32(properties.size());
    properties.forEach((key, value) -> text(key).text(value));
    return this;
  }

  public FrameWriter chunk(Chunk chunk) {
    uint8(CHUNK_FORMAT).uint8(0); // of messages, not of stored offsets
    uint16(chunk.entries()).int32(chunk.records()).int64(chunk.timeMs());
    int64(1); // the epoch of the writer, which no client reads
    int64(chunk.firstOffset()).int32(chunk.crc()).int32(chunk.data().size());
    int64(0); // sizes of the trailer and of the Bloom filter
    chunk.data().asReadOnlyByteBufferList().forEach(out::putBytes); // one buffer would be a copy
    return this;
  }

  public void end() {
    out.setInt(start, out.position() - start - Integer.BYTES);
  }
}
