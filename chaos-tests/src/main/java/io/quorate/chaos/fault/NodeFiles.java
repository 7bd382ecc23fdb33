package io.quorate.chaos.fault;

import io.quorate.chaos.cluster.Command;
import io.quorate.chaos.cluster.StoredVote;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** What a node has stored, read and changed from outside. The names of files tell their kind. */
final class NodeFiles {

  static final String LOG = "current/log_(inprogress_)?\\d+(-\\d+)?";
  static final String OPEN_LOG = "current/log_inprogress_\\d+";
  static final String VOTE = "current/" + StoredVote.FILE;
  static final String SNAPSHOT = "sm/snapshot[^/]*(?<!\\.md5)";
  static final String PAGE = "[^/]*\\.page";
  static final String SEGMENT = "streams/\\d+/\\d+/\\d+";

  /** A part of a snapshot that the node has not received completely. */
  static final String RECEIVED = "tmp/(snapshot-.*|copy/leader)";

  private static final int BLOCK = 64 * 1024;

  private NodeFiles() {}

  /**
   * The files with something in them, in order. A running node may delete what it needs no more.
   *
   * @param end a regular expression for the end of a path
   */
  static List<Path> find(Path directory, String end) {
    List<Path> found = new ArrayList<>();
    File[] files = directory.toFile().listFiles();
    for (File file : files == null ? new File[0] : files) {
      if (file.isDirectory()) {
        found.addAll(find(file.toPath(), end));
      } else if (file.length() > 0 && file.getPath().matches(".*/" + end)) {
        found.add(file.toPath());
      }
    }
    found.sort(null);
    return found;
  }

  /** Flips a bit in each of some bytes in a row. */
  static void flipBits(Path file, Random random, int count) throws IOException {
    try (RandomAccessFile opened = new RandomAccessFile(file.toFile(), "rw")) {
      long written = writtenLength(opened);
      long at = (long) (random.nextDouble() * written);
      for (long i = at; i < Math.min(written, at + count); i++) {
        opened.seek(i);
        int old = opened.read();
        opened.seek(i);
        opened.write(old ^ (1 << random.nextInt(8)));
      }
    }
  }

  /** Cuts a part of what was written off the end of a file. */
  static void truncate(Path file, Random random) throws IOException {
    try (RandomAccessFile opened = new RandomAccessFile(file.toFile(), "rw")) {
      long written = writtenLength(opened);
      opened.setLength(written - (long) (random.nextDouble() * Math.min(written, BLOCK)));
    }
  }

  /** Log files are preallocated: what was written ends before the last zeros. */
  private static long writtenLength(RandomAccessFile file) throws IOException {
    byte[] block = new byte[BLOCK];
    long end = file.length();
    while (end > 0) {
      long from = Math.max(0, end - BLOCK);
      int length = (int) (end - from);
      file.seek(from);
      file.readFully(block, 0, length);
      for (int i = length - 1; i >= 0; i--) {
        if (block[i] != 0) {
          return from + i + 1;
        }
      }
      end = from;
    }
    return 0;
  }

  /** Copies a directory, and forces the copy to disk. */
  static void copy(Path from, Path to) {
    shell("rm -rf \"$2\" && cp -a \"$1\" \"$2\" && sync -f \"$2\"", from, to);
  }

  /** Puts a directory into the place of another one, for good. */
  static void replace(Path directory, Path with) {
    shell("rm -rf \"$1\" && mv \"$2\" \"$1\" && sync -f \"$1\"", directory, with);
  }

  static void delete(Path directory) {
    Command.of("rm", "-rf", directory.toString()).runSuccessfully();
  }

  private static void shell(String script, Path first, Path second) {
    Command.of("sh", "-ec", script, "sh", first.toString(), second.toString()).runSuccessfully();
  }
}
