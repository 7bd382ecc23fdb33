package io.quorate.raftqueue.cluster.trash;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.log.v1.Disposal;
import io.quorate.log.v1.Disposal.Cause;
import io.quorate.log.v1.TrashLabel;
import io.quorate.log.v1.TrashRecord;
import io.quorate.log.v1.TrashSummary;
import io.quorate.raftqueue.api.catalog.RestoreHold;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class EvictionTest {

  private static final long PLENTY = Long.MAX_VALUE;
  private static final long RETENTION_MS = 1_000;

  private final List<Part> entries = new ArrayList<>();
  private long now;
  private long heldUpToMs = RestoreHold.NONE;
  private long createdMs = -3_600_000;

  private Part add(Cause cause, long bytes) {
    TrashLabel.Builder label =
        TrashLabel.newBuilder()
            .setTimeMs(++now)
            .setDisposal(Disposal.newBuilder().setCause(cause).setUser("guest"));
    Part entry =
        new Part(
            (int) now % 3,
            TrashSummary.newBuilder()
                .setRecord(
                    TrashRecord.newBuilder()
                        .setNumber(now)
                        .setMessages(1)
                        .setQueueCreatedMs(createdMs)
                        .setLabel(label))
                .setRemaining(1)
                .setDiskBytes(bytes)
                .setHeapBytes(bytes)
                .build());
    entries.add(entry);
    return entry;
  }

  private List<Part> evict(long expiredUpToMs, long disk, long heap) {
    List<Part> leaving =
        Eviction.choose(
                entries,
                expiredUpToMs + RETENTION_MS,
                RETENTION_MS,
                heldUpToMs,
                new TrashRoom.Limit(disk, "disk"),
                new TrashRoom.Limit(heap, "heap"))
            .values()
            .stream()
            .flatMap(List::stream)
            .toList();
    entries.removeAll(Set.copyOf(leaving));
    return leaving;
  }

  @Test
  void theOldestLeaveFirst() {
    Part first = add(Cause.PURGED, 10);
    Part second = add(Cause.DELETED, 10);
    Part third = add(Cause.PURGED, 10);
    add(Cause.PURGED, 10);

    assertThat(evict(0, 40, 40)).isEmpty();
    assertThat(evict(0, 39, 40)).containsExactly(first);
    assertThat(evict(0, 40, 29)).containsExactly(second);
    assertThat(evict(3, 40, 40)).containsExactly(third);
  }

  @Test
  void aHoldKeepsOnlyTheRestoredEntriesAndOnlyFromTheirTime() {
    Part oldest = add(Cause.PURGED, 10);
    Part restored = add(Cause.PURGED, 10);
    heldUpToMs = now;
    Part later = add(Cause.PURGED, 10);

    assertThat(evict(now, PLENTY, PLENTY)).containsExactly(later);
    assertThat(evict(now, 10, PLENTY)).containsExactly(oldest);
    heldUpToMs = RestoreHold.NONE;
    assertThat(evict(now, PLENTY, PLENTY)).containsExactly(restored);
  }

  private Part changeLast(Consumer<TrashRecord.Builder> change) {
    Part last = entries.remove(entries.size() - 1);
    TrashSummary.Builder summary = last.summary().toBuilder();
    change.accept(summary.getRecordBuilder());
    entries.add(new Part(last.shard(), summary.build()));
    return entries.get(entries.size() - 1);
  }

  @Test
  void aRestoreThatNeverEndsKeepsItsEntryTwiceAsLong() {
    add(Cause.PURGED, 1);
    Part restoring = changeLast(record -> record.getRestoreBuilder().setTargetId(7));

    assertThat(evict(RETENTION_MS, PLENTY, PLENTY)).isEmpty();
    assertThat(evict(RETENTION_MS + 1, PLENTY, PLENTY)).containsExactly(restoring);
  }

  @Test
  void aRestoreKeepsItsEntryOnALowDisk() {
    add(Cause.PURGED, 10);
    Part restoring = changeLast(record -> record.getRestoreBuilder().setTargetId(7));
    Part later = add(Cause.PURGED, 1);
    Part account = add(Cause.PURGED, 0);

    assertThat(evict(0, 0, PLENTY)).containsExactly(later);
    assertThat(entries).containsExactly(restoring, account);
  }

  @Test
  void aQueueThatWasDeletedDuringItsMoveKeepsOneEntry() {
    add(Cause.PURGED, 1);
    add(Cause.DELETED, 1);
    Part ofOldShard = changeLast(record -> record.setWasMoving(true));
    assertThat(evict(0, PLENTY, PLENTY)).isEmpty();

    add(Cause.DELETED, 1);
    assertThat(evict(0, PLENTY, PLENTY)).containsExactly(ofOldShard);
  }

  @Test
  void evenTheLatestEntryOfAProgramYieldsToAnOperators() {
    Part purge = add(Cause.PURGED, 95);
    IntStream.rangeClosed(0, Eviction.FEW).forEach(i -> add(Cause.DELETED, 6));

    evict(0, 100, PLENTY);

    assertThat(entries).containsExactly(purge);
  }

  @Test
  void anEntryThatCannotFitPushesOutNone() {
    add(Cause.PURGED, 10);
    Part huge = add(Cause.PURGED, 101);

    assertThat(evict(0, 100, PLENTY)).containsExactly(huge);
  }

  @ParameterizedTest
  @ValueSource(longs = {1_000, PLENTY})
  void aProgramOfTheSameUserPushesOutOnlyItsOwnEntries(long disk) {
    Part purge = add(Cause.PURGED, 900);
    createdMs = now;
    for (int minute = 0; minute < 20; minute++) {
      IntStream.range(0, 1_000).forEach(i -> add(Cause.DELETED, 20));
      Part latest = entries.get(entries.size() - 1);

      evict(0, disk, PLENTY);

      assertThat(entries)
          .contains(purge, latest)
          .hasSizeLessThanOrEqualTo(Eviction.MAX_RECURRING + 1);
    }
  }

  @Test
  void onlyTemporaryQueuesLeaveWhileThereIsRoom() {
    List<Part> lasting = new ArrayList<>();
    createdMs = now;
    add(Cause.DELETED, 1);
    lasting.add(changeLast(ofOtherTenant -> ofOtherTenant.getLabelBuilder().setVhostId(2)));
    for (int act = 0; act < 100; act++) {
      now = act * Eviction.ACT_MS;
      createdMs = now - 3_600_000;
      lasting.add(add(Cause.DELETED, 1));
      createdMs = now;
      lasting.add(add(Cause.PURGED, 1));
      IntStream.range(0, 60).forEach(i -> add(Cause.DELETED, 1));
      evict(0, PLENTY, PLENTY);
    }

    assertThat(entries).containsAll(lasting).hasSize(lasting.size() + 60 * Eviction.RECENT_ACTS);
  }

  private Part deleteYoungQueue(String name) {
    now += Eviction.ACT_MS;
    createdMs = now;
    add(Cause.DELETED, 1);
    return changeLast(record -> record.getLabelBuilder().getQueueBuilder().setName(name));
  }

  @Test
  void youngQueuesStayUntilAProgramHasDeletedVeryMany() {
    Part byHand = deleteYoungQueue("orders");
    Part first = deleteYoungQueue("job.0");
    IntStream.range(2, Eviction.MAX_TEMPORARY).forEach(i -> deleteYoungQueue("job." + i));
    assertThat(evict(0, PLENTY, PLENTY)).isEmpty();

    deleteYoungQueue("job.a3f9");

    assertThat(evict(0, PLENTY, PLENTY)).containsExactly(first);
    assertThat(entries).contains(byHand);
  }

  @Test
  void aScriptThatDeletesLastingQueuesIsNotBoundLikeAProgram() {
    IntStream.range(0, 2 * Eviction.MAX_RECURRING).forEach(i -> add(Cause.DELETED, 1));
    assertThat(evict(0, PLENTY, PLENTY)).isEmpty();

    IntStream.rangeClosed(0, Eviction.MAX_RECURRING).forEach(i -> add(Cause.EXPIRED, 1));

    assertThat(evict(0, PLENTY, PLENTY))
        .isNotEmpty()
        .allMatch(entry -> entry.label().getDisposal().getCause() == Cause.EXPIRED);
  }

  private void deleteVhost(int queues) {
    long timeMs = now + 1;
    for (int i = 0; i < queues; i++) {
      add(Cause.VHOST_DELETED, 1);
      changeLast(record -> record.getLabelBuilder().setVhostId(timeMs).setTimeMs(timeMs));
    }
  }

  @Test
  void anOlderPurgeYieldsToOneVirtualHostButNotToAProgram() {
    Part purge = add(Cause.PURGED, 80);
    deleteVhost(30);
    assertThat(evict(0, 100, PLENTY)).containsExactly(purge);

    Part second = add(Cause.PURGED, 80);
    IntStream.range(0, Eviction.FEW).forEach(i -> deleteVhost(30));
    assertThat(evict(0, 100, PLENTY)).isNotEmpty().doesNotContain(second);
  }

  @Test
  void aLargeVirtualHostStaysUpToTheBoundOfAllEntries() {
    deleteVhost(Eviction.MAX_ENTRIES);
    assertThat(evict(0, PLENTY, PLENTY)).isEmpty();

    Part purge = add(Cause.PURGED, 1);

    assertThat(evict(0, PLENTY, PLENTY)).isNotEmpty().doesNotContain(purge);
  }

  @Test
  void theTrashGivesUpOnlyWhatTheDiskLacks() {
    AtomicLong untilAlarm = new AtomicLong(1_000);
    TrashRoom room = new TrashRoom(1, () -> 10_000, untilAlarm::get, () -> 0, () -> 1_600);
    room.onTick(8_000);
    assertThat(room.disk().bytes()).isEqualTo(PLENTY);

    untilAlarm.set(700);
    assertThat(room.disk().bytes()).isEqualTo(7_700);
    room.onTick(7_700);
    assertThat(room.disk().bytes()).as("while the space returns").isEqualTo(7_700);

    untilAlarm.set(400);
    room.onTick(7_700);
    assertThat(room.disk().bytes()).as("close to the alarm").isEqualTo(6_800);
    IntStream.range(0, 20).forEach(tick -> room.onTick(6_800));
    assertThat(room.disk().bytes()).as("if no space has returned").isZero();
  }

  @ParameterizedTest
  @CsvSource({"0, 1440", "800, 640", "1400, 100", "1500, 16"})
  void theTrashHasTheMemoryThatQueuesLeave(long resident, long expected) {
    TrashRoom room = new TrashRoom(1, () -> 10_000, () -> 5_000, () -> resident, () -> 1_600);

    assertThat(room.heap().bytes()).isEqualTo(expected);
  }
}
