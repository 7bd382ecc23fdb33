package io.quorate.raftqueue.fetch;

/**
 * A part of a stored file. Its bytes never change once they are written.
 *
 * @param file the name by which the sources know it
 */
public record Range(String file, long offset, long length) {
  public Range {
    if (offset < 0 || length < 0) {
      throw new IllegalArgumentException(
          "expected a range within a file, got %d bytes at %d".formatted(length, offset));
    }
  }
}
