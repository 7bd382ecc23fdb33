package io.quorate.raftqueue.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;

/** A target in memory that notes what happens to it. */
class SimTarget implements FetchTarget {
  final byte[] data;

  /** The bytes that it takes to be good from an earlier fetch. */
  final BitSet present = new BitSet();

  long writtenBytes;
  long unforcedBytes;
  int restarts;
  int finishes;
  int position;

  SimTarget(int bytes) {
    data = new byte[bytes];
  }

  /** Fails as a target does that can tell its file from others. */
  void require(byte[] wanted) throws WrongBytesException {
    if (!Arrays.equals(data, wanted)) {
      throw new WrongBytesException("other bytes");
    }
  }

  @Override
  public long skipPresent() {
    int from = position;
    position = present.nextClearBit(from);
    return position - from;
  }

  @Override
  public void write(ByteBuffer bytes) throws IOException {
    assertThat(unforcedBytes).as("the bytes that are not forced").isLessThan(Fetch.FORCE_BYTES);
    assertThat(finishes).as("the finishes before a write").isZero();
    int length = bytes.remaining();
    bytes.get(data, position, length);
    position += length;
    writtenBytes += length;
    unforcedBytes += length;
  }

  @Override
  public void force() {
    unforcedBytes = 0;
  }

  @Override
  public void restart() {
    position = 0;
    restarts++;
  }

  @Override
  public void finish() throws IOException {
    assertThat(position).as("the position at the finish").isEqualTo(data.length);
    finishes++;
  }
}
