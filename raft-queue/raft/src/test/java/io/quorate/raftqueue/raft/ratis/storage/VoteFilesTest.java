package io.quorate.raftqueue.raft.ratis.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Files that Ratis replaced by incomplete ones because the disk was full. */
class VoteFilesTest {

  private static final String VOTE = "#\n#Sat Nov 28 15:00:00 UTC 2026\nterm=12\nvotedFor=n2\n";

  @TempDir Path directory;

  /** Replaces a file in the same way as Ratis. */
  private void replace(String name, byte[] content) throws IOException {
    Path fresh = Files.write(directory.resolve(name + ".tmp"), content);
    Files.move(fresh, directory.resolve(name), StandardCopyOption.ATOMIC_MOVE);
  }

  private void vote(String content) throws IOException {
    replace(VoteFiles.VOTE, content.getBytes(StandardCharsets.UTF_8));
  }

  private String storedVote() throws IOException {
    return Files.readString(directory.resolve(VoteFiles.VOTE));
  }

  private VoteFiles files() {
    return new VoteFiles(directory);
  }

  /**
   * @param length number of characters that Ratis writes before the disk is full
   */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 10, 38, 40, 51})
  void anIncompleteVoteIsReplacedByTheLastValidOne(int length) throws Exception {
    vote(VOTE.replace("12", "11"));
    VoteFiles votes = files();
    votes.keep();
    vote(VOTE);
    votes.keep();
    vote(VOTE.replace("term=12", "term=130").substring(0, length));

    assertThatThrownBy(votes::keep)
        .isInstanceOf(IOException.class)
        .hasMessageContaining("incomplete write of " + directory.resolve(VoteFiles.VOTE));
    files().restore();
    assertThat(storedVote()).isEqualTo(VOTE);
    assertThatCode(files()::keep).doesNotThrowAnyException();
  }

  @Test
  void aValidVoteIsNotReplaced() throws Exception {
    vote(VOTE);
    files().keep();
    vote(VOTE.replace("12", "13")); // written, but not yet kept
    files().restore();
    assertThat(storedVote()).contains("term=13");
  }

  @Test
  void aVersionIsKeptOnlyOnce() throws Exception {
    vote(VOTE);
    VoteFiles votes = files();
    votes.keep();
    var before = Files.getLastModifiedTime(directory);
    votes.keep();
    files().keep(); // another start
    assertThat(Files.getLastModifiedTime(directory)).isEqualTo(before);
  }

  /** Found by {@code MembershipTest}: the log of a replica failed when its members changed. */
  @Test
  void ratisMayReplaceTheFileAtTheSameMoment() throws Exception {
    vote(VOTE);
    AtomicBoolean stop = new AtomicBoolean();
    CompletableFuture<Void> replacing =
        CompletableFuture.runAsync(
            () -> {
              try {
                while (!stop.get()) {
                  Path fresh = Files.writeString(directory.resolve("tmp"), VOTE);
                  Files.move(
                      fresh, directory.resolve(VoteFiles.VOTE), StandardCopyOption.ATOMIC_MOVE);
                }
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            });
    try {
      VoteFiles votes = files();
      for (int i = 0; i < 2_000; i++) {
        votes.keep();
      }
    } finally {
      stop.set(true);
      replacing.get(10, TimeUnit.SECONDS);
    }
  }

  @Test
  void aFileWithoutAValidVersionIsNotChanged() throws Exception {
    files().restore();
    files().keep();
    assertThat(directory).isEmptyDirectory();
    vote("");
    files().restore();
    assertThat(storedVote()).isEmpty();
  }

  @Test
  void theMembersAreKeptToo() throws Exception {
    byte[] members =
        LogEntryProto.newBuilder()
            .setTerm(3)
            .setConfigurationEntry(RaftConfigurationProto.getDefaultInstance())
            .build()
            .toByteArray();
    replace(VoteFiles.MEMBERS, members);
    files().keep();
    replace(VoteFiles.MEMBERS, new byte[0]);
    files().restore();
    assertThat(Files.readAllBytes(directory.resolve(VoteFiles.MEMBERS))).isEqualTo(members);
  }
}
