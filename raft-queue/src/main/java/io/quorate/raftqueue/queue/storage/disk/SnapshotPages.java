package io.quorate.raftqueue.queue.storage.disk;

import io.quorate.log.v1.PageLocation;
import io.quorate.log.v1.SnapshotRecord;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The records of one page file that a snapshot needs. Only these can be verified, since a file
 * keeps a damaged record after its repair.
 */
public final class SnapshotPages {

  // Arrays, because below level 4 each shared message is a record.
  private long[] offsets = new long[16];
  private int[] lengths = new int[16];
  private int count;

  private SnapshotPages() {}

  /**
   * Reads the snapshot of a shard. Returns the records by the name of their file.
   *
   * @param onShed runs for each chunk whose messages the replica has given up
   */
  public static Map<String, SnapshotPages> of(Path snapshot, Runnable onShed) throws IOException {
    Set<PageLocation> shared = new HashSet<>();
    Map<String, SnapshotPages> byName = new HashMap<>();
    List<SnapshotPages> byNumber = new ArrayList<>();
    try (InputStream in = new BufferedInputStream(Files.newInputStream(snapshot))) {
      SnapshotRecord record;
      while ((record = SnapshotRecord.parseDelimitedFrom(in)) != null && !record.hasEnd()) {
        if (record.hasPageFile()) {
          byNumber.add(
              byName.computeIfAbsent(record.getPageFile().getName(), name -> new SnapshotPages()));
        } else if (record.getChunk().getIsShed()) {
          onShed.run();
        } else if (record.getChunk().getPagesCount() > 0) {
          for (PageLocation page : record.getChunk().getPagesList()) {
            if (shared.add(page)) {
              byNumber.get(page.getFile()).add(page);
            }
          }
        } else if (record.hasChunk() || record.hasSharedPage()) {
          PageLocation page =
              record.hasChunk() ? record.getChunk().getPage() : record.getSharedPage().getPage();
          byNumber.get(page.getFile()).add(page);
        }
      }
    }
    return byName;
  }

  private void add(PageLocation page) {
    if (count == offsets.length) {
      offsets = Arrays.copyOf(offsets, 2 * count);
      lengths = Arrays.copyOf(lengths, 2 * count);
    }
    offsets[count] = page.getOffset();
    lengths[count] = page.getLength();
    count++;
  }

  /** Returns the offsets of the records that are damaged or missing in a file. */
  public Set<Long> findDamaged(Path file) throws IOException {
    Set<Long> damaged = new HashSet<>();
    if (Files.notExists(file)) {
      Arrays.stream(offsets, 0, count).forEach(damaged::add);
      return damaged;
    }
    byte[] buffer = new byte[64 << 10];
    try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
      for (int i = 0; i < count; i++) {
        in.seek(offsets[i]);
        if (!PageFormat.isIntact(in, lengths[i], buffer)) {
          damaged.add(offsets[i]);
        }
      }
    }
    return damaged;
  }
}
