package io.quorate.raftqueue.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.fetch.SimSource.Fault;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

/**
 * Drives a {@link Fetch} with sources that fail, hang and return wrong bytes, targets that have
 * good and bad bytes from before, and owners that give up. A failure names its seed, and {@code
 * -Dquorate.simulation.first=N -Dquorate.simulation.seeds=N} runs a range of seeds.
 */
class FetchSimulationTest {
  private enum Outcome {
    COPIED,
    COPIED_AFTER_WRONG_BYTES,
    UNAVAILABLE,
    GONE,
    UNWANTED,
    TARGET_FAILED
  }

  @Test
  void aFetchGivesTheWantedBytesOrFailsForAReason() {
    int first = Integer.getInteger("quorate.simulation.first", 0);
    int seeds = Integer.getInteger("quorate.simulation.seeds", 3_000);
    Set<Outcome> seen = EnumSet.noneOf(Outcome.class);
    for (int seed = first; seed < first + seeds; seed++) {
      try {
        seen.add(new Run(seed).play());
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed " + seed, e);
      }
    }
    if (seeds >= 1_000) {
      assertThat(seen).containsExactly(Outcome.values());
    }
  }

  private static final class Run implements Fetch.Owner {
    private final Random random;
    private final SimClock clock = new SimClock();
    private final Fetch fetch = new Fetch(this, clock);
    private final List<Range> ranges = new ArrayList<>();
    private final List<SimSource> sources = new ArrayList<>();
    private final IOException unwanted = new IOException("the owner has given up");
    private final IOException diskFull = new IOException("the disk is full");
    private final int scale;
    private final byte[] wanted;
    private final boolean hasDigest;
    private final long rate;
    private final long unwantedNanos;
    private final long roomBytes;
    private final Target target;
    private boolean hasForeignBytes;

    Run(int seed) {
      random = new Random(new SplittableRandom(seed).nextLong());
      scale = seed % 200 == 0 ? 4 << 20 : 1_000; // only large files are forced in between
      Map<String, byte[]> files = new HashMap<>();
      for (int i = random.nextInt(8); i > 0; i--) {
        byte[] file = new byte[scale];
        random.nextBytes(file);
        files.put("file-" + i, file);
        int length = random.nextInt(8) == 0 ? 0 : random.nextInt(scale);
        ranges.add(new Range("file-" + i, random.nextInt(scale - length), length));
      }
      wanted = SimSource.bytesOf(files, ranges);
      for (int i = random.nextInt(4); i > 0; i--) {
        FileSource.Limits limits =
            new FileSource.Limits(
                scale / 20 + random.nextInt(scale / 2),
                1 + random.nextInt(4),
                Duration.ofSeconds(5),
                1 + random.nextInt(3));
        Fault fault = Fault.values()[random.nextInt(Fault.values().length)];
        sources.add(new SimSource("source " + i, fault, files, limits, clock, random));
      }
      hasDigest = random.nextBoolean();
      rate = random.nextBoolean() ? Fetch.UNLIMITED : scale / 10 + random.nextInt(scale);
      unwantedNanos = random.nextInt(8) == 0 ? random.nextLong(5_000_000_000L) : Long.MAX_VALUE;
      roomBytes = random.nextInt(12) == 0 ? random.nextInt(scale) : Long.MAX_VALUE;
      target = new Target();
      for (int i = wanted.length == 0 ? 0 : random.nextInt(3); i > 0; i--) {
        leaveFromEarlierFetch();
      }
    }

    private void leaveFromEarlierFetch() {
      int from = random.nextBoolean() ? 0 : random.nextInt(wanted.length);
      int to = from + 1 + random.nextInt(wanted.length - from);
      System.arraycopy(wanted, from, target.data, from, to - from);
      target.present.set(from, to);
      if (random.nextInt(4) == 0) {
        target.data[from]++;
        hasForeignBytes = true;
      }
    }

    @Override
    public void requireWanted() throws IOException {
      if (clock.nanos() >= unwantedNanos) {
        throw unwanted;
      }
    }

    @Override
    public long bytesPerSecond() {
      return rate;
    }

    private final class Target extends SimTarget {
      private final boolean checksEachWrite = !hasDigest && random.nextBoolean();

      Target() {
        super(wanted.length);
      }

      @Override
      public void write(ByteBuffer bytes) throws IOException {
        assertThat(clock.nanos()).as("the time of a write").isLessThan(unwantedNanos);
        assertThat(fetch.copiedBytes()).as("the progress").isBetween(0L, (long) position);
        assertThat(fetch.totalBytes() - fetch.copiedBytes())
            .as("the rest")
            .isEqualTo(wanted.length - position);
        if (rate != Fetch.UNLIMITED) {
          assertThat((double) writtenBytes)
              .as("the bytes that the rate allows")
              .isLessThanOrEqualTo(rate * (clock.nanos() / 1e9) + 1);
        }
        if (writtenBytes + bytes.remaining() > roomBytes) {
          throw diskFull;
        }
        if (checksEachWrite
            && !bytes.equals(ByteBuffer.wrap(wanted, position, bytes.remaining()))) {
          throw new WrongBytesException("a block is out of place");
        }
        super.write(bytes);
      }

      @Override
      public void finish() throws IOException {
        if (!hasDigest) {
          require(wanted);
        }
        super.finish();
      }
    }

    Outcome play() {
      fetch.expect(wanted.length);
      Outcome outcome = copy();
      boolean isCopied = outcome == Outcome.COPIED || outcome == Outcome.COPIED_AFTER_WRONG_BYTES;
      assertThat(target.finishes).as("the finishes").isEqualTo(isCopied ? 1 : 0);
      sources.forEach(one -> assertThat(one.inFlight()).as("the reads left over").isZero());
      if (isCopied) {
        assertThat(ByteBuffer.wrap(target.data)).isEqualTo(ByteBuffer.wrap(wanted));
      }
      if (isCopied || outcome == Outcome.GONE) {
        assertThat(fetch.copiedBytes()).as("the progress").isEqualTo(fetch.totalBytes());
      }
      if (!has(Fault.LIES) && (hasDigest || !hasForeignBytes)) {
        assertThat(target.restarts).as("the restarts without wrong bytes").isZero();
        int kept = hasDigest ? 0 : target.present.nextClearBit(0);
        assertThat(target.writtenBytes).isLessThanOrEqualTo(wanted.length - kept);
      }
      return outcome;
    }

    private boolean has(Fault fault) {
      return sources.stream().anyMatch(source -> source.fault == fault);
    }

    private Outcome copy() {
      try {
        if (hasDigest) {
          CRC32C crc = new CRC32C();
          crc.update(wanted);
          fetch.copy(sources, ranges, Digest.crc32c((int) crc.getValue()), target);
        } else {
          fetch.copy(sources, ranges, target);
        }
        return target.restarts == 0 ? Outcome.COPIED : Outcome.COPIED_AFTER_WRONG_BYTES;
      } catch (Fetch.UnavailableException e) {
        assertThat(has(Fault.NONE) || has(Fault.PASSING)).as("a good source: " + e).isFalse();
        sources.forEach(source -> assertThat(e).hasMessageContaining(source.name() + ": "));
        return Outcome.UNAVAILABLE;
      } catch (FileSource.GoneException e) {
        return Outcome.GONE;
      } catch (IOException e) {
        assertThat(e).isIn(unwanted, diskFull);
        assertThat(clock.nanos() - unwantedNanos)
            .as("the time since the owner has given up")
            .isLessThanOrEqualTo(2 * Fetch.POLL_NANOS);
        return e == unwanted ? Outcome.UNWANTED : Outcome.TARGET_FAILED;
      }
    }
  }
}
