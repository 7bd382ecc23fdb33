package io.quorate.raftqueue.cluster.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.BackupFile;
import io.quorate.raftqueue.api.admin.Backup;
import io.quorate.raftqueue.api.cluster.ClusterId;
import io.quorate.raftqueue.fetch.Fetch;
import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RepositoryTest {

  private static final Instant MONDAY = Instant.parse("2020-01-06T02:00:00.123Z");
  private static final Duration DAY = Duration.ofDays(1);

  @TempDir Path directory;

  private final FakeCluster cluster = new FakeCluster(1);
  private final List<String> notes = new ArrayList<>();

  private Repository repository() throws IOException {
    return Repository.at(directory.toString());
  }

  /** Returns the bytes that the cluster has sent. */
  private long backUp(int day, @Nullable Duration keep) throws IOException {
    try (Repository repository = repository();
        BackupRun run = repository.beginRun(notes::add)) {
      List<Backup.Part> parts =
          cluster.send(run.beginAttempt(), MONDAY.plus(DAY.multipliedBy(day)));
      FakeCluster.save(run, parts);
      run.prune(keep);
      return parts.stream()
          .filter(part -> !part.isLast())
          .mapToLong(part -> part.data().size())
          .sum();
    }
  }

  private List<String> verify() throws IOException {
    try (Repository repository = repository()) {
      return new Verification(repository, new Fetch(() -> {}))
          .run(repository.list()).stream().flatMap(verdict -> verdict.problems().stream()).toList();
    }
  }

  private List<Path> files() throws IOException {
    try (Stream<Path> all = Files.walk(directory)) {
      return all.filter(Files::isRegularFile).sorted().toList();
    }
  }

  @Test
  void aLargeFileIsStoredOnceAndReturnsWhole(@TempDir Path target) throws IOException {
    cluster.add(2 * PieceWriter.PIECE_BYTES + 5);
    backUp(0, null);
    cluster.change();
    assertThat(backUp(1, Duration.ofHours(1))).isLessThan(1_000);
    cluster.add(PieceWriter.PIECE_BYTES);
    backUp(2, null);

    try (Repository repository = repository()) {
      SavedBackup backup = repository.open(null);
      assertThat(FakeCluster.contentOf(backup).equals(cluster.content())).isTrue();
      BackupFile large = backup.file("catalog/pages/1");
      ByteString expected = Objects.requireNonNull(cluster.content().get(large.getName()));
      int seam = PieceWriter.PIECE_BYTES;
      assertThat(backup.read(large, seam - 3, 7))
          .isEqualTo(expected.substring(seam - 3, seam + 4).toByteArray());
      assertThat(ByteString.readFrom(backup.open(large)).equals(expected)).isTrue();
      backup.copy(Map.of(target.resolve("copy"), large), new Fetch(() -> {}));
      assertThat(target.resolve("copy")).hasBinaryContent(expected.toByteArray());
    }
    for (Path file : files()) {
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
          .isEqualTo("rw-------");
    }
  }

  @Test
  void aTimeChoosesTheLatestBackupThatIsNotAfterIt() throws IOException {
    for (int day = 0; day < 4; day++) {
      backUp(day, DAY.multipliedBy(2));
    }
    try (Repository repository = repository()) {
      Instant wednesday = MONDAY.plus(DAY.multipliedBy(2));
      assertThat(repository.list()).hasSize(3);
      assertThat(repository.open(wednesday).time()).isEqualTo(wednesday);
      assertThat(repository.open(wednesday.minusMillis(1)).time()).isEqualTo(MONDAY.plus(DAY));
      assertThatThrownBy(() -> repository.open(MONDAY))
          .hasMessageContaining("no backup is that old");
    }
  }

  @Test
  void aPlaceWithoutABackupIsToldFromADamagedOne() throws IOException {
    try (Repository repository = repository();
        Repository misspelt = Repository.at(directory.resolve("prdo").toString())) {
      assertThatThrownBy(() -> repository.open(null)).hasMessageStartingWith("no backup is there");
      assertThatThrownBy(() -> misspelt.open(null)).hasMessageStartingWith("no backup is there");

      backUp(0, null);
      Path manifest = Files.writeString(files().get(0), "damaged");
      assertThatThrownBy(() -> repository.open(null))
          .hasMessageContainingAll("is damaged", "quorate backup verify", "--at");
      Files.delete(manifest);
      assertThatThrownBy(() -> repository.open(null)).hasMessageStartingWith("it is incomplete");

      DurableFiles.deleteContents(directory.resolve(Layout.PIECES));
      assertThatThrownBy(() -> repository.open(null)).hasMessageStartingWith("no backup is there");
      Files.createDirectory(directory.resolve("shard-0"));
      assertThatThrownBy(() -> repository.open(null)).hasMessageStartingWith("it is incomplete");
    }
  }

  @Test
  void aClockThatIsFarAheadDeletesNoYoungBackup() throws IOException {
    int today = (int) Duration.between(MONDAY, Instant.now()).toDays();
    backUp(today, null);
    backUp(today + 1_000, DAY.multipliedBy(7));
    try (Repository repository = repository()) {
      assertThat(repository.list()).hasSize(2);
    }
  }

  @Test
  void theLastRunHasTheNewestBackupWhateverTheClocksSay() throws IOException {
    backUp(0, null);
    backUp(10_000, null);
    backUp(2, null);
    cluster.change();
    backUp(1, null);
    try (Repository repository = repository()) {
      assertThat(FakeCluster.contentOf(repository.open(null))).isEqualTo(cluster.content());
      assertThat(repository.open(MONDAY.plus(DAY.multipliedBy(3))).time())
          .isEqualTo(MONDAY.plus(DAY.multipliedBy(2)));
    }
  }

  @Test
  void theClockOfTheStoreKeepsBackupsIfBothOthersAreAhead() throws IOException {
    MemoryStore store = new MemoryStore();
    try (Repository repository = Repository.of(store)) {
      for (Instant time : List.of(store.now, store.now.plus(DAY.multipliedBy(1_000)))) {
        Clock clock = Clock.fixed(time, ZoneOffset.UTC);
        try (BackupRun run = BackupRun.begin(repository, new RunOwner("", 1), clock, notes::add)) {
          FakeCluster.save(run, cluster.send(run.beginAttempt(), time));
          assertThat(run.prune(DAY)).isZero();
        }
      }
    }
  }

  @Test
  void aReaderLearnsThatItsBackupWasDeleted() throws IOException {
    backUp(0, null);
    try (Repository repository = repository()) {
      List<Repository.Listed> listed = repository.list();
      SavedBackup backup = repository.open(null);
      BackupFile state = backup.file("catalog/state");

      backUp(2, DAY);

      assertThatThrownBy(() -> backup.open(state)).hasMessageContaining("was deleted meanwhile");
      assertThatThrownBy(() -> backup.read(state, 0, 1))
          .hasMessageContaining("was deleted meanwhile");
      assertThatThrownBy(() -> new Verification(repository, new Fetch(() -> {})).run(listed))
          .hasMessageContaining("was deleted meanwhile");
    }
  }

  @Test
  void verifyFindsEachChangedByteAndEachOtherLength() throws IOException {
    backUp(0, null);
    cluster.change();
    backUp(1, null);
    for (Path file : files()) {
      byte[] whole = Files.readAllBytes(file);
      for (int i = 0; i < whole.length; i++) {
        byte[] damaged = whole.clone();
        damaged[i] ^= (byte) (1 << (i % 8));
        Files.write(file, damaged);
        assertThat(verify()).as("byte %d of %s", i, file).isNotEmpty();
      }
      for (int length : List.of(0, whole.length - 1, whole.length + 1)) {
        Files.write(file, Arrays.copyOf(whole, length));
        assertThat(verify()).as("%d bytes of %s", length, file).isNotEmpty();
      }
      Files.write(file, whole);
    }
    assertThat(verify()).isEmpty();
  }

  @Test
  void aFileThatHasLostAPieceIsCopiedAgain() throws IOException {
    backUp(0, null);
    DurableFiles.deleteContents(directory.resolve(Layout.PIECES));
    assertThat(verify()).isNotEmpty().allMatch(problem -> problem.endsWith("is missing"));

    backUp(1, Duration.ofHours(1));

    assertThat(verify()).isEmpty();
  }

  @Test
  void aDamagedManifestKeepsAllPieces() throws IOException {
    backUp(0, null);
    Path manifest = files().get(0);
    byte[] whole = Files.readAllBytes(manifest);
    Files.writeString(manifest, "damaged");

    backUp(1, null);

    assertThat(notes).anyMatch(note -> note.startsWith("no space is freed"));
    Files.write(manifest, whole);
    assertThat(verify()).isEmpty();
  }

  @Test
  void aSecondRunIsRefusedAndHarmsNothing() throws IOException {
    try (Repository repository = repository();
        BackupRun first =
            BackupRun.begin(
                repository,
                RunOwner.ofThisProcess(),
                Clock.offset(Clock.systemUTC(), DAY.negated()),
                notes::add)) {
      List<Backup.Part> parts = cluster.send(first.beginAttempt(), MONDAY);
      first.write(parts.get(0));

      assertThatThrownBy(() -> backUp(1, DAY))
          .hasMessageContaining("another backup has been running");

      FakeCluster.save(first, parts.subList(1, parts.size()));
    }
    assertThat(verify()).isEmpty();
  }

  @Test
  void aRunThatWasKilledOnThisMachineIsNotWaitedFor() throws Exception {
    Process killed = new ProcessBuilder("true").start();
    killed.waitFor();
    String run = Layout.newRun(MONDAY);
    Store store = new DirectoryStore(directory);
    byte[] owner =
        new RunOwner(RunOwner.ofThisProcess().machine(), killed.pid())
            .print()
            .getBytes(StandardCharsets.UTF_8);
    store.put(Layout.RUNS + run + Layout.CLAIM, owner, owner.length);
    store.put(Layout.PIECES + run + "-0" + Layout.UNFINISHED, owner, 1);

    backUp(0, null);

    assertThat(notes).isEmpty();
    assertThat(files()).noneMatch(file -> file.toString().contains(run));
  }

  /** A new container often gets the namespace and the process id of one that has ended. */
  @Test
  void aKilledRunWhoseProcessIdIsInUseAgainIsTakenOver() throws IOException {
    MemoryStore store = new MemoryStore();
    byte[] owner = RunOwner.ofThisProcess().print().getBytes(StandardCharsets.UTF_8);
    String claim = Layout.RUNS + Layout.newRun(MONDAY) + Layout.CLAIM;
    store.put(claim, owner, store.now.minus(RunClaim.LEASE));

    try (Repository repository = Repository.of(store)) {
      repository.beginRun(notes::add).close();
    }

    assertThat(store.names()).isEmpty();
  }

  @Test
  void otherFilesAreNeverTouched() throws IOException {
    Path foreign = Files.writeString(directory.resolve("notes.txt"), "mine");
    assertThatThrownBy(() -> backUp(0, null)).hasMessageContaining("it has files");
    assertThat(files()).containsExactly(foreign);

    Path moved =
        Files.move(
            foreign, Files.createDirectory(directory.resolve(Layout.PIECES)).resolve("notes.txt"));
    backUp(0, DAY);
    assertThat(moved).hasContent("mine");
  }

  @Test
  void anotherClusterIsRefusedAndLeavesNothing() throws IOException {
    backUp(0, null);
    List<Path> before = files();
    cluster.name = "test";

    assertThatThrownBy(() -> backUp(9, DAY)).hasMessageContaining("expected 'prod', got 'test'");

    assertThat(files()).isEqualTo(before);
  }

  /** Nodes that have lost their disks found an empty cluster, and the nightly job goes on. */
  @Test
  void aClusterThatWasFoundedAnewIsRefusedAndARestoredOneGoesOn() throws IOException {
    String lost = cluster.id;
    backUp(0, null);
    backUp(1, null);
    Files.writeString(files().get(1), "the newest manifest is damaged");
    List<Path> before = files();
    cluster.id = ClusterId.random();

    assertThatThrownBy(() -> backUp(9, DAY)).hasMessageContaining("another cluster");
    assertThat(files()).containsAll(before);

    cluster.id = ClusterId.restoredFrom(ClusterId.restoredFrom(lost));
    backUp(9, DAY);
    assertThat(verify()).isEmpty();
  }

  @Test
  void aStoreThatHangsFailsItsCaller() {
    Repository hanging =
        new Repository(
            new StoreCalls(new MemoryStore(), call -> {}, Duration.ofMillis(1)), () -> {});
    assertThatThrownBy(() -> hanging.beginRun(notes::add))
        .hasMessageContaining("the store did not answer");
  }
}
