package io.quorate.raftqueue.raft.ratis.storage;

import io.quorate.raftqueue.raft.CopySpace;
import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;

/** The {@link CopySpace} in the directory of a group. */
public final class CopiedSnapshot implements CopySpace {
  private final Path group;
  private @Nullable TermIndex offered;

  /**
   * @param group the directory of the group
   */
  public CopiedSnapshot(Path group) {
    this.group = group;
  }

  @Override
  public Path lasting() {
    return group.resolve("fetched");
  }

  private Path temporary() {
    return group.resolve("tmp").resolve("copy");
  }

  private Path offerDirectory() {
    return temporary().resolve("offer");
  }

  @Override
  public synchronized Path clearTemporary() throws IOException {
    offered = null;
    DurableFiles.delete(temporary());
    return temporary();
  }

  @Override
  public synchronized void offer(Path file, Path attachments, long term, long index)
      throws IOException {
    TermIndex last = TermIndex.valueOf(term, index);
    SnapshotStore.put(Files.createDirectory(offerDirectory()), file, attachments, last);
    offered = last;
  }

  /** Makes the offered snapshot the directory in which Ratis expects a received one. */
  synchronized void moveTo(Path received, TermIndex last) throws IOException {
    if (!last.equals(offered)) {
      throw new IOException("expected a copy of the snapshot " + last + ", got " + offered);
    }
    offered = null;
    DurableFiles.delete(received);
    Files.move(offerDirectory(), received, StandardCopyOption.ATOMIC_MOVE);
  }
}
