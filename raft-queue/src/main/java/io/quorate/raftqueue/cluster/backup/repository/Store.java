package io.quorate.raftqueue.cluster.backup.repository;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.List;

/**
 * Named files in a directory or a bucket. Names are relative and have slashes. A call that has
 * returned is durable, and each later call sees its effect. A call that has failed may still take
 * effect. Thread-safe.
 */
public interface Store extends Closeable {

  /**
   * A file or a folder.
   *
   * @param name without its folder
   * @param modified by the clock of the store
   */
  record Entry(String name, long size, Instant modified) {}

  /**
   * Returns what is directly in a folder, in any order, and nothing if the folder is missing.
   *
   * @param folder is empty or ends with a slash
   */
  List<Entry> list(String folder) throws IOException;

  /** Creates or replaces a file with the first bytes of an array. Nobody sees a part of it. */
  void put(String name, byte[] data, int length) throws IOException;

  /**
   * Returns a range of a file, or less if the file ends before.
   *
   * @param length at least 1
   * @throws NoSuchFileException if the file is missing
   */
  ByteBuffer read(String name, long offset, int length) throws IOException;

  /** Has no effect if the file is missing. */
  void delete(String name) throws IOException;

  @Override
  default void close() {}
}
