package io.quorate.raftqueue.records;

import static io.quorate.raftqueue.api.records.MessageRecord.NO_POSITION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.raftqueue.api.records.Coverage;
import io.quorate.raftqueue.api.records.Coverage.Cause;
import io.quorate.raftqueue.api.records.Coverage.Gap;
import io.quorate.raftqueue.api.records.MessageRecord;
import io.quorate.raftqueue.api.records.MessageRecord.Place;
import io.quorate.raftqueue.api.records.MessageRecords.Findings;
import io.quorate.raftqueue.api.records.RecordKind;
import io.quorate.raftqueue.api.records.RecordSearch;
import io.quorate.raftqueue.api.records.RecordSearch.Field;
import io.quorate.raftqueue.api.stats.Client;
import io.quorate.raftqueue.limits.LimitSettings;
import io.quorate.raftqueue.settings.SettingValues;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class RecorderTest {

  private static final long MIB = 1 << 20;
  private static final long DISK_BYTES = 800 * MIB;
  private static final long QUEUE = 3;
  private static final Client CLIENT =
      new Client("/", 1, "shop", 2, "AMQP 0-9-1", "a:1 -> b:2", 1, "");

  @TempDir Path parent;

  private final AtomicLong clock = new AtomicLong(1_000);

  /** The room before the alarm, if the records took none. */
  private final AtomicLong room = new AtomicLong(DISK_BYTES / 2);

  private volatile CompletableFuture<Void> diskAnswer = CompletableFuture.completedFuture(null);
  private final List<Recorder> opened = new ArrayList<>();

  @AfterEach
  void close() {
    diskAnswer.complete(null);
    opened.forEach(Recorder::close);
  }

  private Path directory() {
    return parent.resolve("records");
  }

  private Recorder open(long maxBytes) {
    Recorder.Disk disk =
        new Recorder.Disk() {
          @Override
          public long totalBytes() {
            diskAnswer.join();
            return DISK_BYTES;
          }

          @Override
          public long bytesUntilAlarm() {
            return room.get() - storedBytes();
          }
        };
    Recorder recorder = new Recorder(directory(), maxBytes, disk, clock::get, name -> List.of());
    opened.add(recorder);
    recorder.start();
    return recorder;
  }

  private List<Segment> segments() {
    try {
      return Segment.list(directory());
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private long storedBytes() {
    return segments().stream().mapToLong(Segment::bytes).sum();
  }

  private MessageRecord published(long mark, String id) {
    return new MessageRecord(
        RecordKind.PUBLISHED,
        clock.get(),
        0,
        mark,
        QUEUE,
        NO_POSITION,
        1,
        CLIENT,
        List.of("x", "key", id, ""));
  }

  private MessageRecord at(RecordKind kind, long order, long mark, long position, long amount) {
    return new MessageRecord(
        kind, clock.get(), order, mark, QUEUE, position, amount, null, List.of());
  }

  private static Findings find(Recorder recorder, Field field, String text, int limit) {
    return recorder
        .search(
            RecordSearch.of(new RecordSearch.Lookup(field, text, null, Long.MAX_VALUE, limit), 0))
        .join();
  }

  private static Findings find(Recorder recorder, String id) {
    return find(recorder, Field.MESSAGE_ID, id, 10);
  }

  private static List<MessageRecord> follow(Recorder recorder, long position) {
    return recorder
        .search(RecordSearch.ofPlaces(List.of(new Place(QUEUE, position)), List.of(), 0))
        .join()
        .records();
  }

  /** It waits for the writer now and then, so that no record is dropped. */
  private void publishMany(Recorder recorder, int from, int count) {
    for (int i = from; i < from + count; i++) {
      clock.incrementAndGet();
      recorder.add(published(i, idOf(i)));
      if (i % 2_000 == 0) {
        find(recorder, "");
      }
    }
  }

  private static String idOf(int number) {
    return "id-" + number + "-" + "x".repeat(200);
  }

  private String allFiles() throws IOException {
    StringBuilder all = new StringBuilder();
    try (Stream<Path> files = Files.walk(directory())) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        all.append(Files.readString(file, StandardCharsets.ISO_8859_1));
      }
    }
    return all.toString();
  }

  private static Redaction ofMarks(long... marks) {
    Spans spans = new Spans();
    Arrays.stream(marks).forEach(mark -> spans.add(mark, mark));
    return new Redaction(spans, Map.of(), Map.of(), 0);
  }

  @Test
  void aRedactionTakesTheIdsOutOfClosedAndOpenSegmentsAndLeavesNoGap() throws IOException {
    Recorder recorder = open(4 * MIB);
    publishMany(recorder, 1, 5_000);
    recorder.flush().join();
    List<Segment> before = segments();
    assertThat(before).hasSizeGreaterThan(1);

    recorder.redact(ofMarks(5_000, 7, 8)).join();
    publishMany(recorder, 5_001, 1);

    for (int kept : List.of(6, 9, 4_999, 5_001)) {
      assertThat(find(recorder, idOf(kept)).records()).hasSize(1);
      assertThat(find(recorder, idOf(kept)).coverage().gaps()).isEmpty();
    }
    assertThat(List.of("id-7-", "id-8-", "id-5000-")).noneMatch(allFiles()::contains);
    assertThat(recorder.search(RecordSearch.ofMarks(List.of(7L))).join().records())
        .singleElement()
        .matches(MessageRecord::wasErased);
    assertThat(find(recorder, Field.ROUTING_KEY, "", 10).records()).isEmpty();
    assertThat(segments()).isEqualTo(before);
    assertThat(recorder.bytes()).isEqualTo(storedBytes());
  }

  @Test
  void aRedactionRemovesWhatACrashHasLeftBehindTheIndexOrInADraft() throws IOException {
    Recorder first = open(64 * MIB);
    publishMany(first, 1, 10);
    first.close();
    Segment segment = segments().get(0);
    Files.writeString(segment.blocks(), "torn-id", StandardOpenOption.APPEND);
    Files.createDirectories(segment.draft().directory());
    Files.writeString(segment.draft().blocks(), "drafted-id");

    Recorder second = open(64 * MIB);
    second.redact(ofMarks()).join();

    assertThat(List.of("torn-id", "drafted-id")).noneMatch(allFiles()::contains);
    assertThat(find(second, idOf(10)).records()).hasSize(1);
  }

  @Test
  void aStartCompletesTheReplacementOfASegment() throws IOException {
    Recorder first = open(64 * MIB);
    publishMany(first, 1, 10);
    first.flush().join();
    Segment segment = segments().get(0);
    byte[] formerIndex = Files.readAllBytes(segment.index());
    first.redact(ofMarks(3)).join();
    first.close();
    Files.createDirectories(segment.draft().directory());
    Files.move(segment.index(), segment.draft().index());
    Files.write(segment.index(), formerIndex);

    assertThat(find(open(64 * MIB), idOf(10)).records()).hasSize(1);
  }

  @Test
  void publicationsWhoseArrivalNobodyKnowsAreChosenByTheirQueueAndTime() {
    Recorder recorder = open(64 * MIB);
    publishMany(recorder, 1, 1);
    long untilMs = clock.get();
    publishMany(recorder, 2, 1);

    recorder.redact(new Redaction(new Spans(), Map.of(QUEUE + 1, untilMs), Map.of(), 0)).join();
    assertThat(find(recorder, idOf(1)).records()).hasSize(1);
    recorder.redact(new Redaction(new Spans(), Map.of(QUEUE, untilMs), Map.of(), 0)).join();

    assertThat(find(recorder, idOf(1)).records()).isEmpty();
    assertThat(find(recorder, idOf(2)).records()).hasSize(1);
  }

  @Test
  void manyArrivalsAreFoundInParts() {
    Recorder recorder = open(64 * MIB);
    for (int position = 1; position <= 120_000; position++) {
      recorder.add(at(RecordKind.STORED, position, 2L * position, position, 0));
    }
    Spans positions = new Spans();
    positions.add(11, 119_990);
    Map<Long, ArrivalSearch.Places> places = Map.of(QUEUE, new ArrivalSearch.Places(positions, 0));

    ArrivalSearch.Found part = recorder.findArrivals(places, 0).join();
    assertThat(part.next()).isPositive();
    assertThat(part.lowest().get(QUEUE).position()).isEqualTo(11);
    Spans marks = part.marks();
    while (part.next() != 0) {
      part = recorder.findArrivals(places, part.next()).join();
      marks.addAll(part.marks().ends());
    }

    assertThat(marks.ends()).hasSize(2 * 119_980).startsWith(22L).endsWith(239_980L);
  }

  @Test
  void eachSearchFindsTheKeysOfTheNextAndNothingOfTheNeighbours() {
    Recorder recorder = open(64 * MIB);
    for (int i = 1; i <= 200; i++) {
      recorder.add(published(1_000 + i, "order-" + i));
      recorder.add(at(RecordKind.STORED, i, 1_000 + i, i, 0));
    }
    recorder.add(at(RecordKind.ACKED, 300, 0, 7, 0));
    recorder.add(at(RecordKind.PURGED, 301, 0, 8, 100));

    assertThat(find(recorder, "order-7").records()).containsExactly(published(1_007, "order-7"));
    assertThat(recorder.search(RecordSearch.ofMarks(List.of(1_007L))).join().records())
        .containsExactlyInAnyOrder(
            published(1_007, "order-7"), at(RecordKind.STORED, 7, 1_007, 7, 0));
    assertThat(follow(recorder, 7))
        .map(MessageRecord::kind)
        .containsExactly(RecordKind.STORED, RecordKind.ACKED);
    assertThat(follow(recorder, 107))
        .map(MessageRecord::kind)
        .containsExactly(RecordKind.STORED, RecordKind.PURGED);
    assertThat(follow(recorder, 108)).map(MessageRecord::kind).containsExactly(RecordKind.STORED);
    assertThat(find(recorder, "order-7").coverage()).isEqualTo(new Coverage(1_000, List.of()));
  }

  @Test
  void theOldestRecordsLeaveAndTheCoverageSaysSo() {
    Recorder recorder = open(2 * MIB);
    publishMany(recorder, 1, 30_000);

    Findings oldest = find(recorder, idOf(1));
    assertThat(oldest.records()).isEmpty();
    assertThat(oldest.coverage().gaps()).isEmpty();
    int firstCovered = (int) (oldest.coverage().sinceMs() - 1_000) + 1;
    assertThat(firstCovered).isBetween(20_000, 29_000);
    assertThat(find(recorder, idOf(firstCovered)).records()).hasSize(1);
    assertThat(find(recorder, Field.ROUTING_KEY, "key", 3).records())
        .map(MessageRecord::mark)
        .containsExactly(29_998L, 29_999L, 30_000L);
    assertThat(storedBytes()).isBetween(MIB, 2 * MIB).isEqualTo(recorder.bytes());
  }

  @Test
  void aStopLeavesNoGapAndACrashDoes() throws IOException {
    Recorder first = open(64 * MIB);
    first.add(published(1, "before the stop"));
    first.close();
    clock.set(2_000);
    Recorder second = open(64 * MIB);
    second.add(published(2, "before the crash"));
    assertThat(find(second, "before the stop").records()).hasSize(1);
    clock.set(3_000);
    assertThat(find(second, "before the crash").coverage().gaps()).isEmpty();
    Path index = segments().get(1).index();
    byte[] beforeEnd = Files.readAllBytes(index);
    second.close();
    Files.write(index, Arrays.copyOf(beforeEnd, beforeEnd.length + 11));

    clock.set(4_000);
    Findings found = find(open(64 * MIB), "before the crash");
    assertThat(found.records()).hasSize(1);
    assertThat(found.coverage().gaps()).containsExactly(new Gap(3_000, 4_000, Cause.CRASH));
  }

  @Test
  void theCoverageBeginsAtTheLastRemovalOfANodeAlsoAfterARestart() {
    Recorder first = open(64 * MIB);
    first.onMembershipChanged(0);
    first.add(published(1, "early"));
    assertThat(find(first, "early").coverage().sinceMs()).isEqualTo(1_000);
    for (int removed = 1; removed <= 2; removed++) {
      clock.addAndGet(1_000);
      first.onMembershipChanged(removed);
      assertThat(find(first, "early").coverage().sinceMs()).isEqualTo(clock.get());
    }
    first.close();

    clock.set(9_000);
    Recorder second = open(64 * MIB);
    second.onMembershipChanged(1);
    second.onMembershipChanged(2);
    Findings found = find(second, "early");
    assertThat(found.records()).hasSize(1);
    assertThat(found.coverage()).isEqualTo(new Coverage(3_000, List.of()));
  }

  @Test
  void aDamagedBlockOrALostIndexIsAGap() throws IOException {
    for (int run = 1; run <= 3; run++) {
      clock.set(run * 1_000);
      Recorder recorder = open(64 * MIB);
      recorder.add(published(run, "same"));
      recorder.close();
    }
    Files.write(segments().get(0).blocks(), new byte[100]);
    Files.write(segments().get(1).index(), new byte[0]);

    Findings found = find(open(64 * MIB), "same");
    assertThat(found.records()).map(MessageRecord::mark).containsExactly(3L);
    assertThat(found.coverage().gaps())
        .map(gap -> List.of(gap.fromMs(), gap.toMs()))
        .containsExactlyInAnyOrder(List.of(1_000L, 1_000L), List.of(1_000L, 3_000L));
  }

  @Test
  void aHangingDiskCostsRecordsButNoWait() {
    diskAnswer = new CompletableFuture<>();
    Recorder recorder = open(64 * MIB);
    int count = 2 * Lanes.MAX_BLOCKS * Block.BYTES / 200;
    for (int i = 1; i <= count; i++) {
      clock.incrementAndGet();
      recorder.add(published(i, idOf(i)));
    }
    diskAnswer.complete(null);

    Findings last = find(recorder, idOf(count));
    assertThat(last.records()).isEmpty();
    Gap gap = last.coverage().gaps().get(0);
    assertThat(gap).isEqualTo(new Gap(gap.fromMs(), clock.get(), Cause.OVERLOAD));
    assertThat(find(recorder, idOf((int) gap.fromMs() - 1_001)).records()).hasSize(1);
    assertThat(storedBytes()).isLessThan(5 * MIB);
  }

  @Test
  void theRecordsYieldBeforeTheAlarmAndReturnWithTheRoom() {
    Recorder recorder = open(16 * MIB);
    publishMany(recorder, 1, 40_000);
    assertThat(storedBytes()).isGreaterThan(7 * MIB);

    room.set(DISK_BYTES / 8 + 5 * MIB);
    recorder.onDiskChecked(room.get() - storedBytes());
    await().atMost(Duration.ofMinutes(1)).until(() -> storedBytes() <= 5 * MIB);
    assertThat(find(recorder, idOf(40_000)).records()).hasSize(1);

    room.set(DISK_BYTES / 10);
    recorder.onDiskChecked(room.get() - storedBytes());
    await().atMost(Duration.ofMinutes(1)).until(() -> segments().isEmpty());
    recorder.add(published(1, "without room"));
    assertThat(find(recorder, "without room").coverage()).isEqualTo(Coverage.none(Cause.DISK_LOW));

    room.set(DISK_BYTES / 2);
    recorder.onDiskChecked(room.get());
    await().atMost(Duration.ofMinutes(1)).until(() -> !segments().isEmpty());
    recorder.add(published(2, "with room"));
    assertThat(find(recorder, "with room").records()).hasSize(1);
  }

  @Test
  void aFailedWriteIsReportedAndTriedAgain() throws IOException {
    Files.createFile(directory());
    Recorder recorder = open(64 * MIB);
    recorder.add(published(1, "lost"));
    assertThat(find(recorder, "lost").coverage()).isEqualTo(Coverage.none(Cause.WRITE_FAILED));

    Files.delete(directory());
    clock.addAndGet(60_000);
    recorder.add(published(2, "kept"));
    Findings found = find(recorder, "kept");
    assertThat(found.records()).hasSize(1);
    assertThat(found.coverage().sinceMs()).isEqualTo(61_000);
  }

  @Test
  void turningThemOffDeletesThem() {
    Recorder on = open(64 * MIB);
    on.add(published(1, "secret"));
    on.close();

    assertThat(find(open(0), "secret").coverage()).isEqualTo(Coverage.none(Cause.OFF));
    await().atMost(Duration.ofMinutes(1)).until(() -> segments().isEmpty());
  }

  @Test
  void ofAnEndlessLoopItFindsTheBeginningAndTheEnd() {
    Recorder recorder = open(64 * MIB);
    recorder.add(at(RecordKind.STORED, 1, 5, 7, 0));
    for (int i = 2; i < 10_000; i++) {
      recorder.add(at(RecordKind.REQUEUED, i, 0, 7, i));
    }
    recorder.add(at(RecordKind.ACKED, 10_000, 0, 7, 0));

    assertThat(follow(recorder, 7))
        .hasSizeLessThan(500)
        .map(MessageRecord::kind)
        .containsOnlyOnce(RecordKind.STORED, RecordKind.ACKED, RecordKind.OMITTED);
  }

  /** One node has all clients and all queues, and no message shares anything with the last one. */
  @Test
  void theDefaultSizeHoldsAnHourOfAThousandMessagesASecond() {
    Recorder recorder = open(64 * MIB);
    Random random = new Random(81);
    int messages = 20_000;
    for (int i = 0; i < messages; i++) {
      long now = clock.incrementAndGet();
      long mark = random.nextLong();
      long queue = random.nextInt(5_000) + 1;
      long position = random.nextInt(1 << 30);
      List<String> texts =
          List.of(
              "exchange-" + random.nextInt(100),
              "eu.orders.created." + random.nextInt(),
              new UUID(random.nextLong(), random.nextLong()).toString(),
              new UUID(random.nextLong(), random.nextLong()).toString());
      recorder.add(
          new MessageRecord(
              RecordKind.PUBLISHED, now, 0, mark, queue, NO_POSITION, 1, anyClient(random), texts));
      recorder.add(
          new MessageRecord(
              RecordKind.STORED, now, mark >>> 16, mark, queue, position, 0, null, List.of()));
      recorder.add(
          new MessageRecord(
              RecordKind.DELIVERED,
              now,
              0,
              mark,
              queue,
              position,
              1,
              anyClient(random),
              List.of()));
      recorder.add(
          new MessageRecord(
              RecordKind.ACKED, now, mark >>> 16, 0, queue, position, 0, null, List.of()));
      if (i % 2_000 == 0) {
        find(recorder, "");
      }
    }

    assertThat(find(recorder, "").coverage().gaps()).isEmpty();
    long defaultBytes = SettingValues.DEFAULTS.get(LimitSettings.RECORDS_BYTES);
    assertThat(storedBytes() / messages).isLessThan(400).isLessThan(defaultBytes / 3_600_000);
  }

  private static Client anyClient(Random random) {
    int number = random.nextInt(10_000);
    return new Client(
        "vhost-" + number % 10,
        number % 10,
        "service-" + number % 100,
        number % 100,
        "AMQP 0-9-1",
        "10.20.30.%d:%d -> 10.20.40.101:5672".formatted(number % 250, 40_000 + number),
        number % 8,
        "checkout-worker-" + number);
  }
}
