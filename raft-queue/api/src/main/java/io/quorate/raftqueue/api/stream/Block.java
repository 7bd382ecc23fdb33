package io.quorate.raftqueue.api.stream;

import com.google.protobuf.ByteString;
import io.quorate.message.v1.Message;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;

/**
 * What one Raft entry has appended to one stream: the unit that segment files store and that
 * readers get. It has the same bytes on all replicas. Immutable; {@link BlockBuilder} makes one.
 *
 * <pre>
 *  0  4  CRC-32C of the rest of the header
 *  4  4  length of the block with its header
 *  8  1  version of this layout
 *  9  1  kind
 * 10  2  entries
 * 12  4  records
 * 16  8  offset of the first record
 * 24  8  time, in milliseconds since 1970
 * 32  4  CRC-32 of the data, as a chunk of the stream protocol has it
 * 36  4  number of filter hashes; then these, four bytes each, in ascending order
 *        the data: see {@link BlockEntries}
 * </pre>
 *
 * Numbers are big endian. A <em>record</em> has one offset. An <em>entry</em> is one record, or a
 * sub-batch of them.
 */
public final class Block {

  /** What the entries contain. */
  public enum Kind {
    /** What a publisher of the stream protocol has sent: AMQP 1.0 messages, and sub-batches. */
    ENTRIES,
    /** A {@link Message} each. */
    MESSAGES
  }

  /** The bytes are no block, or not those that were written. */
  public static final class DamagedException extends IOException {
    private static final long serialVersionUID = 1L;

    DamagedException(String problem, Object expected, Object got) {
      super("damaged block: %s: expected %s, got %s".formatted(problem, expected, got));
    }
  }

  /** The header without its filter hashes. */
  public static final int FIXED_HEADER_BYTES = 40;

  /** A chunk of the stream protocol counts its entries in two bytes. */
  public static final int MAX_ENTRIES = 65_535;

  private static final int VERSION = 1;
  private static final int FILTER_COUNT_AT = 36;

  /** What can be known of a block without its data. */
  public static final class Header {
    private final int checksum;
    private final int length;
    private final Kind kind;
    private final int entries;
    private final int records;
    private final long firstOffset;
    private final long timeMs;
    private final int dataCrc;

    /** Ascending; empty if no record has a filter value. */
    private final int[] filterHashes;

    private Header(ByteBuffer header) {
      checksum = header.getInt(0);
      length = header.getInt(4);
      kind = header.get(9) == 0 ? Kind.ENTRIES : Kind.MESSAGES;
      entries = header.getChar(10);
      records = header.getInt(12);
      firstOffset = header.getLong(16);
      timeMs = header.getLong(24);
      dataCrc = header.getInt(32);
      filterHashes = new int[header.getInt(FILTER_COUNT_AT)];
      for (int i = 0; i < filterHashes.length; i++) {
        filterHashes[i] = header.getInt(FIXED_HEADER_BYTES + Integer.BYTES * i);
      }
    }

    /** It covers {@link #dataCrc}, and so stands for the whole block. */
    public int checksum() {
      return checksum;
    }

    /** Of the block, with this header. */
    public int length() {
      return length;
    }

    public Kind kind() {
      return kind;
    }

    public long firstOffset() {
      return firstOffset;
    }

    /** The first offset of the next block. */
    public long nextOffset() {
      return firstOffset + records;
    }

    public long timeMs() {
      return timeMs;
    }

    /** Empty if no record has a filter value. */
    public List<Integer> filterHashes() {
      return Arrays.stream(filterHashes).boxed().toList();
    }

    /** Whether a reader with this filter wants the block. */
    public boolean passes(StreamFilter filter) {
      return filter.passes(filterHashes);
    }
  }

  private final Header header;
  private final ByteString headerBytes;
  private final ByteString data;

  private Block(Header header, ByteString headerBytes, ByteString data) {
    this.header = header;
    this.headerBytes = headerBytes;
    this.data = data;
  }

  /** The checksum that the stream protocol has for the data of a chunk. */
  public static int crc32(ByteString data) {
    CRC32 crc = new CRC32();
    data.asReadOnlyByteBufferList().forEach(crc::update);
    return (int) crc.getValue();
  }

  // ---- writing

  /**
   * @param filterHashes ascending
   */
  static Block of(
      Kind kind,
      int entries,
      int records,
      long firstOffset,
      long timeMs,
      int[] filterHashes,
      ByteString data) {
    int headerLength = FIXED_HEADER_BYTES + Integer.BYTES * filterHashes.length;
    ByteBuffer header =
        ByteBuffer.allocate(headerLength)
            .putInt(0)
            .putInt(headerLength + data.size())
            .put((byte) VERSION)
            .put((byte) (kind == Kind.ENTRIES ? 0 : 1))
            .putChar((char) entries)
            .putInt(records)
            .putLong(firstOffset)
            .putLong(timeMs)
            .putInt(crc32(data))
            .putInt(filterHashes.length);
    for (int hash : filterHashes) {
      header.putInt(hash);
    }
    header.putInt(0, checksum(header.flip()));
    return new Block(new Header(header), ByteString.copyFrom(header), data);
  }

  private static int checksum(ByteBuffer header) {
    CRC32C crc = new CRC32C();
    crc.update(header.duplicate().position(Integer.BYTES));
    return (int) crc.getValue();
  }

  // ---- reading

  /**
   * How many bytes {@link #readHeader} needs.
   *
   * @param bytes at least {@link #FIXED_HEADER_BYTES} from their position on, which stays
   */
  public static int headerLength(ByteBuffer bytes) throws DamagedException {
    require(bytes.remaining(), FIXED_HEADER_BYTES);
    int hashes = bytes.slice().getInt(FILTER_COUNT_AT);
    if (hashes < 0 || hashes > MAX_ENTRIES) {
      throw new DamagedException("filter hashes", "at most " + MAX_ENTRIES, hashes);
    }
    return FIXED_HEADER_BYTES + Integer.BYTES * hashes;
  }

  /** Reads and checks the header at the position of a buffer, which stays. */
  public static Header readHeader(ByteBuffer bytes) throws DamagedException {
    int length = headerLength(bytes);
    require(bytes.remaining(), length);
    ByteBuffer header = bytes.slice(bytes.position(), length);
    if (header.getInt(0) != checksum(header)) {
      throw new DamagedException("checksum of the header", header.getInt(0), checksum(header));
    }
    if (header.get(8) != VERSION) {
      throw new DamagedException("version", VERSION, header.get(8));
    }
    if (header.getInt(4) < length) {
      throw new DamagedException("length", "at least " + length, header.getInt(4));
    }
    return new Header(header);
  }

  /** Reads and checks the block with which some bytes begin. It shares them. */
  public static Block read(ByteString bytes) throws DamagedException {
    require(bytes.size(), FIXED_HEADER_BYTES);
    int headerLength = headerLength(bytes.substring(0, FIXED_HEADER_BYTES).asReadOnlyByteBuffer());
    require(bytes.size(), headerLength);
    ByteString headerBytes = bytes.substring(0, headerLength);
    Header header = readHeader(headerBytes.asReadOnlyByteBuffer());
    require(bytes.size(), header.length);
    ByteString data = bytes.substring(headerLength, header.length);
    int crc = crc32(data);
    if (crc != header.dataCrc) {
      throw new DamagedException("checksum of the data", header.dataCrc, crc);
    }
    return new Block(header, headerBytes, data);
  }

  /** Reads and checks whole blocks that follow each other. */
  public static List<Block> readAll(ByteString bytes) throws DamagedException {
    List<Block> blocks = new ArrayList<>();
    for (int position = 0; position < bytes.size(); ) {
      Block block = read(bytes.substring(position));
      blocks.add(block);
      position += block.length();
    }
    return blocks;
  }

  private static void require(int available, int needed) throws DamagedException {
    if (available < needed) {
      throw new DamagedException("it is cut off", needed + " bytes", available);
    }
  }

  public Header header() {
    return header;
  }

  /** Whether it has {@link #messages}; else {@link #data} has entries of the stream protocol. */
  public boolean hasMessages() {
    return header.kind == Kind.MESSAGES;
  }

  public long firstOffset() {
    return header.firstOffset;
  }

  /** How many offsets it takes. */
  public int records() {
    return header.records;
  }

  /** As {@link #records}, but a sub-batch counts as one. */
  public int entries() {
    return header.entries;
  }

  /** The CRC-32 of {@link #data}. */
  public int crc() {
    return header.dataCrc;
  }

  /** The first offset of the next block. */
  public long nextOffset() {
    return header.nextOffset();
  }

  /** When it was appended, in milliseconds since 1970; not before the block before it. */
  public long timeMs() {
    return header.timeMs;
  }

  public int length() {
    return header.length;
  }

  /**
   * Header and data. Large bodies are parts of their own, which all streams of a message share:
   * {@link ByteString#asReadOnlyByteBufferList} copies nothing.
   */
  public ByteString bytes() {
    return headerBytes.concat(data);
  }

  /** Without {@link #hasMessages}: as {@code AppendedEntries.data}. */
  public ByteString data() {
    return data;
  }

  /** With {@link #hasMessages}: one for each record. They share the bytes of the block. */
  public List<Message> messages() {
    if (header.kind != Kind.MESSAGES) {
      throw new IllegalStateException("expected a block of messages, got one of entries");
    }
    List<Message> messages = new ArrayList<>(header.records);
    for (BlockEntries entries = new BlockEntries(data, header.firstOffset); entries.next(); ) {
      messages.add(entries.message());
    }
    return messages;
  }

  @Override
  public String toString() {
    return "%s %d to %d".formatted(header.kind, header.firstOffset, nextOffset() - 1);
  }
}
