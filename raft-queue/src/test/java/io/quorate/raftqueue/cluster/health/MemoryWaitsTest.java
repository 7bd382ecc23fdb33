package io.quorate.raftqueue.cluster.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.memory.MemoryBudget;
import io.quorate.raftqueue.api.memory.MemoryPool;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MemoryWaitsTest {
  private final MemoryBudget budget = new MemoryBudget(100, 100);
  private final MemoryWaits waits = new MemoryWaits(2, budget);

  private List<Problem> after(int ticks) {
    for (int i = 0; i < ticks; i++) {
      waits.tick();
    }
    return waits.problems();
  }

  @ParameterizedTest
  @ValueSource(strings = {"input", "output"})
  void onlyALastingWaitIsNamed(String direction) {
    MemoryPool pool = direction.equals("input") ? budget.input() : budget.output();
    MemoryPool.Account slow = pool.newAccount();
    slow.add(200);
    assertThat(after(MemoryWaits.LASTING_TICKS)).isEmpty();

    pool.newAccount().reserve(10, false, () -> {});
    assertThat(after(MemoryWaits.LASTING_TICKS - 1)).isEmpty();
    assertThat(after(1))
        .singleElement()
        .matches(one -> !one.isFailure() && one.text().contains(direction));

    slow.clear();
    assertThat(after(1)).isEmpty();
  }
}
