package io.quorate.raftqueue.queue.storage;

import io.quorate.log.v1.PageRecord;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Writes no pages, so all messages stay in memory. */
public class NoPages implements Pages {
  @Override
  public void write(List<PageRecord> records, Consumer<@Nullable List<Extent>> done) {
    done.accept(null);
  }

  @Override
  public @Nullable List<Extent> writeNow(List<PageRecord> records) {
    return null;
  }

  @Override
  public void read(List<Extent> extents, Consumer<List<PageRead>> done) {
    throw unsupported();
  }

  @Override
  public void readParts(List<Part> parts, Consumer<List<PageRead>> done) {
    throw unsupported();
  }

  @Override
  public void copy(List<Extent> extents, Consumer<List<@Nullable Extent>> done) {
    throw unsupported();
  }

  @Override
  public void release(Extent extent) {}

  @Override
  public List<Extent> extentsToMove() {
    return List.of();
  }

  @Override
  public PageFile openSnapshotFile(String name) throws IOException {
    throw new IOException("cannot restore page file " + name + " without paging");
  }

  @Override
  public Extent useExtent(PageFile file, long offset, int length) {
    throw unsupported();
  }

  @Override
  public Pin pin() {
    return new Pin() {
      @Override
      public void attach(PageFile file, String directory) {
        throw unsupported();
      }

      @Override
      public void close() {}
    };
  }

  @Override
  public long usedBytes() {
    return 0;
  }

  @Override
  public long releasedBytes() {
    return 0;
  }

  @Override
  public int fileCount() {
    return 0;
  }

  @Override
  public void close() {}

  private static IllegalStateException unsupported() {
    return new IllegalStateException("paging is disabled");
  }
}
