package io.quorate.raftqueue.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.TransitQueue;
import io.quorate.raftqueue.catalog.routing.QueueDestination;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The index decides where a queue is placed, so it must find what a search of all queues finds. */
class TransitIndexTest {

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void theIndexFollowsDeclarationsAndDeletions(long seed) {
    Random random = new Random(seed);
    QueueTable table = new QueueTable();
    List<QueueDestination> all = new ArrayList<>();
    for (long id = 1; id <= 500; id++) {
      String vhost = "v" + random.nextInt(2);
      QueueDefinition source = queue(0, vhost, "source" + random.nextInt(3), Map.of());
      if (!all.isEmpty() && random.nextBoolean()) {
        table.remove(all.remove(random.nextInt(all.size())));
      } else {
        Map<String, Object> arguments =
            random.nextBoolean() ? TransitQueue.arguments(source.name()) : Map.of();
        QueueDestination added = new QueueDestination(queue(id, vhost, "q" + id, arguments));
        all.add(added);
        table.add(added);
      }
      assertThat(table.transitQueuesOf(source))
          .isEqualTo(
              all.stream()
                  .map(QueueDestination::definition)
                  .filter(queue -> TransitQueue.of(source, List.of(queue)) != null)
                  .toList());
    }
  }

  private static QueueDefinition queue(
      long id, String vhost, String name, Map<String, Object> arguments) {
    return new QueueDefinition(
        new QueueRef(id, 0), vhost, name, true, false, false, null, arguments);
  }
}
