package io.quorate.streams;

import static io.quorate.streams.Frames.entry;
import static io.quorate.streams.Frames.frame;
import static io.quorate.streams.Frames.join;
import static io.quorate.streams.Frames.message;
import static io.quorate.streams.Frames.subBatch;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.sun.management.ThreadMXBean;
import io.quorate.frontend.core.connection.FrontendContext;
import io.quorate.streams.protocol.Code;
import io.quorate.streams.protocol.Command;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/**
 * Damaged frames of every command, into the codec and the engine. {@code -Dquorate.frames} sets
 * their number.
 */
class DamagedStreamFramesTest {

  private static final long FRAMES = Long.getLong("quorate.frames", 50_000);

  /** For a frame, with its share of a new connection and of this test's own work. */
  private static final int ALLOCATED_PER_FRAME = 40_000;

  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
  private static final byte ONE = 1;
  private static final Map<String, String> ARGUMENTS = Map.of("max-length-bytes", "1000");

  /** Each prefix is a state that a damaged frame can meet. */
  static final List<byte[]> OPENING =
      List.of(
          frame(17, 1, 1, Map.of("product", "test")),
          frame(18, 1, 2),
          frame(19, 1, 3, "PLAIN", Frames.plainLogin("user", "password")),
          frame(0x8014, 1, 4096, 60),
          frame(21, 1, 4, "/"),
          frame(1, 1, 5, ONE, "name", "s"),
          frame(7, 1, 6, ONE, "s", (short) 2, (short) 2, group()));

  private static final List<byte[]> LATER =
      List.of(
          frame(2, 1, ONE, List.of(entry(1, "a"), subBatch(2, "b", "c"), entry(3, ""))),
          frame(2, 2, ONE, List.of(join(4L, "red", message("a")), join(5L, (short) -1, 0))),
          frame(5, 1, 7, "name", "s"),
          frame(6, 1, 8, ONE),
          frame(7, 1, 9, (byte) 2, "s", (short) 4, 1L, (short) 1, Map.of("filter.0", "red")),
          frame(9, 1, ONE, (short) 1),
          frame(10, 1, "name", "s", 1L),
          frame(11, 1, 10, "name", "s"),
          frame(12, 1, 11, (byte) 2),
          frame(13, 1, 12, "t", ARGUMENTS),
          frame(14, 1, 13, "s"),
          frame(15, 1, 14, List.of("s", "t")),
          frame(22, 1, 15, (short) 1, "bye"),
          frame(23, 1),
          frame(24, 1, 16, "key", "x"),
          frame(25, 1, 17, "x"),
          frame(0x801a, 1, 1, (short) 1, (short) 5, 1L),
          frame(27, 1, 18, List.of(join((short) 8, (short) 1, (short) 2))),
          frame(28, 1, 19, "s"),
          frame(29, 1, 20, "y", List.of("y-0", "y-1"), List.of("0", "1"), ARGUMENTS),
          frame(30, 1, 21, "x"),
          frame(31, 1, 22, "s", (short) 4, 1L, Map.of()));

  private final StubbedStreamBroker broker = new StubbedStreamBroker();
  private final FrontendContext context = StubbedStreamClient.context(broker.broker, () -> 0);
  private long closes;
  private long chunks;

  private static Map<String, String> group() {
    return Map.of("single-active-consumer", "true", "name", "g", "super-stream", "x");
  }

  @Test
  void damaged_frames_give_the_errors_of_the_protocol_and_nothing_else() {
    Logger log = (Logger) LoggerFactory.getLogger("io.quorate");
    Level level = log.getLevel();
    log.setLevel(Level.ERROR); // each closed connection has a line
    long seed = Long.getLong("quorate.seed", System.nanoTime());
    long before = THREADS.getCurrentThreadAllocatedBytes();
    try {
      SplittableRandom random = new SplittableRandom(seed);
      for (long sent = 0; sent < FRAMES; ) {
        sent += converse(random);
      }
    } catch (RuntimeException | AssertionError e) {
      throw new AssertionError("-Dquorate.seed=" + seed, e);
    } finally {
      log.setLevel(level);
    }
    assertThat((THREADS.getCurrentThreadAllocatedBytes() - before) / FRAMES)
        .isLessThan(ALLOCATED_PER_FRAME);
    assertThat(closes).as("connections that were closed").isGreaterThan(FRAMES / 50);
    assertThat(broker.appends).as("appends").isGreaterThan(FRAMES / 100);
    assertThat(chunks).as("chunks").isGreaterThan(FRAMES / 500);
    assertThat(broker.consumers).as("consumers that are left").isZero();
  }

  /** Until the connection is closed, or its frames may have lost their bounds. Counts them. */
  private int converse(SplittableRandom random) {
    StubbedStreamClient client = new StubbedStreamClient(context);
    int steps = random.nextInt(8) == 0 ? random.nextInt(OPENING.size()) : OPENING.size();
    OPENING.subList(0, steps).forEach(client::send);
    int sent = 0;
    while (sent < 50 && client.connection.endpoint().isReceiving()) {
      byte[] valid =
          steps < OPENING.size()
              ? OPENING.get(steps++)
              : LATER.get(random.nextInt(random.nextInt(4) == 0 ? 2 : LATER.size()));
      byte[] octets = damage(valid, random);
      int cut = random.nextInt(octets.length + 1);
      check(client, () -> client.send(Arrays.copyOf(octets, cut)), octets);
      check(client, () -> client.send(Arrays.copyOfRange(octets, cut, octets.length)), octets);
      sent++;
    }
    check(client, client::tick, new byte[0]);
    client.connection.endpoint().onDisconnected("end");
    broker.members.clear();
    return sent;
  }

  private void check(StubbedStreamClient client, Supplier<List<ByteBuffer>> step, byte[] cause) {
    boolean wasReceiving = client.connection.endpoint().isReceiving();
    List<ByteBuffer> frames = step.get();
    if (wasReceiving
        && !client.connection.endpoint().isReceiving()
        && frames.stream().noneMatch(DamagedStreamFramesTest::canExplainEnd)) {
      throw new AssertionError("internal error after " + HexFormat.of().formatHex(cause));
    }
    for (ByteBuffer frame : frames) {
      if (frame.getShort(0) == Command.DELIVER.key()) {
        chunks++;
      } else if (frame.getShort(0) == Command.CLOSE.key()) {
        closes++;
      }
    }
  }

  /** An internal error closes the socket without such a frame. */
  private static boolean canExplainEnd(ByteBuffer frame) {
    Command command = Command.find(frame.getChar(0));
    return command == Command.CLOSE
        || ((command == Command.SASL_AUTHENTICATE || command == Command.OPEN)
            && frame.getShort(8) != Code.OK.number());
  }

  /** Mostly behind the key and the version: damage before them ends a connection at once. */
  private static byte[] damage(byte[] frame, SplittableRandom random) {
    byte[] damaged = frame.clone();
    int from = frame.length == 8 || random.nextInt(16) == 0 ? 0 : 8;
    int at = random.nextInt(from, frame.length);
    switch (random.nextInt(8)) {
      case 0 -> {
        damaged = Arrays.copyOf(frame, Math.max(4, at));
        ByteBuffer.wrap(damaged).putInt(damaged.length - 4);
      }
      case 1 -> {
        damaged = Arrays.copyOf(frame, frame.length + 1);
        System.arraycopy(frame, at, damaged, at + 1, frame.length - at);
        ByteBuffer.wrap(damaged).putInt(damaged.length - 4);
      }
      case 2 -> {
        for (int i = 0; i < 3; i++) {
          damaged[random.nextInt(from, frame.length)] = (byte) random.nextInt();
        }
      }
      case 3 -> damaged[at] = (byte) ~damaged[at];
      case 4, 5 -> damaged[at] ^= (byte) (1 << random.nextInt(8));
      default -> damaged[at] += (byte) random.nextInt(1, 256);
    }
    return damaged;
  }
}
