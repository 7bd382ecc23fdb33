package io.quorate.raftqueue.raft.ratis.legacy;

import io.quorate.raftqueue.raft.election.Floor;
import io.quorate.raftqueue.raft.ratis.storage.FloorFiles;
import io.quorate.raftqueue.raft.ratis.storage.VoteFiles;
import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Releases up to 0.3.0 noted in this file which index an emptied member must reach. */
public final class LostLogFile {

  public static final String NAME = "lost-log";

  private LostLogFile() {}

  /**
   * Turns the file into a firm entry. The file has no term, but the leader that named its index had
   * at most the stored one.
   */
  public static void migrate(FloorFiles floors, Path logDirectory) throws IOException {
    List<Long> index = floors.numbers(NAME, 1, "an index");
    if (!index.isEmpty()) {
      long term = VoteFiles.storedTerm(logDirectory);
      floors.write(floors.read().raisedTo(Floor.entry(term, index.get(0))));
      Files.delete(floors.directory().resolve(NAME));
      DurableFiles.forceDirectory(floors.directory());
    }
  }
}
