package io.quorate.streams;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** A named publisher, and a stream that refuses some of its appends. */
class OpenIdsTest {

  private record Answer(long[] ids, boolean isConfirmed) {}

  private static final class Run {
    final OpenIds open = new OpenIds();
    final TreeSet<Long> stored = new TreeSet<>();
    final TreeSet<Long> refused = new TreeSet<>();
    final ArrayDeque<Answer> answers = new ArrayDeque<>();

    void publish(List<Long> ids, boolean hasRoom) {
      int from = 0;
      for (int i = 1; i <= ids.size(); i++) {
        if (i == ids.size() || !open.canFollow(ids.get(i - 1), ids.get(i))) {
          append(ids.subList(from, i), hasRoom);
          from = i;
        }
      }
    }

    private void append(List<Long> ids, boolean hasRoom) {
      long last = stored.isEmpty() ? -1 : stored.last();
      boolean isTaken = hasRoom && open.before(ids.get(0)).orElse(-1) <= last;
      ids.stream().filter(id -> isTaken && id > last).forEach(stored::add);
      long[] sent = ids.stream().mapToLong(Long::longValue).toArray();
      open.onSent(sent);
      answers.add(new Answer(sent, isTaken));
    }

    void answer(int max) {
      for (int i = 0; i < max && !answers.isEmpty(); i++) {
        Answer answer = answers.remove();
        open.onAnswered(answer.ids(), answer.isConfirmed());
        for (long id : answer.ids()) {
          if (answer.isConfirmed()) {
            assertThat(stored).as("a confirmed id is stored").contains(id);
            refused.remove(id);
          } else {
            refused.add(id);
          }
        }
      }
    }
  }

  @Test
  void noConfirmedIdIsLostAndAClientThatRepeatsInOrderGoesOn() {
    for (int seed = 0; seed < 300; seed++) {
      Random random = new Random(seed);
      Run run = new Run();
      List<Long> all = new ArrayList<>();
      long next = seed % 2;
      for (int step = 0; step < 40; step++) {
        List<Long> ids = new ArrayList<>();
        if (random.nextBoolean()) {
          run.refused.stream().filter(id -> random.nextInt(8) > 0).forEach(ids::add);
        } else if (!all.isEmpty() && random.nextBoolean()) {
          ids.add(all.get(Math.max(0, all.size() - 1 - random.nextInt(6)))); // after a timeout
        }
        for (int left = random.nextInt(4); left > 0; left--) {
          ids.add(next);
          all.add(next);
          next += 1 + random.nextInt(1 + seed % 3);
        }
        run.publish(ids, random.nextInt(5) > 0);
        run.answer(random.nextInt(4));
      }
      run.answer(Integer.MAX_VALUE);
      run.publish(List.copyOf(run.refused), true);
      assertThat(run.stored).as("seed %d", seed).containsExactlyElementsOf(all);
    }
  }

  @Test
  void idsBeyondTheLastRangeStayOpen() {
    OpenIds open = new OpenIds();
    long last = 10L * (OpenIds.MAX_RANGES + 5);
    for (long id = 10; id <= last; id += 10) {
      open.onSent(new long[] {id});
      open.onAnswered(new long[] {id}, false);
    }
    assertThat(open.before(10)).isEmpty();
    assertThat(open.before(30)).hasValue(20);
    assertThat(open.before(last)).hasValue(last - 1);
    assertThat(open.before(-1)).hasValue(last);
  }
}
