package io.quorate.raftqueue.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/** A source with one kind of fault. Its replies come in any order, and some end early. */
final class SimSource implements FileSource {
  enum Fault {
    NONE,
    /** Fails at some places, but less often in a row than its limits allow. */
    PASSING,
    /** Fails for good after some reads. */
    DIES,
    HANGS,
    /** Changes a byte in some replies. */
    LIES,
    /** Says after some reads that the file is gone. */
    GONE
  }

  final Fault fault;
  int mostInFlight;

  private final String name;
  private final Map<String, byte[]> files;
  private final Limits limits;
  private final SimClock clock;
  private final Random random;
  private final int goodReads;
  private final Map<String, Integer> failuresLeft = new HashMap<>();
  private final List<CompletableFuture<?>> replies = new ArrayList<>();
  private int reads;

  SimSource(
      String name,
      Fault fault,
      Map<String, byte[]> files,
      Limits limits,
      SimClock clock,
      Random random) {
    this.name = name;
    this.fault = fault;
    this.files = files;
    this.limits = limits;
    this.clock = clock;
    this.random = random;
    this.goodReads = random.nextInt(12);
  }

  static byte[] bytesOf(Map<String, byte[]> files, List<Range> ranges) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ranges.forEach(one -> out.write(files.get(one.file()), (int) one.offset(), (int) one.length()));
    return out.toByteArray();
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public Limits limits() {
    return limits;
  }

  int inFlight() {
    replies.removeIf(CompletableFuture::isDone);
    return replies.size();
  }

  @Override
  public CompletableFuture<ByteBuffer> read(List<Range> ranges) throws IOException {
    byte[] data = bytesOf(files, ranges);
    assertThat(data.length).as("the size of a read").isBetween(1, limits.readBytes());
    assertThat(inFlight()).as("the reads in flight").isLessThan(limits.readsInFlight());
    assertThat(reads).as("the reads of a fetch that never ends").isLessThan(100_000);
    reads++;
    boolean isLate = reads > goodReads;
    CompletableFuture<ByteBuffer> reply = new CompletableFuture<>();
    if (fault == Fault.DIES && isLate || fault == Fault.PASSING && failsAt(ranges.get(0))) {
      fail(reply, data.length);
    } else if (fault == Fault.GONE && isLate) {
      soon(() -> reply.completeExceptionally(new GoneException("it is deleted")));
    } else if (fault != Fault.HANGS || !isLate) {
      if (fault == Fault.LIES && random.nextInt(4) == 0) {
        data[random.nextInt(data.length)] ^= (byte) (1 + random.nextInt(255));
      }
      int length = random.nextInt(5) == 0 ? 1 + random.nextInt(data.length) : data.length;
      soon(() -> reply.complete(ByteBuffer.wrap(data, 0, length)));
    }
    replies.add(reply);
    mostInFlight = Math.max(mostInFlight, inFlight());
    return reply;
  }

  private boolean failsAt(Range first) {
    String place = first.file() + "@" + first.offset();
    failuresLeft.computeIfAbsent(place, any -> random.nextInt(limits.attempts()));
    return failuresLeft.merge(place, -1, Integer::sum) >= 0;
  }

  private void fail(CompletableFuture<ByteBuffer> reply, int bytes) throws IOException {
    switch (random.nextInt(6)) {
      case 0 -> throw new IOException("it refuses");
      case 1 -> throw new IllegalStateException("it has a defect");
      case 2 -> soon(() -> reply.complete(ByteBuffer.allocate(0)));
      case 3 -> soon(() -> reply.complete(ByteBuffer.allocate(bytes + 1)));
      case 4 -> soon(() -> reply.completeExceptionally(new IOException("its link has ended")));
      default -> {} // no reply comes
    }
  }

  private void soon(Runnable action) {
    clock.after(random.nextInt(20_000_000), action);
  }
}
