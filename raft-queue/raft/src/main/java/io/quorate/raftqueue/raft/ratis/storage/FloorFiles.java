package io.quorate.raftqueue.raft.ratis.storage;

import io.quorate.raftqueue.raft.Checksums.Position;
import io.quorate.raftqueue.raft.election.Floor;
import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * Stores the {@link Floor} of a replica. Each of its two entries has a file. Not thread-safe.
 *
 * @param directory of the group
 */
public record FloorFiles(Path directory) {

  /** Has the term and the index of the firm entry. */
  public static final String FIRM = "new-replica";

  /** Has the term and the index of the entry in doubt, and then the former voters. */
  public static final String IN_DOUBT = "cut-log";

  public static Position position(TermIndex entry) {
    return Floor.entry(entry.getTerm(), entry.getIndex());
  }

  public Floor read() throws IOException {
    List<Long> firm = numbers(FIRM, 2, "a term and an index");
    List<Long> cut = numbers(IN_DOUBT, 2, "a term, an index and nodes");
    return new Floor(
        entry(firm),
        entry(cut),
        cut.stream().skip(2).map(Long::intValue).collect(Collectors.toSet()));
  }

  private static Position entry(List<Long> numbers) {
    return numbers.isEmpty() ? Floor.NO_ENTRY : Floor.entry(numbers.get(0), numbers.get(1));
  }

  /** Returns the numbers in a file; none if it does not exist. */
  public List<Long> numbers(String name, int least, String expected) throws IOException {
    Path file = directory.resolve(name);
    if (!Files.exists(file)) {
      return List.of();
    }
    String problem = "invalid file " + file + ": expected " + expected;
    try {
      List<Long> numbers =
          Stream.of(Files.readString(file).trim().split(" ", -1)).map(Long::valueOf).toList();
      if (numbers.size() < least) {
        throw new IOException(problem);
      }
      return numbers;
    } catch (NumberFormatException e) {
      throw new IOException(problem, e);
    }
  }

  /** Makes a floor durable. A crash leaves each of its entries old or new. */
  public void write(Floor floor) throws IOException {
    write(FIRM, floor.firm(), Set.of());
    write(IN_DOUBT, floor.inDoubt(), floor.formerVoters());
  }

  private void write(String name, Position entry, Set<Integer> nodes) throws IOException {
    Path file = directory.resolve(name);
    if (!entry.equals(Floor.NO_ENTRY)) {
      StringBuilder text = new StringBuilder(entry.term() + " " + entry.index());
      nodes.forEach(node -> text.append(' ').append(node));
      DurableFiles.write(file, text.toString());
    } else if (Files.deleteIfExists(file)) {
      DurableFiles.forceDirectory(directory);
    }
  }

  /** Notes an entry in doubt, before it is cut off. */
  static void recordCut(Path logDirectory, TermIndex last) throws IOException {
    FloorFiles files = new FloorFiles(Objects.requireNonNull(logDirectory.getParent()));
    files.write(files.read().afterCut(position(last), VoteFiles.storedVoters(logDirectory)));
  }
}
