package io.quorate.amqp10.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.frontend.wire.ByteArrayWriter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Headers and frames in streams that are cut anywhere. */
class FrameReaderTest {

  private static final int MAX = 1_000;

  /** Notes what it receives; waits after a frame of channel 9. */
  static final class Received implements FrameReader.Handler {
    final List<String> all = new ArrayList<>();
    boolean isWaiting;

    @Override
    public void onProtocolHeader(long header) {
      all.add("header " + Long.toHexString(header));
    }

    @Override
    public void onFrame(int type, int channel, ByteBuffer body) {
      all.add("frame " + type + " " + channel + " " + body.remaining());
      isWaiting = channel == 9;
    }

    @Override
    public boolean isWaiting() {
      return isWaiting;
    }
  }

  private static byte[] stream() {
    ByteArrayWriter out = new ByteArrayWriter();
    out.putLong(Frames.SASL_HEADER);
    frame(out, Frames.TYPE_SASL, 0, 20);
    out.putLong(Frames.AMQP_HEADER);
    frame(out, Frames.TYPE_AMQP, 1, 0);
    frame(out, Frames.TYPE_AMQP, 65_535, MAX - 8);
    byte[] extended = HexFormat.of().parseHex("0000000f03000002" + "aabbccdd" + "010203");
    out.putBytes(extended, 0, extended.length);
    return out.toByteArray();
  }

  private static void frame(ByteArrayWriter out, int type, int channel, int size) {
    int start = Frames.begin(out, type, channel);
    out.putBytes(new byte[size], 0, size);
    Frames.end(out, start);
  }

  private static final List<String> EXPECTED =
      List.of(
          "header 414d515003010000",
          "frame 1 0 20",
          "header 414d515000010000",
          "frame 0 1 0",
          "frame 0 65535 " + (MAX - 8),
          "frame 0 2 3");

  @Test
  void a_stream_may_be_cut_anywhere() {
    byte[] stream = stream();
    for (int size = 1; size <= stream.length; size++) {
      Received received = new Received();
      FrameReader reader = new FrameReader(MAX);
      for (int at = 0; at < stream.length; at += size) {
        reader.feed(
            ByteBuffer.wrap(stream, at, Math.min(size, stream.length - at)).slice(), received);
      }
      assertThat(received.all).as("parts of %d octets", size).isEqualTo(EXPECTED);
    }
  }

  @Test
  void input_waits_while_the_handler_does() {
    ByteArrayWriter out = new ByteArrayWriter();
    frame(out, 0, 9, 5);
    frame(out, 0, 1, 5);
    frame(out, 0, 2, 5);
    Received received = new Received();
    FrameReader reader = new FrameReader(MAX);
    byte[] octets = out.toByteArray();
    reader.feed(ByteBuffer.wrap(octets, 0, 30).slice(), received);
    reader.feed(ByteBuffer.wrap(octets, 30, octets.length - 30).slice(), received);
    assertThat(received.all).containsExactly("frame 0 9 5");
    received.isWaiting = false;
    reader.resume(received);
    assertThat(received.all).containsExactly("frame 0 9 5", "frame 0 1 5", "frame 0 2 5");
  }

  @ParameterizedTest
  @CsvSource({
    "0000000702000000, a frame of 7 octets: expected 8 to 1000",
    "000003e902000000, a frame of 1001 octets: expected 8 to 1000",
    "0000001001000000, a frame of 16 octets with its body at 4: expected 8 to 16",
    "0000001005000000, a frame of 16 octets with its body at 20: expected 8 to 16"
  })
  void malformed_frames_end_the_input(String octets, String text) {
    FrameReader reader = new FrameReader(MAX);
    Received received = new Received();
    ByteBuffer malformed = ByteBuffer.wrap(HexFormat.of().parseHex(octets));
    assertThatThrownBy(() -> reader.feed(malformed, received))
        .hasMessage("amqp:connection:framing-error: " + text);
    reader.feed(ByteBuffer.wrap(stream()), received);
    assertThat(received.all).isEmpty();
  }
}
