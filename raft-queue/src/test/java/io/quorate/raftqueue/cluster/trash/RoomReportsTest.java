package io.quorate.raftqueue.cluster.trash;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.log.v1.TrashRecord;
import io.quorate.log.v1.TrashRestore;
import io.quorate.log.v1.TrashSummary;
import io.quorate.raftqueue.api.trash.Trash.Size;
import java.util.List;
import org.junit.jupiter.api.Test;

class RoomReportsTest {

  private final RoomReports rooms = new RoomReports();

  /** The node has room for a tenth of its disk, and for 100 bytes of heap. */
  private void report(int node, long diskBytes, List<Integer> shards, TrashSummary... entries) {
    TrashRoom room =
        new TrashRoom(node, () -> diskBytes, () -> diskBytes / 10 - 1, () -> 1_400, () -> 1_600);
    room.onTick(diskBytes / 10 + 1);
    rooms.put(node, RoomReports.describe(room, shards, List.of(entries)));
  }

  @Test
  void entriesMustFitTogetherOnEachNodeThatHasTheirShards() {
    report(1, 100_000, List.of(0, 1, 2));
    report(2, 10_000, List.of(0, 1));
    Size first = new Size(0, 1_000, 100);

    assertThat(rooms.whyNoRoom(List.of(first, new Size(2, 9_000, 0)))).isNull();
    assertThat(rooms.whyNoRoom(List.of(first, new Size(1, 1, 0))))
        .isEqualTo("node 2 is low on disk space");
    assertThat(rooms.whyNoRoom(List.of(first, new Size(2, 0, 1))))
        .isEqualTo("node 1 is low on memory");
  }

  @Test
  void onlyEntriesThatAreBeingRestoredTakeRoomFromANewOne() {
    TrashSummary kept = TrashSummary.newBuilder().setDiskBytes(400).setHeapBytes(40).build();
    TrashRestore restore = TrashRestore.newBuilder().setTargetId(7).build();
    TrashRecord begun = TrashRecord.newBuilder().setRestore(restore).build();
    report(1, 10_000, List.of(0), kept, kept.toBuilder().setRecord(begun).build());

    assertThat(rooms.whyNoRoom(List.of(new Size(0, 600, 60)))).isNull();
    assertThat(rooms.whyNoRoom(List.of(new Size(0, 601, 60))))
        .isEqualTo("node 1 is low on disk space");
    assertThat(rooms.whyNoRoom(List.of(new Size(0, 600, 61)))).isEqualTo("node 1 is low on memory");
  }
}
