package org.apache.ratis.server.raftlog.segmented;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/**
 * Reads one forced entry from the file of its segment, and does not cache it. Ratis's own loader
 * reads the whole file with three copies of each entry, and cannot read a file that still grows.
 */
final class SingleEntryLoader extends LogSegment.LogEntryLoader {
  private static final int MAX_VARINT_BYTES = 5;

  /** The JDK takes a buffer of the size of a read outside the heap. */
  private static final int READ_BYTES = 256 << 10;

  /** A file is renamed when its segment is closed, and again when it is truncated. */
  private static final int ATTEMPTS = 4;

  private final LogSegment segment;

  SingleEntryLoader(LogSegment segment) {
    segment.super(null);
    this.segment = segment;
  }

  @Override
  public LogEntryProto load(LogSegment.LogRecord record) throws IOException {
    Path path = segment.getFile().toPath();
    for (int attempt = 1; ; attempt++) {
      try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "r")) {
        return read(file, record);
      } catch (FileNotFoundException e) {
        if (attempt == ATTEMPTS) {
          throw e;
        }
        path = findFile();
      }
    }
  }

  /** The thread of the log renames a file some time after its segment has changed. */
  private Path findFile() throws IOException {
    Path expected = segment.getFile().toPath();
    long first = segment.getStartIndex();
    String names = "log_{inprogress_" + first + "," + first + "-*}";
    try (DirectoryStream<Path> files =
        Files.newDirectoryStream(expected.resolveSibling("."), names)) {
      Iterator<Path> found = files.iterator();
      return found.hasNext() ? found.next() : expected;
    }
  }

  private LogEntryProto read(RandomAccessFile file, LogSegment.LogRecord record)
      throws IOException {
    long offset = record.getOffset();
    int size = CodedInputStream.newInstance(read(file, offset, MAX_VARINT_BYTES)).readRawVarint32();
    if (size <= 0 || size > file.length() - offset) {
      throw damaged(record);
    }
    int start = CodedOutputStream.computeUInt32SizeNoTag(size);
    byte[] bytes = read(file, offset, start + size + Integer.BYTES);
    CRC32C checksum = new CRC32C();
    checksum.update(bytes, 0, start + size);
    if (ByteBuffer.wrap(bytes).getInt(start + size) != (int) checksum.getValue()) {
      throw damaged(record);
    }
    CodedInputStream in = UnsafeByteOperations.unsafeWrap(bytes, start, size).newCodedInput();
    in.enableAliasing(true);
    LogEntryProto entry = LogEntryProto.parseFrom(in);
    if (!TermIndex.valueOf(entry).equals(record.getTermIndex())) {
      throw damaged(record); // the file was purged meanwhile, and is used for a new segment
    }
    return entry;
  }

  private static byte[] read(RandomAccessFile file, long offset, int length) throws IOException {
    byte[] bytes = new byte[length];
    file.seek(offset);
    for (int done = 0; done < length; done += READ_BYTES) {
      file.readFully(bytes, done, Math.min(READ_BYTES, length - done));
    }
    return bytes;
  }

  private IOException damaged(LogSegment.LogRecord record) {
    return new IOException(
        "%s: expected the intact entry %s at byte %d"
            .formatted(segment.getFile(), record.getTermIndex(), record.getOffset()));
  }
}
