package io.quorate.raftqueue.queue.storage.disk;

import io.quorate.log.v1.PageRecord;
import io.quorate.raftqueue.queue.storage.Pages;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The page files of a backup. It changes nothing, and reads on the thread of its caller. */
public final class ReadOnlyPages implements Pages {

  private record Named(String name) implements PageFile {}

  private final Path directory;

  public ReadOnlyPages(Path directory) {
    this.directory = directory;
  }

  @Override
  public PageFile openSnapshotFile(String name) {
    return new Named(name);
  }

  @Override
  public Extent useExtent(PageFile file, long offset, int length) {
    return new Extent(file, offset, length);
  }

  @Override
  public void read(List<Extent> extents, Consumer<List<PageRead>> done) {
    done.accept(extents.stream().map(this::read).toList());
  }

  private PageRead read(Extent extent) {
    try (RandomAccessFile file =
        new RandomAccessFile(directory.resolve(extent.file().name()).toFile(), "r")) {
      byte[] bytes = new byte[extent.length()];
      file.seek(extent.offset());
      file.readFully(bytes);
      return new PageRead(PageFormat.decode(bytes), "");
    } catch (IOException e) {
      return new PageRead(null, e.toString());
    }
  }

  @Override
  public void write(List<PageRecord> records, Consumer<@Nullable List<Extent>> done) {
    done.accept(null);
  }

  @Override
  public @Nullable List<Extent> writeNow(List<PageRecord> records) {
    return null;
  }

  @Override
  public void copy(List<Extent> extents, Consumer<List<@Nullable Extent>> done) {
    NONE.copy(extents, done);
  }

  @Override
  public void release(Extent extent) {}

  @Override
  public List<Extent> extentsToMove() {
    return List.of();
  }

  @Override
  public Pin pin() {
    return NONE.pin();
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
}
