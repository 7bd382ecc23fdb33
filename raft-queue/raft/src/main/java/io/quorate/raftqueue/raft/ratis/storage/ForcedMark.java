package io.quorate.raftqueue.raft.ratis.storage;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.zip.CRC32C;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file that names the last forced entry of the open log segment. If a disk loses the last write,
 * the segment looks as if that write had never begun, and only this file shows the loss.
 *
 * <p>The mark is written after each force and is never forced itself. So a power cut may leave an
 * older mark or none, which proves less but nothing false. Not thread-safe.
 */
public final class ForcedMark implements Closeable {
  /** In the directory of the log. Has a term, an index and their checksum. */
  static final String FILE = "last-forced";

  private static final Logger LOG = LoggerFactory.getLogger(ForcedMark.class);
  private static final int CHECKED_BYTES = 2 * Long.BYTES;
  private static final int BYTES = CHECKED_BYTES + Integer.BYTES;

  private final FileChannel file;
  private final ByteBuffer buffer = ByteBuffer.allocate(BYTES);

  public ForcedMark(Path segment) throws IOException {
    file =
        FileChannel.open(
            segment.resolveSibling(FILE), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
  }

  /** Never fails, because the entry is durable without its mark. */
  public void set(long term, long index) {
    buffer.clear().putLong(term).putLong(index);
    buffer.putInt(checksum(buffer)).flip();
    try {
      file.write(buffer, 0);
    } catch (IOException e) {
      LOG.debug("entry {} is not marked as forced: {}", index, e.toString());
    }
  }

  /** Returns the marked entry; one before all others if there is no intact mark. */
  static TermIndex read(Path logDirectory) throws IOException {
    Path path = logDirectory.resolve(FILE);
    if (!Files.exists(path) || Files.size(path) != BYTES) {
      return TermIndex.INITIAL_VALUE;
    }
    ByteBuffer mark = ByteBuffer.wrap(Files.readAllBytes(path));
    return mark.getInt(CHECKED_BYTES) == checksum(mark)
        ? TermIndex.valueOf(mark.getLong(0), mark.getLong(Long.BYTES))
        : TermIndex.INITIAL_VALUE;
  }

  private static int checksum(ByteBuffer mark) {
    CRC32C checksum = new CRC32C();
    checksum.update(mark.slice(0, CHECKED_BYTES));
    return (int) checksum.getValue();
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
