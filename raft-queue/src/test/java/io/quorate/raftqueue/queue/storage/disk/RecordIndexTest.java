package io.quorate.raftqueue.queue.storage.disk;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.quorate.log.v1.PageRecord;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.queue.storage.Pages;
import io.quorate.raftqueue.queue.storage.Pages.Extent;
import io.quorate.raftqueue.queue.storage.Pages.PageRead;
import io.quorate.raftqueue.queue.storage.Pages.Part;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class RecordIndexTest {
  private static final int MAX_INDEX_BYTES = 1_100;
  private static final Pages.Room ROOM = new Pages.Room(Long.MAX_VALUE, Long.MAX_VALUE, false, 0);

  @TempDir private Path folder;
  private long readBytes;

  static IntStream seeds() {
    return IntStream.range(0, 30);
  }

  /** Its slots have gaps, and some of its messages are empty. */
  private static PageRecord record(Random random) {
    PageRecord.Builder record =
        PageRecord.newBuilder()
            .setVersion(Pages.FORMAT_VERSION)
            .setQueueId(random.nextInt(3))
            .setFirstPosition(random.nextLong(1L << 50));
    int maxBytes = 400 << random.nextInt(7);
    for (int slot = random.nextInt(9); slot < 256; slot += 1 + random.nextInt(3)) {
      byte[] body = new byte[random.nextInt(9) == 0 ? 0 : random.nextInt(maxBytes)];
      random.nextBytes(body);
      record.addSlots(slot).addMessages(Message.newBuilder().setBody(ByteString.copyFrom(body)));
    }
    return record.build();
  }

  private static byte[] encode(PageRecord record) throws IOException {
    byte[] bytes = new byte[PageFormat.size(record)];
    PageFormat.encode(record, bytes, 0);
    return bytes;
  }

  private static BitSet someSlots(PageRecord record, Random random) {
    BitSet slots = new BitSet();
    slots.set(record.getSlots(random.nextInt(record.getSlotsCount())));
    int rarity = 1 << random.nextInt(9);
    record.getSlotsList().stream().filter(any -> random.nextInt(rarity) == 0).forEach(slots::set);
    return slots;
  }

  private static PageRecord partOf(PageRecord record, BitSet slots) {
    return new Part(null, slots).of(new PageRead(record, "")).record();
  }

  private PageRecord read(byte[] bytes, BitSet slots) throws IOException {
    return RecordIndex.read(
        (from, length) -> {
          readBytes += length;
          return Arrays.copyOfRange(bytes, from, from + length);
        },
        bytes.length,
        slots);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void anyMessagesCostAtMostTwiceTheirBytesAndTheIndex(int seed) throws IOException {
    Random random = new Random(seed);
    PageRecord record = record(random);
    byte[] bytes = encode(record);
    for (int i = 0; i < 50; i++) {
      BitSet slots = someSlots(record, random);
      readBytes = 0;

      PageRecord part = read(bytes, slots);

      assertThat(part).isEqualTo(partOf(record, slots));
      long ownBytes = part.getSerializedSize() + 5L * slots.cardinality();
      assertThat(readBytes).isLessThan(2 * ownBytes + MAX_INDEX_BYTES);
    }
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void damageNeverLeadsToAWrongMessage(int seed) throws IOException {
    Random random = new Random(seed);
    PageRecord record = record(random);
    byte[] bytes = encode(record);
    int noticed = 0;
    for (int i = 0; i < 300; i++) {
      int at = random.nextInt(random.nextBoolean() ? MAX_INDEX_BYTES : bytes.length);
      byte former = bytes[at];
      bytes[at] ^= (byte) (1 << random.nextInt(Byte.SIZE));
      BitSet slots = someSlots(record, random);
      try {
        PageRecord part = read(bytes, slots);
        part = part == null ? PageFormat.decode(bytes) : part;
        BitSet intact = new BitSet();
        part.getSlotsList().forEach(intact::set);
        assertThat(intact.isEmpty() || part.equals(partOf(record, intact))).isTrue();
        noticed += intact.equals(slots) ? 0 : 1;
      } catch (IOException e) {
        noticed++;
      }
      bytes[at] = former;
    }
    assertThat(noticed).isPositive();
  }

  @Test
  void noMessageOfALaterFormatIsRead() throws IOException {
    Random random = new Random(1);
    PageRecord later = record(random).toBuilder().setVersion(Pages.FORMAT_VERSION + 1).build();

    assertThat(read(encode(later), someSlots(later, random)).getMessagesCount()).isZero();
  }

  /** Release 0.4.0 checks the header, and knows the fields up to the messages. */
  @ParameterizedTest
  @MethodSource("seeds")
  void anEarlierReleaseReadsTheSameRecord(int seed) throws IOException {
    PageRecord record = record(new Random(seed));
    byte[] bytes = encode(record);
    ByteArrayOutputStream streamed = new ByteArrayOutputStream();
    PageFormat.encodePage(record, streamed);
    assertThat(Arrays.equals(streamed.toByteArray(), bytes)).isTrue();

    PageFormat.check(bytes);
    UnknownFieldSet.Builder known =
        UnknownFieldSet.newBuilder()
            .mergeFrom(bytes, PageFormat.HEADER, bytes.length - PageFormat.HEADER)
            .clearField(PageRecord.INDEX_FIELD_NUMBER)
            .clearField(PageRecord.CHECKSUMS_FIELD_NUMBER);

    assertThat(known.build().toByteString()).isEqualTo(record.toByteString());
    assertThat(record.getVersion()).isOne();
  }

  @Test
  void aRecordOfAnEarlierReleaseGetsAnIndexOnceItIsReadInPieces() throws IOException {
    Random random = new Random(1);
    PageRecord record = record(random);
    Path old = Files.createDirectory(folder.resolve("snapshot")).resolve("00000001.page");
    try (OutputStream out = Files.newOutputStream(old)) {
      PageFormat.encode(record, out);
    }
    Path own = folder.resolve("pages");
    try (DiskPages pages = new DiskPages(own, old.getParent(), Runnable::run, Runnable::run)) {
      Extent extent =
          pages.useExtent(pages.openSnapshotFile("00000001.page"), 0, (int) Files.size(old));
      BitSet all = new BitSet();
      record.getSlotsList().forEach(all::set);
      for (int i = 0; i < 3; i++) {
        assertReads(pages, new Part(extent, all), record);
      }
      assertThat(pages.planCompaction(ROOM)).as("after reads that waste nothing").isZero();

      for (int i = 0; i < 3; i++) {
        assertReads(pages, new Part(extent, all.get(0, record.getSlots(i) + 1)), record);
      }
      assertThat(pages.planCompaction(ROOM)).isEqualTo(extent.length());
      List<Extent> copies = new ArrayList<>();
      pages.copy(List.of(extent), copies::addAll);

      assertThat(own.resolve(copies.get(0).file().name())).hasBinaryContent(encode(record));
      assertReads(pages, new Part(copies.get(0), someSlots(record, random)), record);
    }
  }

  private static void assertReads(Pages pages, Part part, PageRecord record) {
    List<PageRead> results = new ArrayList<>();
    pages.readParts(List.of(part), results::addAll);
    assertThat(results).containsExactly(new PageRead(partOf(record, part.slots()), ""));
  }
}
