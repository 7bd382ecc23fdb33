package io.quorate.raftqueue.queue.storage;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.ChunkRecord;
import io.quorate.log.v1.SnapshotRecord;
import io.quorate.message.v1.Message;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The snapshots of release 0.4.0 do not say how large the bodies in their pages are. */
class UnknownBodiesTest {

  private static final int EXTRA = (int) Totals.MESSAGE_OVERHEAD + Totals.FLAG_BYTES + 30;

  @Test
  void theyCountAsEmptyAndLeaveTheDigestAsItIs() throws IOException {
    QueueMessages known = restore(List.of(EXTRA));
    QueueMessages unknown = restore(List.of());
    assertThat(known.bodyBytes()).isEqualTo(600);
    assertThat(known.unmeasuredBytes()).isZero();
    assertThat(unknown.bodyBytes()).isZero();
    assertThat(unknown.unmeasuredBytes()).isEqualTo(690);
    assertThat(MessageRanges.digest(unknown)).isEqualTo(MessageRanges.digest(known));

    Message later = Message.newBuilder().setBody(ByteString.copyFrom(new byte[7])).build();
    unknown.append(MessageStore.content(later, 1));
    unknown.remove(1);
    assertThat(unknown.bodySize(2)).isZero();
    assertThat(unknown.bodyBytes()).isEqualTo(7);
    assertThat(unknown.unmeasuredBytes()).isEqualTo(560);

    unknown.purge(3, SparedPositions.NONE);
    assertThat(unknown.bodyBytes()).isEqualTo(7);
    assertThat(unknown.unmeasuredBytes()).isZero();
  }

  private static QueueMessages restore(List<Integer> extras) throws IOException {
    MessageStore store = new MessageStore(MemoryPages.direct(null));
    QueueMessages queue = store.createQueue(1, 4);
    ChunkRecord.Builder chunk =
        ChunkRecord.newBuilder()
            .setQueueId(1)
            .setFirstPosition(1)
            .addLive(0b111)
            .addAllSizes(List.of(EXTRA + 100, EXTRA + 200, EXTRA + 300))
            .addAllExtras(extras)
            .setIsShed(true);
    new SnapshotReader(store).read(SnapshotRecord.newBuilder().setChunk(chunk).build());
    return queue;
  }
}
