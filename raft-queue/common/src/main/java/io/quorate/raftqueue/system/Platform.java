package io.quorate.raftqueue.system;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** What differs between operating systems. */
public final class Platform {

  private Platform() {}

  /** Whether files have modes and link counts, and directories can be forced. Not on Windows. */
  public static boolean isPosix(Path path) {
    return path.getFileSystem().supportedFileAttributeViews().contains("posix");
  }

  /** Whether the C library is Alpine's, with which a library for glibc can crash the JVM. */
  public static boolean isMusl() {
    return isMusl(Path.of("/proc/self/maps"));
  }

  static boolean isMusl(Path mappings) {
    try {
      return Files.readString(mappings, StandardCharsets.ISO_8859_1).contains("/ld-musl-");
    } catch (IOException e) {
      return false; // not Linux
    }
  }
}
