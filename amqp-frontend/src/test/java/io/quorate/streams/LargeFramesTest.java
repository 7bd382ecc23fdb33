package io.quorate.streams;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.frontend.wire.ByteArrayWriter;
import io.quorate.streams.protocol.FieldReader;
import io.quorate.streams.protocol.FrameException;
import io.quorate.streams.protocol.FrameReader;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Publish frames beyond the agreed size, whose bytes arrive in any pieces. */
class LargeFramesTest implements FrameReader.Handler {

  private static final int MAX_FRAME = 100;
  private static final int MAX_ENTRY = 400;
  private static final byte PUBLISHER = 7;

  private final ByteArrayWriter received = new ByteArrayWriter();

  @Override
  public void onFrame(FieldReader frame) {
    assertThat(frame.uint16()).isEqualTo(2);
    int version = frame.uint16();
    assertThat(frame.uint8()).isEqualTo(PUBLISHER);
    int count = frame.int32();
    received.putBytes(frame.rest());
    for (int i = 0; i < count; i++) {
      frame.int64();
      if (version > 1) {
        frame.optionalText();
      }
      frame.skip(frame.entrySize());
    }
    assertThat(frame.remaining()).isZero();
  }

  @Override
  public boolean isWaiting() {
    return false;
  }

  private static FrameReader newReader() {
    FrameReader reader = new FrameReader();
    reader.setMaxSize(MAX_FRAME);
    reader.cutLargeFrames(MAX_ENTRY);
    return reader;
  }

  private static Frames.Raw randomEntry(Random random, int version) {
    byte[] body = new byte[random.nextInt(4) == 0 ? 0 : random.nextInt(MAX_ENTRY + 1)];
    random.nextBytes(body);
    Frames.Raw filter = random.nextBoolean() ? Frames.join("red") : Frames.join((short) -1);
    return Frames.join(
        random.nextLong(),
        version > 1 ? filter : Frames.join(),
        random.nextBoolean() ? Frames.join((byte) 0x80, (short) 2, 9) : Frames.join(),
        body.length,
        new Frames.Raw(body));
  }

  @Test
  void the_parts_have_all_entries_and_only_one_is_held() {
    FrameReader reader = newReader();
    for (int seed = 0; seed < 100; seed++) {
      Random random = new Random(seed);
      int version = 1 + seed % 2;
      List<Frames.Raw> entries =
          Stream.generate(() -> randomEntry(random, version)).limit(1 + seed % 20).toList();
      byte[] frame = Frames.frame(2, version, PUBLISHER, entries);
      for (int at = 0; at < frame.length; ) {
        int piece = Math.min(frame.length - at, 1 + random.nextInt(seed % 7 == 0 ? 3 : 900));
        reader.feed(ByteBuffer.wrap(frame, at, piece), this);
        assertThat(reader.undecodedBytes()).isLessThan(MAX_ENTRY + 40);
        at += piece;
      }
      assertThat(received.toByteArray())
          .as("seed %d", seed)
          .isEqualTo(Frames.fields(entries.toArray()));
      received.clear();
    }
  }

  @Test
  void an_incomplete_entry_counts_for_the_memory_budget() {
    FrameReader reader = newReader();
    byte[] frame = Frames.frame(2, 1, PUBLISHER, List.of(Frames.entry(1, "x".repeat(300))));
    reader.feed(ByteBuffer.wrap(frame, 0, 304), this);
    assertThat(reader.undecodedBytes()).isEqualTo(300);
  }

  @Test
  void a_wrong_frame_is_refused() {
    Frames.Raw entry = Frames.entry(1, "x".repeat(200));
    assertRefused("frame too large", Frames.frame(13, 1, entry));
    assertRefused("message too large", Frames.frame(2, 1, PUBLISHER, 1, 1L, MAX_ENTRY + 1, entry));
    assertRefused("expected 2 entries", Frames.frame(2, 1, PUBLISHER, 2, entry));
    assertRefused("expected 1 entries", Frames.frame(2, 1, PUBLISHER, 1, entry, entry));
    assertRefused("expected 1 entries", Frames.frame(2, 1, PUBLISHER, 1, entry, 0));
    assertThatThrownBy(() -> new FrameReader().feed(ByteBuffer.wrap(Frames.fields(1 << 20)), this))
        .as("before the login")
        .hasMessageContaining("frame too large");
  }

  private void assertRefused(String why, byte[] frame) {
    assertThatThrownBy(() -> newReader().feed(ByteBuffer.wrap(frame), this))
        .isInstanceOf(FrameException.class)
        .hasMessageContaining(why);
  }
}
