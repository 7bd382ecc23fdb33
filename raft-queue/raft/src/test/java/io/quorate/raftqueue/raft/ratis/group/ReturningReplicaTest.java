package io.quorate.raftqueue.raft.ratis.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.raft.ratis.LogDamage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A former leader returns in each combination of states. Then each replica leads and repairs
 * another one. CI runs a few combinations, and {@code chaos-tests/prove raft} runs all.
 */
@Tag("raft")
class ReturningReplicaTest {
  private static final int TAIL_ENTRIES = 12;

  enum Snapshot {
    NONE,
    WITHIN_THE_TAIL,
    BEYOND_THE_TAIL
  }

  /**
   * @param hasTail whether the replica has entries that were never committed
   * @param snapshot that the others take meanwhile
   * @param restarts whether the replica restarts again when it has caught up
   */
  record Return(
      boolean hasTail,
      Snapshot snapshot,
      boolean hasNewMember,
      LogDamage damage,
      boolean restarts) {}

  @TempDir Path directory;

  static List<Return> returns() {
    if (!Boolean.getBoolean("quorate.raft.all")) {
      return List.of(
          new Return(true, Snapshot.WITHIN_THE_TAIL, false, LogDamage.NONE, false),
          new Return(true, Snapshot.NONE, true, LogDamage.LOST_WRITE, false),
          new Return(false, Snapshot.BEYOND_THE_TAIL, true, LogDamage.EMPTY_DISK, true));
    }
    List<Return> all = new ArrayList<>();
    for (Snapshot snapshot : Snapshot.values()) {
      for (LogDamage damage : LogDamage.values()) {
        for (int bits = 0; bits < 8; bits++) {
          all.add(new Return((bits & 1) != 0, snapshot, (bits & 2) != 0, damage, (bits & 4) != 0));
        }
      }
    }
    return all;
  }

  @ParameterizedTest
  @MethodSource("returns")
  void eachReplicaCanLeadAndRepairAnother(Return state) throws Exception {
    try (CheckedGroup group = new CheckedGroup(directory)) {
      group.found();
      group.isolate(1);
      for (int i = 0; state.hasTail() && i < TAIL_ENTRIES; i++) {
        group.propose(1);
      }
      group.until(() -> group.log(1).getFlushIndex() == group.log(1).getNextIndex() - 1);
      group.stop(1);
      group.heal();
      state.damage().apply(group.files(1));
      goOnWithoutTheFirst(group, state);

      group.start(1);
      group.check();
      if (state.snapshot() != Snapshot.NONE) {
        assertThat(group.state(1).restores()).as("a snapshot was installed").isGreaterThan(1);
      }
      if (state.restarts()) {
        group.stop(1);
        group.start(1);
      }

      List<Integer> members = group.running();
      for (int leader : members) {
        int repaired = leader % members.size() + 1;
        group.lead(leader);
        group.stop(repaired);
        group.confirm();
        group.start(repaired);
        group.check();
        assertThat(group.replica(leader).members().all()).isEqualTo(members);
      }
    }
  }

  private static void goOnWithoutTheFirst(CheckedGroup group, Return state) throws IOException {
    if (state.hasNewMember()) {
      group.start(4);
      group.changeMembers(List.of(1, 2, 3, 4));
    }
    for (int i = 0; state.snapshot() == Snapshot.BEYOND_THE_TAIL && i < TAIL_ENTRIES; i++) {
      group.confirm();
    }
    group.fill();
    group.check();
    if (state.snapshot() != Snapshot.NONE) {
      group.running().forEach(group::snapshot);
    }
  }
}
