package io.quorate.raftqueue.raft.ratis;

import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;

/** What a disk or a power cut can do to the open log segment of a stopped replica. */
public enum LogDamage {
  NONE,
  /** Half of a further entry follows the last one. */
  TORN_WRITE,
  FLIPPED_LAST_ENTRY,
  /** Zeros stand for the last entry but one. */
  LOST_WRITE,
  LOST_LAST_WRITE,
  EMPTY_DISK;

  /**
   * @param replica the directory of the group
   */
  public void apply(Path replica) throws IOException {
    if (this == EMPTY_DISK) {
      DurableFiles.delete(replica);
    }
    for (Path file : DurableFiles.list(replica.resolve("current"))) {
      if (file.getFileName().toString().startsWith("log_inprogress")) {
        Files.write(file, damage(Files.readAllBytes(file)));
      }
    }
  }

  private byte[] damage(byte[] stored) throws IOException {
    byte[] bytes = Arrays.copyOf(stored, stored.length + 200);
    int beforeLast = 8;
    int last = 8;
    int end = 8;
    while (bytes[end] != 0) {
      int size = CodedInputStream.newInstance(bytes, end, 5).readRawVarint32();
      beforeLast = last;
      last = end;
      end += CodedOutputStream.computeUInt32SizeNoTag(size) + size + 4;
    }
    switch (this) {
      case TORN_WRITE -> Arrays.fill(bytes, end, end + 50, (byte) 100);
      case FLIPPED_LAST_ENTRY -> bytes[Math.max(8, end - 5)] ^= 1;
      case LOST_WRITE -> Arrays.fill(bytes, beforeLast, last, (byte) 0);
      case LOST_LAST_WRITE -> Arrays.fill(bytes, last, end, (byte) 0);
      case NONE, EMPTY_DISK -> {
        return stored;
      }
    }
    return bytes;
  }
}
