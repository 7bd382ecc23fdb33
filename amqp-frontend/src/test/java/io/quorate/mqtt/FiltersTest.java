package io.quorate.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.mqtt.protocol.Topics;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FiltersTest {

  private static String levels(Random random, String... choices) {
    return Stream.generate(() -> choices[random.nextInt(choices.length)])
        .limit(1 + random.nextInt(4))
        .collect(Collectors.joining("/"));
  }

  @Test
  void matches_what_each_filter_matches_alone() {
    Random random = new Random(39);
    Filters<String> filters = new Filters<>();
    Set<String> model = new HashSet<>();
    for (int step = 0; step < 20_000; step++) {
      String filter = levels(random, "a", "b", "", "$s", "+", "+", "#");
      if (Topics.isFilter(filter)) {
        boolean isAdded = random.nextInt(3) == 0;
        String before = isAdded ? filters.put(filter, filter) : filters.remove(filter);
        assertThat(before != null).isEqualTo(isAdded ? !model.add(filter) : model.remove(filter));
      }
      String topic = levels(random, "a", "b", "", "$s");
      List<String> found = new ArrayList<>();
      filters.forEachMatch(topic, found::add);
      assertThat(found.stream().sorted().toList())
          .as(topic)
          .isEqualTo(model.stream().filter(one -> Topics.matches(one, topic)).sorted().toList());
      assertThat(filters.size()).isEqualTo(model.size());
    }
  }

  @Test
  void filters_of_one_shape_cost_one_look_up() {
    Filters<Integer> filters = new Filters<>();
    for (int i = 0; i < 10_000; i++) {
      filters.put("site/+/device" + i + "/#", i);
    }
    assertThat(filters.shapeCount()).isEqualTo(1);
  }

  private static List<String> manyShapes(Random random) {
    return random
        .ints(500, 0, 1 << 12)
        .mapToObj(bits -> Integer.toBinaryString(bits).replace("0", "a/").replace("1", "+/") + "#")
        .toList();
  }

  @Test
  void a_long_topic_and_many_shapes_do_not_multiply() {
    Random random = new Random(58);
    List<String> all = manyShapes(random);
    Filters<String> filters = new Filters<>();
    all.forEach(filter -> filters.put(filter, filter));
    for (int i = 0; i < 20; i++) {
      String topic = levels(random, "a", "b".repeat(10_000), "a/".repeat(5_000));
      assertThat(filters.forEachMatch(topic, any -> {}))
          .isLessThan(topic.length() + 2L * String.join("", all).length());
    }
  }

  @Test
  void the_search_for_retained_messages_takes_turns_and_misses_none() {
    List<String> filters = new ArrayList<>(manyShapes(new Random(58)));
    filters.add("other/+");
    TreeMap<String, RetainedIndex.Entry> entries = new TreeMap<>();
    for (int i = 0; i < 600; i++) {
      entries.put((i % 2 == 0 ? "a/".repeat(12) : "other/") + i, new RetainedIndex.Entry(i, 1));
    }
    RetainedSearch search = new RetainedSearch(entries, filters);
    int turns = 1;
    while (!search.advance()) {
      turns++;
    }
    assertThat(turns).isBetween(3, 10);
    assertThat(search.found()).hasSize(600);
  }
}
