package io.quorate.raftqueue.queue.storage.disk;

import io.quorate.raftqueue.queue.storage.NoPages;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;

/** The page files of a backup. It changes nothing, and reads on the thread of its caller. */
public final class ReadOnlyPages extends NoPages {

  private record Named(String name) implements PageFile {}

  /** Reads a whole range of a page file. */
  public interface Ranges {
    byte[] read(String file, long offset, int length) throws IOException;
  }

  private final Ranges files;

  public ReadOnlyPages(Ranges files) {
    this.files = files;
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
    try {
      byte[] bytes = files.read(extent.file().name(), extent.offset(), extent.length());
      return new PageRead(PageFormat.decode(bytes), "");
    } catch (IOException e) {
      return new PageRead(null, e.toString());
    }
  }
}
