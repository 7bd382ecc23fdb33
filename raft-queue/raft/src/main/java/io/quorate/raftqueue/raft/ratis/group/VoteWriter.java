package io.quorate.raftqueue.raft.ratis.group;

import java.io.IOException;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.server.storage.RaftStorageMetadataFile;

/**
 * Writes the term and the vote under the lock of the division. Ratis's election thread takes
 * another lock by mistake. It would write the file at the same time as a thread that grants a vote,
 * or write an older vote after that one. {@link FailedElection} relies on the lock too.
 */
final class VoteWriter implements RaftStorageMetadataFile {
  private final RaftStorageMetadataFile file;
  private final Object ratisLock;

  VoteWriter(RaftStorageMetadataFile file, Object ratisLock) {
    this.file = file;
    this.ratisLock = ratisLock;
  }

  @Override
  public RaftStorageMetadata getMetadata() throws IOException {
    return file.getMetadata();
  }

  @Override
  public void persist(RaftStorageMetadata next) throws IOException {
    synchronized (ratisLock) {
      RaftStorageMetadata stored = file.getMetadata();
      if (next.getTerm() > stored.getTerm()
          || (next.getTerm() == stored.getTerm() && stored.getVotedFor().toString().isEmpty())) {
        file.persist(next);
      }
    }
  }
}
