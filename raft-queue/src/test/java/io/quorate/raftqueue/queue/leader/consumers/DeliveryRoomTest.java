package io.quorate.raftqueue.queue.leader.consumers;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.link.v1.MemoryGrant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class DeliveryRoomTest {
  private static final int WINDOW = 100_000;

  @Test
  void sendsOnlyWhatWasGrantedAndServesEachClaim() {
    for (int seed = 0; seed < 200; seed++) {
      run(seed);
    }
  }

  private static void run(int seed) {
    Random random = new Random(seed);
    ArrayDeque<Long> questions = new ArrayDeque<>();
    DeliveryRoom room = new DeliveryRoom(questions::add);
    room.onAnswer(MemoryGrant.newBuilder().setWindowBytes(WINDOW).build());
    Map<Integer, DeliveryRoom.Claim> claims = new HashMap<>();
    long[] sizes = random.longs(8, 1, 3 * WINDOW).toArray();
    long left = WINDOW;
    for (int step = 0; step < 200; step++) {
      int queue = random.nextInt(sizes.length);
      DeliveryRoom.Claim claim =
          claims.computeIfAbsent(queue, id -> room.claim(id, sizes[id], () -> {}));
      if (random.nextInt(3) == 0) {
        long used = claim.isPaid() && random.nextBoolean() ? sizes[queue] : 0;
        claims.remove(queue);
        claim.end(used);
        left -= used;
      } else if (!questions.isEmpty() && random.nextBoolean()) {
        left += questions.element();
        room.onAnswer(MemoryGrant.newBuilder().setBytes(questions.remove()).build());
      } else {
        room.onAnswer(MemoryGrant.newBuilder().setIsShort(true).build());
      }
      assertThat(left).as("seed %d", seed).isNotNegative();
      assertThat(questions.size()).as("seed %d", seed).isLessThan(2);
    }
    for (int i = 0; i <= sizes.length && !questions.isEmpty(); i++) {
      room.onAnswer(MemoryGrant.newBuilder().setBytes(questions.remove()).build());
    }
    assertThat(claims.values()).as("seed %d", seed).allMatch(DeliveryRoom.Claim::isPaid);
    assertThat(room.isShort()).as("seed %d", seed).isFalse();
  }

  @Test
  void aNodeThatSetsNoLimitIsNeverAsked() {
    List<Long> questions = new ArrayList<>();
    DeliveryRoom room = new DeliveryRoom(questions::add);
    room.onAnswer(MemoryGrant.getDefaultInstance());
    assertThat(room.claim(1, 16 << 20, () -> {}).isPaid()).isTrue();
    assertThat(questions).isEmpty();
  }
}
