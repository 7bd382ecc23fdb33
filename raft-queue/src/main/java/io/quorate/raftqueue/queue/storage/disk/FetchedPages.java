package io.quorate.raftqueue.queue.storage.disk;

import io.quorate.log.v1.FetchedList;
import io.quorate.raftqueue.queue.storage.KeptMessages;
import io.quorate.raftqueue.queue.storage.disk.StoredChunk.Location;
import io.quorate.raftqueue.system.DurableFiles;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The page files that a replica has fetched and not yet installed. Each has a list of its messages
 * beside it, which is written once the file is on disk. So a copy goes on after a crash, also from
 * another leader. The replica has acknowledged none of this, and may delete it at any time. For one
 * thread.
 */
public final class FetchedPages {
  private static final Logger LOG = LoggerFactory.getLogger(FetchedPages.class);
  private static final String PAGE = ".page";
  private static final String LIST = ".list";

  private final Path directory;

  public FetchedPages(Path directory) {
    this.directory = directory;
  }

  /** Returns the last entry of the newest snapshot that a file was fetched for; -1 without one. */
  public long index() throws IOException {
    return pageFiles().stream().mapToLong(FetchedPages::index).max().orElse(-1);
  }

  private static long index(Path file) {
    String name = file.getFileName().toString();
    return Long.parseLong(name.substring(0, name.indexOf('-')));
  }

  private List<Path> pageFiles() throws IOException {
    return DurableFiles.list(directory).stream()
        .filter(file -> file.getFileName().toString().matches("\\d{1,18}-.*\\.page"))
        .toList();
  }

  private static Path listOf(Path file) {
    return file.resolveSibling(file.getFileName().toString().replace(PAGE, LIST));
  }

  /**
   * Deletes the files that are unfinished or unused.
   *
   * @param needsRoom whether to delete those too of which an eighth is unused
   */
  public void keepOnly(KeptMessages kept, boolean needsRoom) throws IOException {
    for (Path file : pageFiles()) {
      long used =
          readList(file).stream()
              .filter(chunk -> chunk.isIn(kept))
              .flatMap(chunk -> chunk.pages.stream())
              .distinct()
              .mapToLong(Location::length)
              .sum();
      if (used <= (needsRoom ? Files.size(file) * 7 / 8 : 0)) {
        Files.deleteIfExists(listOf(file));
        Files.delete(file);
      }
    }
  }

  public long bytes() throws IOException {
    return pageFiles().stream().mapToLong(file -> file.toFile().length()).sum();
  }

  public void deleteAll() throws IOException {
    DurableFiles.delete(directory);
  }

  void addTo(Holdings holdings) throws IOException {
    for (Path file : pageFiles()) {
      readList(file).forEach(holdings::add);
    }
  }

  boolean has(Path file) {
    return file.startsWith(directory);
  }

  /** A list that a crash has left incomplete counts as empty. */
  private static List<StoredChunk> readList(Path file) {
    try {
      byte[] bytes = Files.readAllBytes(listOf(file));
      PageFormat.check(bytes);
      return FetchedList.parser()
          .parseFrom(bytes, PageFormat.HEADER, bytes.length - PageFormat.HEADER)
          .getChunksList()
          .stream()
          .map(
              chunk ->
                  new StoredChunk(
                      chunk.getQueueId(),
                      chunk.getFirstPosition(),
                      StoredChunk.decode(chunk, page -> Location.of(page, file))))
          .toList();
    } catch (IOException e) {
      LOG.debug("{} is fetched again: {}", file, e.toString());
      return List.of();
    }
  }

  /** Returns the path for a new file of the snapshot with this last entry. */
  Path newFile(long index) throws IOException {
    if (Files.notExists(directory)) {
      Files.createDirectory(directory); // fails if the replica has been removed
    }
    return directory.resolve(index + "-" + UUID.randomUUID() + PAGE);
  }

  /** The file is complete and forced. */
  void onWritten(Path file, List<StoredChunk> chunks) throws IOException {
    FetchedList.Builder list = FetchedList.newBuilder();
    chunks.forEach(chunk -> list.addChunks(chunk.toRecord()));
    try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(listOf(file)))) {
      PageFormat.encode(list.build(), out);
    }
  }
}
