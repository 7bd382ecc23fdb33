package io.quorate.raftqueue.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.log.v1.Batch;
import io.quorate.log.v1.Run;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.cluster.ReleaseException;
import io.quorate.raftqueue.queue.BatchMaker.Kind;
import io.quorate.raftqueue.queue.BatchMaker.Step;
import io.quorate.raftqueue.queue.storage.MemoryPages;
import io.quorate.raftqueue.queue.storage.NoPages;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import io.quorate.raftqueue.queue.storage.StoredMessages;
import io.quorate.raftqueue.shard.ShardSnapshot;
import io.quorate.raftqueue.stream.MemorySegments;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Tuple;
import net.jqwik.api.constraints.IntRange;
import org.jspecify.annotations.Nullable;

class ShardStatePropertyTest {

  @Provide
  Arbitrary<List<Step>> steps() {
    Arbitrary<Kind> kinds =
        Arbitraries.frequency(
            Tuple.of(8, Kind.ENQUEUE),
            Tuple.of(6, Kind.ENQUEUE_WITH_RULES),
            Tuple.of(10, Kind.ENQUEUE_WITH_KEYS),
            Tuple.of(3, Kind.CANCEL_DELAYED),
            Tuple.of(1, Kind.CONTINUE_CANCELLATIONS),
            Tuple.of(1, Kind.FORGET_KEYS),
            Tuple.of(1, Kind.MARK_REPLACED),
            Tuple.of(1, Kind.END_TTL),
            Tuple.of(3, Kind.DROP),
            Tuple.of(2, Kind.PARK),
            Tuple.of(1, Kind.RECOVER),
            Tuple.of(6, Kind.ACK),
            Tuple.of(4, Kind.REQUEUE),
            Tuple.of(1, Kind.PURGE),
            Tuple.of(2, Kind.WATERMARK),
            Tuple.of(1, Kind.CONSUMED),
            Tuple.of(2, Kind.PAUSE),
            Tuple.of(1, Kind.END),
            Tuple.of(1, Kind.CREATE),
            Tuple.of(1, Kind.DELETE),
            Tuple.of(1, Kind.OPEN),
            Tuple.of(1, Kind.FORGET),
            Tuple.of(3, Kind.TRANSACTION),
            Tuple.of(2, Kind.HOLD),
            Tuple.of(2, Kind.END_HOLD),
            Tuple.of(4, Kind.APPEND),
            Tuple.of(2, Kind.STORE_OFFSET),
            Tuple.of(2, Kind.RETAIN),
            Tuple.of(1, Kind.CANCEL));
    Arbitrary<Integer> skews =
        Arbitraries.frequency(
            Tuple.of(10, 0), Tuple.of(1, -1), Tuple.of(1, -2), Tuple.of(1, 1), Tuple.of(1, 3));
    return Combinators.combine(
            kinds,
            Arbitraries.integers().between(0, 2),
            skews,
            Arbitraries.integers().between(1, BatchMaker.STREAM).list().ofMinSize(1).ofMaxSize(3),
            Arbitraries.integers().between(1, 25).list().ofMaxSize(6),
            Arbitraries.of(true, false))
        .as(Step::new)
        .list()
        .ofMaxSize(120);
  }

  @Property(tries = 500, edgeCases = EdgeCasesMode.NONE)
  void doesWhatTheModelDoes(@ForAll("steps") List<Step> steps) {
    MemorySegments files = new MemorySegments();
    ShardState state = new ShardState(new NoPages(), files);
    ShardModel model = new ShardModel();
    for (Batch batch : BatchMaker.batches(steps)) {
      state.apply(batch, ApplyListener.NONE);
      model.apply(batch);
      assertThat(ShardDump.of(state)).isEqualTo(model.dump());
      assertThat(files.files()).isEqualTo(model.files());
      assertThat(state.ledger().balance()).isEqualTo(state.messageCount());
    }
  }

  /**
   * No leader writes entries below level 3, but stored logs and snapshots have them. An entry can
   * have fields that its level ignores, such as the feedback that release 0.1.0 passes on.
   */
  @Property(tries = 400, seed = "12", edgeCases = EdgeCasesMode.NONE)
  void appliesEachEntryByTheRulesOfItsLevel(
      @ForAll("steps") List<Step> steps,
      @ForAll @IntRange(max = 30) int atLevel1,
      @ForAll @IntRange(max = 30) int atLevel2,
      @ForAll @IntRange(max = 40) int restartAfter)
      throws IOException {
    ShardState state = new ShardState();
    ShardModel model = new ShardModel();
    List<Batch> batches = BatchMaker.batches(steps);
    for (int i = 0; i < batches.size(); i++) {
      Batch.Builder batch = batches.get(i).toBuilder();
      if (i < atLevel1) {
        batch.setLevel(1).clearTimeMs();
      } else {
        batch.setLevel(i < atLevel1 + atLevel2 ? Release.LEVEL_2 : Release.LEVEL_3);
      }
      state.apply(batch.build(), ApplyListener.NONE);
      model.apply(batch.build());
      if (i == restartAfter) {
        state =
            ShardSnapshot.read(
                new ByteArrayInputStream(bytes(ShardSnapshot.capture(state, i))),
                new NoPages(),
                restoring -> {});
      }

      assertThat(ShardDump.of(state)).isEqualTo(model.dump());
      assertThat(state.ledger().balance()).isEqualTo(state.messageCount());
    }
  }

  @Property(tries = 300, edgeCases = EdgeCasesMode.NONE)
  void effectsTellTheWholeStory(@ForAll("steps") List<Step> steps) {
    ShardState state = new ShardState();
    RecordingListener effects = new RecordingListener(state);
    for (Batch batch : BatchMaker.batches(steps)) {
      state.apply(batch, effects);
      effects.assertInStep();
    }
  }

  @Property(tries = 300, edgeCases = EdgeCasesMode.NONE)
  void snapshotAndTheRestEqualsTheStraightRun(
      @ForAll("steps") List<Step> steps, @ForAll @IntRange(max = 100) int percent)
      throws IOException {
    List<Batch> batches = BatchMaker.batches(steps);
    int cut = batches.size() * percent / 100;
    ShardState straight = new ShardState();
    batches.forEach(batch -> straight.apply(batch, ApplyListener.NONE));

    ShardState before = new ShardState();
    batches.subList(0, cut).forEach(batch -> before.apply(batch, ApplyListener.NONE));
    ShardSnapshot captured = ShardSnapshot.capture(before, cut);
    ShardDump atCapture = ShardDump.of(before);
    // The original goes on while the snapshot is written: what was captured must not move.
    batches.subList(cut, batches.size()).forEach(batch -> before.apply(batch, ApplyListener.NONE));
    ShardState restored =
        ShardSnapshot.read(
            new ByteArrayInputStream(bytes(captured)), new NoPages(), restoring -> {});
    assertThat(ShardDump.of(restored)).isEqualTo(atCapture);

    batches
        .subList(cut, batches.size())
        .forEach(batch -> restored.apply(batch, ApplyListener.NONE));
    assertThat(ShardDump.of(restored)).isEqualTo(ShardDump.of(straight));
    assertThat(ShardDump.of(before)).isEqualTo(ShardDump.of(straight));
  }

  /** The files are as some later entry has left them, or as the snapshot has forced them. */
  @Property(tries = 200, edgeCases = EdgeCasesMode.NONE)
  void aReplayAfterACrashGivesTheSameSegments(
      @ForAll("steps") List<Step> steps,
      @ForAll @IntRange(max = 100) int percent,
      @ForAll @IntRange(max = 60) int entriesUntilCrash,
      @ForAll boolean isPowerCut)
      throws IOException {
    List<Batch> batches = BatchMaker.batches(steps);
    int cut = batches.size() * percent / 100;
    MemorySegments files = new MemorySegments();
    ShardState before = new ShardState(new NoPages(), files);
    batches.subList(0, cut).forEach(batch -> before.apply(batch, ApplyListener.NONE));
    InputStream snapshot = new ByteArrayInputStream(bytes(ShardSnapshot.capture(before, cut)));
    files.force();
    List<Batch> rest = batches.subList(cut, batches.size());
    rest.stream()
        .limit(entriesUntilCrash)
        .forEach(batch -> before.apply(batch, ApplyListener.NONE));
    if (isPowerCut) {
      files.cutPower();
    }

    ShardState restored = ShardSnapshot.read(snapshot, new NoPages(), files, state -> {});
    rest.forEach(batch -> restored.apply(batch, ApplyListener.NONE));

    ShardModel model = new ShardModel();
    batches.forEach(model::apply);
    assertThat(files.files()).isEqualTo(model.files());
    assertThat(restored.messageCount()).isEqualTo(restored.ledger().balance());
  }

  /**
   * With pages, whatever of it is paged, read back or moved when, and whenever the answers come,
   * everything is as without, nothing is left over, and a snapshot of any moment is whole.
   */
  @Property(tries = 600, edgeCases = EdgeCasesMode.NONE)
  void pagingChangesNothing(
      @ForAll("steps") List<Step> steps,
      @ForAll @IntRange(max = 100) int percent,
      @ForAll @IntRange(max = 1_000) int window,
      @ForAll @IntRange(max = 60) int atLevel3,
      @ForAll long seed)
      throws IOException {
    List<Batch> batches = new ArrayList<>(BatchMaker.batches(steps));
    for (int i = 0; i < Math.min(atLevel3, batches.size()); i++) {
      batches.set(i, batches.get(i).toBuilder().setLevel(Release.LEVEL_3).build());
    }
    int cut = batches.size() * percent / 100;
    Turns turns = new Turns(seed, window);
    ShardState plain = new ShardState();
    ShardState paged = turns.newState(null);
    ShardSnapshot captured = null;
    ShardDump atCapture = null;
    for (int i = 0; i < batches.size(); i++) {
      if (i == cut) {
        captured = ShardSnapshot.capture(paged, i);
        atCapture = ShardDump.of(plain);
      }
      plain.apply(batches.get(i), ApplyListener.NONE);
      paged.apply(batches.get(i), ApplyListener.NONE);
      turns.turn(paged);
      assertThat(ShardDump.of(paged)).isEqualTo(ShardDump.of(plain));
      checkFigures(paged);
    }
    if (captured != null) {
      restoreAndGoOn(captured, atCapture, batches.subList(cut, batches.size()), plain, turns);
    }
    turns.finish(paged);
    while (paged.store().pageableBytes() > 0) {
      assertThat(paged.store().pageOut(window)).isTrue();
      turns.finish(paged);
    }
    checkFigures(paged);
    assertThat(paged.store().writingBytes() + paged.store().readingBytes()).isZero();
    StoredMessages.checkPages(paged.store(), messagesOf(paged));
    assertThat(ShardDump.of(paged)).isEqualTo(ShardDump.of(plain));
    assertThat(turns.damaged).isZero();
  }

  private static void restoreAndGoOn(
      ShardSnapshot captured, ShardDump atCapture, List<Batch> rest, ShardState plain, Turns turns)
      throws IOException {
    Path directory = Files.createTempDirectory("quorate-pages");
    try {
      byte[] bytes = bytes(captured, directory);
      ShardState restored =
          ShardSnapshot.read(
              new ByteArrayInputStream(bytes),
              turns.newState(directory).store().pages(),
              state -> state.store().pageOutNow(turns.window));
      restored.store().setDamageListener((queue, first, positions, failure) -> turns.damaged++);
      assertThat(ShardDump.of(restored)).isEqualTo(atCapture);
      checkFigures(restored);
      for (Batch batch : rest) {
        restored.apply(batch, ApplyListener.NONE);
        turns.turn(restored);
        checkFigures(restored);
      }
      assertThat(ShardDump.of(restored)).isEqualTo(ShardDump.of(plain));
    } finally {
      delete(directory);
    }
  }

  private static void delete(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.toList()) {
        Files.delete(file);
      }
    }
    Files.delete(directory);
  }

  /** Pages out, reads back and moves, and lets answers come, at random. */
  private static final class Turns {
    final Random random;
    final int window;
    final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
    int damaged;

    /** Those that have not ended. */
    int peeks;

    Turns(long seed, int window) {
      this.random = new Random(seed);
      this.window = window;
    }

    ShardState newState(@Nullable Path source) {
      ShardState state =
          new ShardState(
              new MemoryPages(
                  tasks::add,
                  tasks::add,
                  source,
                  () -> random.nextInt(8) == 0,
                  () -> false,
                  () -> false));
      state.store().setDamageListener((queue, first, positions, failure) -> damaged++);
      return state;
    }

    void turn(ShardState state) {
      for (int i = random.nextInt(4); i > 0; i--) {
        switch (random.nextInt(6)) {
          case 0, 1 -> state.store().pageOut(window);
          case 4 -> state.store().writeForSnapshot(1 + random.nextInt(2_000), () -> {});
          case 2 -> load(state);
          case 3 -> {
            state.store().compact();
            peek(state);
          }
          default -> state.store().allowReads(random.nextInt(2_000), 1 + random.nextInt(2_000));
        }
      }
      for (int i = random.nextInt(6); i > 0 && !tasks.isEmpty(); i--) {
        tasks.remove().run();
      }
    }

    private void load(ShardState state) {
      for (QueueState queue : state.queues()) {
        long position = queue.messages().firstFrom(random.nextInt(30));
        if (position >= 0) {
          state
              .store()
              .load(
                  queue.messages(),
                  position,
                  StoredMessages.after(position),
                  () ->
                      assertThat(
                              queue.messages().has(position)
                                  && queue.messages().get(position) == null)
                          .isFalse());
          state
              .store()
              .onTaken(queue.messages(), position, StoredMessages.after(random.nextInt(30)));
        }
      }
    }

    /** Each message that stays in its queue meanwhile is read, in order. */
    private void peek(ShardState state) {
      for (QueueState queue : state.queues()) {
        Map<Long, Message> all = new LinkedHashMap<>();
        StoredMessages.of(state.store(), queue.messages())
            .forEach(message -> all.put(message.position(), message.message()));
        List<Long> read = new ArrayList<>();
        peeks++;
        state
            .store()
            .peek(
                queue.messages(),
                List.copyOf(all.keySet()),
                (position, message) -> {
                  assertThat(queue.messages().has(position)).isTrue();
                  assertThat(message).isEqualTo(all.get(position));
                  read.add(position);
                  return true;
                },
                () -> {
                  assertThat(read).isSubsetOf(all.keySet()).isSorted().doesNotHaveDuplicates();
                  assertThat(all.keySet().stream().filter(queue.messages()::has)).isSubsetOf(read);
                  peeks--;
                });
      }
    }

    void finish(ShardState state) {
      while (!tasks.isEmpty()) {
        tasks.remove().run();
      }
      assertThat(peeks).isZero();
      state.store().pollWriteFailure();
    }
  }

  private static void checkFigures(ShardState state) {
    StoredMessages.checkFigures(state.store(), messagesOf(state));
  }

  private static List<QueueMessages> messagesOf(ShardState state) {
    return state.queues().stream().map(QueueState::messages).toList();
  }

  /** Damaged messages are reported, not delivered, and replaced by those of another replica. */
  @Property(tries = 300, edgeCases = EdgeCasesMode.NONE)
  void damageIsRepairedFromAnotherReplica(
      @ForAll("steps") List<Step> steps, @ForAll @IntRange(max = 1_000) int window) {
    List<Runnable> repairs = new ArrayList<>();
    boolean[] unreadable = {true};
    ShardState other = new ShardState();
    ShardState state =
        new ShardState(
            new MemoryPages(
                Runnable::run, Runnable::run, null, () -> false, () -> unreadable[0], () -> false));
    state
        .store()
        .setDamageListener(
            (queue, first, positions, failure) ->
                repairs.add(() -> repair(state, other, queue, first, positions)));
    for (Batch batch : BatchMaker.batches(steps)) {
      state.apply(batch, ApplyListener.NONE);
      other.apply(batch, ApplyListener.NONE);
      state.store().pageOut(window);
      for (QueueState queue : state.queues()) {
        long position = queue.messages().firstFrom(0);
        boolean[] loaded = {false};
        if (position >= 0) {
          state
              .store()
              .load(queue.messages(), position, StoredMessages.ALONE, () -> loaded[0] = true);
          assertThat(loaded[0]).isEqualTo(repairs.isEmpty());
        }
        repairs.forEach(Runnable::run);
        repairs.clear();
        assertThat(position < 0 || loaded[0]).isTrue();
        assertThat(position < 0 || queue.messages().get(position) != null).isTrue();
      }
      checkFigures(state);
    }
    assertThat(ShardDump.of(state)).isEqualTo(ShardDump.of(other));
    unreadable[0] = false;
    while (state.store().pageableBytes() > 0 && state.store().pageOut(0)) {
      // go on
    }
    StoredMessages.checkPages(state.store(), messagesOf(state));
    assertThat(ShardDump.of(state)).isEqualTo(ShardDump.of(other));
  }

  private static void repair(
      ShardState state, ShardState other, long queue, long first, List<Long> positions) {
    Map<Long, Message> messages = new HashMap<>();
    if (!positions.isEmpty()) {
      assertThat(state.store().repair(queue, first, messages)).isEqualTo(positions);
    }
    for (long position : positions) {
      messages.put(position, other.queue(queue).messages().get(position).message());
    }
    assertThat(state.store().repair(queue, first, messages)).isEmpty();
  }

  /** Numbers rise within an entry, as a leader takes them in; entries may be missing in between. */
  @Property(tries = 300, edgeCases = EdgeCasesMode.NONE)
  void numberedOperationsHappenOnce(@ForAll("steps") List<Step> anySteps) {
    List<Step> steps =
        anySteps.stream()
            .map(
                step ->
                    new Step(
                        step.kind(),
                        step.session(),
                        Math.min(step.skew(), 0),
                        step.queues(),
                        step.positions(),
                        // what comes before a session was opened counts only once it has been
                        step.newEntry() || step.kind() == Kind.OPEN))
            .toList();
    ShardState once = new ShardState();
    ShardState twice = new ShardState();
    for (Batch batch : BatchMaker.batches(steps)) {
      once.apply(batch, ApplyListener.NONE);
      twice.apply(batch, ApplyListener.NONE);
      RecordingListener silent = new RecordingListener(twice);
      twice.apply(onlyNumbered(batch), silent);
      assertThat(silent.calls()).isZero();
      assertThat(ShardDump.of(twice)).isEqualTo(ShardDump.of(once));
    }
  }

  private static Batch onlyNumbered(Batch batch) {
    Batch.Builder numbered = Batch.newBuilder().setLevel(batch.getLevel());
    batch.getRunsList().stream().filter(Run::hasSession).forEach(numbered::addRuns);
    return numbered.build();
  }

  @Property(tries = 100, edgeCases = EdgeCasesMode.NONE)
  void aSnapshotCutShortIsRefused(@ForAll("steps") List<Step> steps) throws IOException {
    byte[] whole = snapshotOf(steps);
    for (int length = 0; length < whole.length; length += 1 + whole.length / 50) {
      byte[] cut = Arrays.copyOf(whole, length);
      assertThatThrownBy(
              () ->
                  ShardSnapshot.read(new ByteArrayInputStream(cut), new NoPages(), restoring -> {}))
          .isInstanceOf(IOException.class);
    }
  }

  /**
   * Bits that only change a body are found by the digest that is kept beside the file; what breaks
   * the structure must be told as such, whatever it is.
   */
  @Property(tries = 300, edgeCases = EdgeCasesMode.NONE)
  void aDamagedSnapshotIsRefusedOrStaysReadable(
      @ForAll("steps") List<Step> steps,
      @ForAll @IntRange(max = 1_000_000) int where,
      @ForAll @IntRange(min = 1, max = 255) int flip)
      throws IOException {
    byte[] damaged = snapshotOf(steps);
    damaged[where % damaged.length] ^= (byte) flip;
    try {
      ShardSnapshot.read(new ByteArrayInputStream(damaged), new NoPages(), restoring -> {});
    } catch (IOException | ReleaseException e) {
      assertThat(e).hasMessageMatching("(?s).+");
    }
  }

  private static byte[] snapshotOf(List<Step> steps) throws IOException {
    ShardState state = new ShardState();
    BatchMaker.batches(steps).forEach(batch -> state.apply(batch, ApplyListener.NONE));
    return bytes(ShardSnapshot.capture(state, 1));
  }

  static byte[] bytes(ShardSnapshot snapshot) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    snapshot.write(out);
    snapshot.close();
    return out.toByteArray();
  }

  static byte[] bytes(ShardSnapshot snapshot, Path directory) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    snapshot.write(out);
    snapshot.attach(directory.toString());
    snapshot.close();
    return out.toByteArray();
  }
}
