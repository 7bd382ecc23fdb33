package io.quorate.raftqueue.api.admin;

import com.google.protobuf.ByteString;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.util.concurrent.CompletableFuture;

/**
 * A backup of a running cluster, as a sequence of parts of files. Nodes keep the files until it is
 * closed. For one thread at a time.
 */
public interface Backup extends AutoCloseable {

  /**
   * @param file path of the file to which the data is appended, relative and with slashes; empty if
   *     there is no data, but progress
   * @param isLast whether the backup is complete with this part, which is a whole file
   * @param keptBytes so many of the file's first bytes are left out, because the caller holds them
   * @param version is the same only for files with the same path and content; 0 if it is unknown
   * @param node has the file
   * @param totalBytes of the data of all files; 0 if it is not known yet
   */
  record Part(
      String file,
      ByteString data,
      boolean isLast,
      long keptBytes,
      long version,
      int node,
      long totalBytes) {
    /** A part of a whole file, or of none. */
    public Part(String file, ByteString data, boolean isLast) {
      this(file, data, isLast, 0, 0, 0, 0);
    }
  }

  /**
   * The next part; after the last one has completed. Fails with {@link RefusedException} if a node
   * cannot deliver it: then the backup has failed.
   */
  CompletableFuture<Part> next();

  @Override
  void close();
}
