package io.quorate.raftqueue.raft.ratis.apply;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteOutput;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;

/**
 * Gives access to the bytes of a log entry without a copy. Parsing the read-only buffer of a {@link
 * ByteString} would copy all bytes.
 */
public final class EntryBytes extends ByteOutput {

  private @Nullable ByteBuffer first;

  /** Whether {@link #first} does not contain the whole entry. */
  private boolean needsCopy;

  private EntryBytes() {}

  /**
   * Returns the bytes of an entry as a buffer with an array. The buffer is a copy if the entry
   * consists of several parts, else it shares the entry's bytes. Its content must not be changed.
   */
  public static ByteBuffer of(ByteString entry) {
    EntryBytes bytes = new EntryBytes();
    try {
      UnsafeByteOperations.unsafeWriteTo(entry, bytes);
    } catch (IOException e) {
      throw new IllegalStateException(e); // this output does no I/O
    }
    ByteBuffer shared = bytes.first;
    return shared == null || bytes.needsCopy ? ByteBuffer.wrap(entry.toByteArray()) : shared;
  }

  private void add(ByteBuffer part) {
    needsCopy |= first != null || !part.hasArray();
    first = part;
  }

  @Override
  public void writeLazy(byte[] value, int offset, int length) {
    add(ByteBuffer.wrap(value, offset, length).slice());
  }

  @Override
  public void writeLazy(ByteBuffer value) {
    add(value);
  }

  @Override
  public void write(byte value) {
    needsCopy = true;
  }

  @Override
  public void write(byte[] value, int offset, int length) {
    needsCopy = true; // the caller may reuse the array
  }

  @Override
  public void write(ByteBuffer value) {
    needsCopy = true;
  }
}
