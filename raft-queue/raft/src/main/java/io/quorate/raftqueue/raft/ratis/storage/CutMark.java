package io.quorate.raftqueue.raft.ratis.storage;

import io.quorate.raftqueue.api.system.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;

/**
 * Notes that a start has cut damaged entries off the log.
 *
 * @param last the last entry in doubt
 * @param voters those before the cut. The rest of the log may name other voters, or only this node
 */
public record CutMark(TermIndex last, List<Integer> voters) {

  /** In the directory of the group. Has the term, the index and the voters. */
  public static final String FILE = "cut-log";

  /** Notes an entry in doubt, before it is cut off. */
  static void record(Path logDirectory, TermIndex last) throws IOException {
    Path file = logDirectory.resolveSibling(FILE);
    CutMark earlier = read(file);
    Set<Integer> voters = VoteFiles.storedVoters(logDirectory);
    TermIndex highest = last;
    if (earlier != null) {
      voters.addAll(earlier.voters());
      highest = earlier.last().compareTo(last) > 0 ? earlier.last() : last;
    }
    StringBuilder text = new StringBuilder(highest.getTerm() + " " + highest.getIndex());
    voters.forEach(node -> text.append(' ').append(node));
    DurableFiles.write(file, text.toString());
  }

  public static @Nullable CutMark read(Path file) throws IOException {
    if (!Files.exists(file)) {
      return null;
    }
    try {
      String[] words = Files.readString(file).trim().split(" ", -1);
      return new CutMark(
          TermIndex.valueOf(Long.parseLong(words[0]), Long.parseLong(words[1])),
          Stream.of(words).skip(2).map(Integer::valueOf).toList());
    } catch (NumberFormatException | IndexOutOfBoundsException e) {
      throw new IOException("invalid file " + file + ": expected a term, an index and nodes", e);
    }
  }
}
