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

  private void report(int node, long diskBytes, List<Integer> shards, TrashSummary... entries) {
    TrashRoom room = new TrashRoom(node, () -> diskBytes, () -> diskBytes, () -> 0, () -> 1_600);
    room.onTick(0);
    rooms.put(node, RoomReports.describe(room, shards, List.of(entries)));
  }

  @Test
  void entriesMustFitTogetherOnEachNodeThatHasTheirShards() {
    report(1, 100_000, List.of(0, 1, 2));
    report(2, 10_000, List.of(0, 1));
    Size first = new Size(0, 1_000, 100);

    assertThat(rooms.whyNoRoom(List.of(first, new Size(2, 9_000, 0)))).isNull();
    assertThat(rooms.whyNoRoom(List.of(first, new Size(1, 1, 0))))
        .isEqualTo("the trash may take only a tenth of the disk of node 2");
    assertThat(rooms.whyNoRoom(List.of(first, new Size(2, 0, 1))))
        .isEqualTo("the trash has used up its memory on node 1");
  }

  @Test
  void onlyEntriesThatAreBeingRestoredTakeRoomFromANewOne() {
    TrashSummary kept = TrashSummary.newBuilder().setDiskBytes(400).setHeapBytes(40).build();
    TrashRestore restore = TrashRestore.newBuilder().setTargetId(7).build();
    TrashRecord begun = TrashRecord.newBuilder().setRestore(restore).build();
    report(1, 10_000, List.of(0), kept, kept.toBuilder().setRecord(begun).build());

    assertThat(rooms.whyNoRoom(List.of(new Size(0, 600, 60)))).isNull();
    assertThat(rooms.whyNoRoom(List.of(new Size(0, 601, 60))))
        .isEqualTo("the trash may take only a tenth of the disk of node 1");
    assertThat(rooms.whyNoRoom(List.of(new Size(0, 600, 61))))
        .isEqualTo("the trash has used up its memory on node 1");
  }
}
