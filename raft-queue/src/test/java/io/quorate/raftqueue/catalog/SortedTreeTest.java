package io.quorate.raftqueue.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** The tree gives the results of a {@link TreeMap}, and keeps its earlier versions. */
class SortedTreeTest {

  private static final int KEYS = 60;

  @Test
  void itFollowsAMapAndFindsTheDifferenceToEachEarlierVersion() {
    for (int seed = 0; seed < 20; seed++) {
      Random random = new Random(seed);
      List<SortedTree<Integer, String>> trees = new ArrayList<>();
      List<TreeMap<Integer, String>> models = new ArrayList<>();
      SortedTree<Integer, String> tree = new SortedTree<>(Integer::compare);
      TreeMap<Integer, String> model = new TreeMap<>();
      for (int step = 0; step < 300; step++) {
        trees.add(tree);
        models.add(new TreeMap<>(model));
        int key = random.nextInt(KEYS);
        String value = random.nextInt(3) == 0 ? null : key + "=" + random.nextInt(3);
        tree = tree.with(key, value);
        model.compute(key, (same, old) -> value);

        int probe = random.nextInt(KEYS);
        Map.Entry<Integer, String> floor = model.floorEntry(probe);
        List<String> tail = new ArrayList<>();
        tree.visit(probe, tail::add);
        int earlier = random.nextInt(trees.size());
        List<String> changes = new ArrayList<>();
        tree.forEachDifference(trees.get(earlier), (old, now) -> changes.add(old + ">" + now));

        String where = "seed %d, step %d".formatted(seed, step);
        assertThat(tree.size()).as(where).isEqualTo(model.size());
        assertThat(tree.get(probe)).as(where).isEqualTo(model.get(probe));
        assertThat(tree.floor(probe)).as(where).isEqualTo(floor == null ? null : floor.getValue());
        assertThat(tail).as(where).isEqualTo(List.copyOf(model.tailMap(probe).values()));
        assertThat(changes).as(where).isEqualTo(difference(models.get(earlier), model));
      }
    }
  }

  private static List<String> difference(Map<Integer, String> old, Map<Integer, String> now) {
    List<String> changes = new ArrayList<>();
    for (int key = 0; key < KEYS; key++) {
      if (!Objects.equals(old.get(key), now.get(key))) {
        changes.add(old.get(key) + ">" + now.get(key));
      }
    }
    return changes;
  }

  @Test
  void aChangeAndItsDifferenceTakeFewComparisons() {
    AtomicLong comparisons = new AtomicLong();
    SortedTree<Integer, Integer> tree =
        new SortedTree<>(
            (one, other) -> {
              comparisons.incrementAndGet();
              return one.compareTo(other);
            });
    for (int key = 0; key < 10_000; key++) {
      comparisons.set(0);
      SortedTree<Integer, Integer> earlier = tree;
      tree = tree.with(key % 2 == 0 ? key : -key, key);
      tree.forEachDifference(earlier, (old, now) -> assertThat(old).isNull());
      assertThat(comparisons.get()).as("key %d", key).isLessThan(100);
    }
  }
}
