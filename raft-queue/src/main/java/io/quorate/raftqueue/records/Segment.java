package io.quorate.raftqueue.records;

import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A file of blocks and its index. Their names have the version of the format.
 *
 * @param number rises with each new segment
 */
record Segment(Path directory, long number) {

  private static final Pattern NAME = Pattern.compile("([0-9]{12})\\.(blocks|index)\\.v1");
  private static final String DRAFTS = "drafts";

  /** The oldest comes first. */
  static List<Segment> list(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .map(file -> NAME.matcher(file.getFileName().toString()))
          .filter(Matcher::matches)
          .map(name -> Long.parseLong(name.group(1)))
          .distinct()
          .sorted()
          .map(number -> new Segment(directory, number))
          .toList();
    }
  }

  Path blocks() {
    return file("blocks");
  }

  Path index() {
    return file("index");
  }

  private Path file(String part) {
    String digits = Long.toString(number);
    return directory.resolve("0".repeat(12 - digits.length()) + digits + "." + part + ".v1");
  }

  long bytes() {
    return blocks().toFile().length() + index().toFile().length();
  }

  /** Where the segment is written again. */
  Segment draft() {
    return new Segment(directory.resolve(DRAFTS), number);
  }

  /** The draft is complete and forced. Its blocks move first: see {@link #settleDrafts}. */
  void replaceByDraft() throws IOException {
    Files.move(draft().blocks(), blocks(), StandardCopyOption.ATOMIC_MOVE);
    Files.move(draft().index(), index(), StandardCopyOption.ATOMIC_MOVE);
    DurableFiles.forceDirectory(directory);
  }

  /** Completes the replacement of a segment if it has begun, and deletes all other drafts. */
  static void settleDrafts(Path directory) throws IOException {
    for (Segment draft : list(directory.resolve(DRAFTS))) {
      if (Files.notExists(draft.blocks())) {
        Path index = new Segment(directory, draft.number).index();
        Files.move(draft.index(), index, StandardCopyOption.ATOMIC_MOVE);
      }
      draft.delete();
    }
    Files.deleteIfExists(directory.resolve(DRAFTS));
  }

  void delete() throws IOException {
    Files.deleteIfExists(index());
    Files.deleteIfExists(blocks());
  }
}
