package io.quorate.raftqueue.queue.storage.disk;

import io.quorate.raftqueue.queue.storage.NoPages;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;

/** The page files of a backup. It changes nothing, and reads on the thread of its caller. */
public final class ReadOnlyPages extends NoPages {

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

  /** It reads whole records, so that any damage of a backup is found. */
  @Override
  public void readParts(List<Part> parts, Consumer<List<PageRead>> done) {
    done.accept(parts.stream().map(part -> part.of(read(part.extent()))).toList());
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
}
