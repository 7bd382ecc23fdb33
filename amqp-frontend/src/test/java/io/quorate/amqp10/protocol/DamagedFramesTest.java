package io.quorate.amqp10.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.sun.management.ThreadMXBean;
import io.quorate.frontend.message.Amqp10Message;
import io.quorate.frontend.wire.ByteArrayWriter;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * Frames and messages with octets that are changed, removed or inserted: they are read, or give an
 * {@link EndpointException}, and take memory in proportion to their size. The system property
 * {@code quorate.frames} says how many, {@code quorate.seed} which.
 */
class DamagedFramesTest {

  private static final long FRAMES = Long.getLong("quorate.frames", 50_000);

  private static final int ALLOCATED_PER_OCTET = 200;

  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  private long octetsRead;
  private long read;
  private long errors;

  @Test
  void damaged_frames_give_errors_and_nothing_else() {
    long seed = Long.getLong("quorate.seed", System.nanoTime());
    Random random = new Random(seed);
    List<Performative> frames = PerformativesTest.all().toList();
    RandomValue values = new RandomValue(random);
    long allocated = 0;
    for (long i = 0; i < FRAMES; i++) {
      ByteArrayWriter out = new ByteArrayWriter();
      boolean isMessage = i % 4 == 0;
      if (isMessage) {
        writeMessage(out, values, random);
      } else {
        frames.get(random.nextInt(frames.size())).write(out);
      }
      byte[] octets = damage(out.toByteArray(), random);
      long before = THREADS.getCurrentThreadAllocatedBytes();
      try {
        read(octets, isMessage);
      } catch (RuntimeException | StackOverflowError e) {
        throw new AssertionError("-Dquorate.seed=" + seed + ", frame " + i, e);
      }
      allocated += THREADS.getCurrentThreadAllocatedBytes() - before;
      octetsRead += octets.length;
    }
    assertThat(read).as("frames that were read").isGreaterThan(FRAMES / 20);
    assertThat(errors).as("frames that gave an error").isGreaterThan(FRAMES / 20);
    assertThat(allocated / octetsRead).isLessThan(ALLOCATED_PER_OCTET);
  }

  private void read(byte[] octets, boolean isMessage) {
    try {
      if (isMessage) {
        Amqp10Message.read(ByteString.copyFrom(octets));
      } else {
        Performative.read(new ValueReader(ByteBuffer.wrap(octets)));
      }
      read++;
    } catch (EndpointException e) {
      errors++;
      assertThat(e.error().condition()).startsWith("amqp:");
    }
  }

  private static void writeMessage(ByteArrayWriter out, RandomValue values, Random random) {
    new Header(true, 4, 1_000, true, 0).write(out);
    Section.write(out, Section.MESSAGE_ANNOTATIONS);
    ValueWriter.value(out, Map.of(new Symbol("x-a"), "b"));
    new Properties("id", null, "/queues/q", null, null, null, null, null, null, null, null)
        .write(out);
    Section.write(out, Section.VALUE);
    ValueWriter.value(out, random.nextBoolean() ? values.next() : "text");
  }

  private static byte[] damage(byte[] octets, Random random) {
    byte[] damaged = octets.clone();
    int at = random.nextInt(octets.length);
    switch (random.nextInt(4)) {
      case 0 -> damaged[at] = (byte) random.nextInt();
      case 1 -> damaged = Arrays.copyOf(octets, at);
      case 2 -> {
        damaged = Arrays.copyOf(octets, octets.length + 1);
        System.arraycopy(octets, at, damaged, at + 1, octets.length - at);
      }
      default -> {
        for (int i = 0; i < 4; i++) {
          damaged[random.nextInt(octets.length)] = (byte) random.nextInt();
        }
      }
    }
    return damaged;
  }
}
