package io.quorate.raftqueue.queue.storage.disk;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.ChunkRecord;
import io.quorate.log.v1.PageFileRecord;
import io.quorate.log.v1.PageLocation;
import io.quorate.log.v1.SnapshotRecord;
import io.quorate.raftqueue.fetch.Range;
import io.quorate.raftqueue.queue.storage.KeptMessages;
import io.quorate.raftqueue.queue.storage.Places;
import io.quorate.raftqueue.queue.storage.SnapshotWriter;
import io.quorate.raftqueue.queue.storage.disk.StoredChunk.Location;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Turns a leader's snapshot file into a snapshot of this replica. It keeps all that the file says,
 * except where the messages are: those that the replica has stay in its own page files, and only
 * the records with other messages are fetched. For one thread, and for one snapshot.
 */
public final class SnapshotComposer {
  /** The leader's page files. */
  @FunctionalInterface
  public interface Source {
    /** Writes these ranges one after the other into a new file, and forces it to disk. */
    void fetch(List<Range> ranges, Path target) throws IOException;
  }

  @FunctionalInterface
  private interface Visitor {
    /**
     * @param places of the record's messages; empty unless it is a chunk that has pages
     */
    void visit(SnapshotRecord record, Places<Location> places) throws IOException;
  }

  /** What an interruption loses at most, apart from one large message. */
  private static final long FILE_BYTES = 8 << 20;

  private static final Path MISSING = Path.of(PageDirectory.MISSING);

  private final Path snapshot;
  private final long index;
  private final KeptMessages kept;
  private final FetchedPages fetched;
  private final Holdings holdings = new Holdings();

  /** The leader's records that are to be fetched, in the order of its disk, and who needs each. */
  private final NavigableMap<Location, List<StoredChunk>> lacking =
      new TreeMap<>(Comparator.comparing(Location::file).thenComparingLong(Location::offset));

  /**
   * @param snapshot the leader's file, of level 4 or higher
   * @param kept of an entry that is not before {@code index}. Other messages are not fetched
   */
  public SnapshotComposer(Path snapshot, long index, KeptMessages kept, FetchedPages fetched) {
    this.snapshot = snapshot;
    this.index = index;
    this.kept = kept;
    this.fetched = fetched;
  }

  /** Takes the chunks of this replica's present state, whose page files are in a directory. */
  public void addOwn(Path chunks, Path directory) throws IOException {
    read(
        chunks,
        directory,
        (record, places) -> {
          if (places.end() > 0 && places.pages().stream().allMatch(SnapshotComposer::exists)) {
            holdings.add(stored(record.getChunk(), places));
          }
        });
  }

  private static boolean exists(Location page) {
    return page.file().toFile().length() >= page.offset() + page.length();
  }

  private static StoredChunk stored(ChunkRecord chunk, Places<Location> places) {
    return new StoredChunk(chunk.getQueueId(), chunk.getFirstPosition(), places);
  }

  /** Finds the records that this replica lacks, and returns their bytes. */
  public long plan() throws IOException {
    fetched.addTo(holdings);
    read(snapshot, Path.of(""), (record, places) -> plan(record.getChunk(), places));
    return lacking.keySet().stream().mapToLong(Location::length).sum();
  }

  private void plan(ChunkRecord chunk, Places<Location> wanted) {
    if (!isKept(chunk, wanted)) {
      return;
    }
    Places<Location> found = holdings.find(chunk.getQueueId(), chunk.getFirstPosition(), wanted);
    Set<Location> pages = new HashSet<>();
    for (int slot = 0; slot < wanted.end(); slot++) {
      Location page = wanted.page(slot);
      if (page != null && found.page(slot) == null && !page.file().equals(MISSING)) {
        pages.add(page);
      }
    }
    if (!pages.isEmpty()) {
      StoredChunk needy = stored(chunk, wanted);
      pages.forEach(page -> lacking.computeIfAbsent(page, same -> new ArrayList<>(1)).add(needy));
    }
  }

  private boolean isKept(ChunkRecord chunk, Places<Location> places) {
    long first = chunk.getFirstPosition();
    return places.end() > 0 && kept.mayHaveAny(chunk.getQueueId(), first, first + places.end());
  }

  /** Fetches what {@link #plan} has found. */
  public void fetch(Source source) throws IOException {
    while (!lacking.isEmpty()) {
      Path file = fetched.newFile(index);
      Map<Location, Location> moved = new HashMap<>();
      Set<StoredChunk> needy = new LinkedHashSet<>();
      List<Range> ranges = new ArrayList<>();
      for (long bytes = 0; bytes < FILE_BYTES && !lacking.isEmpty(); ) {
        Map.Entry<Location, List<StoredChunk>> next = lacking.pollFirstEntry();
        Location page = next.getKey();
        needy.addAll(next.getValue());
        moved.put(page, new Location(file, bytes, page.length(), page.messages()));
        append(ranges, new Range(page.file().toString(), page.offset(), page.length()));
        bytes += page.length();
      }
      source.fetch(ranges, file);
      List<StoredChunk> chunks = needy.stream().map(chunk -> chunk.movedTo(moved)).toList();
      fetched.onWritten(file, chunks);
      chunks.forEach(holdings::add);
    }
  }

  private static void append(List<Range> ranges, Range next) {
    Range last = ranges.isEmpty() ? null : ranges.get(ranges.size() - 1);
    if (last != null
        && last.file().equals(next.file())
        && last.offset() + last.length() == next.offset()) {
      ranges.set(
          ranges.size() - 1, new Range(last.file(), last.offset(), last.length() + next.length()));
    } else {
      ranges.add(next);
    }
  }

  /**
   * Writes this replica's form of the snapshot, and links its page files into a new directory.
   *
   * @return the names there of the files that the replica had before the copy
   */
  public Set<String> write(Path file, Path attachments) throws IOException {
    Files.createDirectory(attachments);
    try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(file))) {
      Output output = new Output(new SnapshotWriter(out, true), attachments);
      byte[] trailer = read(snapshot, Path.of(""), output);
      output.writer.end();
      out.write(trailer);
      return output.ownFiles;
    }
  }

  private final class Output implements Visitor {
    private final SnapshotWriter writer;
    private final Path attachments;
    private final Map<Path, Integer> numbers = new HashMap<>();
    private final Set<String> ownFiles = new HashSet<>();

    Output(SnapshotWriter writer, Path attachments) {
      this.writer = writer;
      this.attachments = attachments;
    }

    @Override
    public void visit(SnapshotRecord record, Places<Location> places) throws IOException {
      SnapshotRecord.Builder own = record.toBuilder();
      writer.write(record.hasChunk() ? own.setChunk(relocate(record.getChunk(), places)) : own);
    }

    private ChunkRecord.Builder relocate(ChunkRecord chunk, Places<Location> wanted)
        throws IOException {
      ChunkRecord.Builder own = chunk.toBuilder().clearPage().clearPages().clearPlaces();
      if (!isKept(chunk, wanted)) {
        return own.setIsShed(true);
      }
      Places<Location> found = holdings.find(chunk.getQueueId(), chunk.getFirstPosition(), wanted);
      for (int slot = 0; slot < wanted.end(); slot++) {
        Location page = wanted.page(slot);
        if (page != null && found.page(slot) == null) {
          if (!page.file().equals(MISSING)) {
            throw new IOException("the record " + page + " was not fetched");
          }
          found.put(slot, page, wanted.recordSlot(slot)); // it is repaired like any damage
        }
      }
      for (Location page : found.pages()) {
        own.addPages(page.toRecord(number(page.file())));
      }
      return own.setPlaces(ByteString.copyFrom(found.encode()));
    }

    private int number(Path file) throws IOException {
      Integer known = numbers.get(file);
      if (known != null) {
        return known;
      }
      int number = numbers.size();
      numbers.put(file, number);
      String name = PageDirectory.MISSING;
      if (!file.equals(MISSING)) {
        name = PageDirectory.name(number + 1L);
        Files.createLink(attachments.resolve(name), file);
        if (!fetched.has(file)) {
          ownFiles.add(name);
        }
      }
      writer.write(
          SnapshotRecord.newBuilder().setPageFile(PageFileRecord.newBuilder().setName(name)));
      return number;
    }
  }

  /** Passes all records but the names of files and the end, and returns the bytes after the end. */
  private static byte[] read(Path file, Path directory, Visitor visitor) throws IOException {
    List<Path> files = new ArrayList<>();
    Map<Location, Location> known = new HashMap<>(); // many chunks may name one page
    Function<PageLocation, Location> locate =
        page -> known.computeIfAbsent(Location.of(page, files.get(page.getFile())), same -> same);
    Places<Location> none = new Places<>();
    try (InputStream in = new BufferedInputStream(Files.newInputStream(file))) {
      while (true) {
        SnapshotRecord record = SnapshotRecord.parseDelimitedFrom(in);
        if (record == null
            || record.hasSharedPage()
            || record.getChunk().getSharedSlotsCount() > 0) {
          throw new IOException("expected a complete snapshot of level 4 in " + file);
        }
        if (record.hasEnd()) {
          return in.readAllBytes();
        }
        if (record.hasPageFile()) {
          files.add(directory.resolve(record.getPageFile().getName()));
        } else {
          visitor.visit(
              record, record.hasChunk() ? StoredChunk.placesOf(record.getChunk(), locate) : none);
        }
      }
    }
  }
}
