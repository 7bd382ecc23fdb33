package io.quorate.admin.service;

import io.quorate.admin.service.ConsumerView.QueueName;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The queues that a filter or an order by a figure could not judge, because their leaders did not
 * reply. Each one makes the reply incomplete. Thread-safe.
 */
public final class Undecided {

  private static final int MAX_NAMES = 100;

  private final Gathering gathering;
  private final Set<QueueName> names = new LinkedHashSet<>();

  public Undecided(Gathering gathering) {
    this.gathering = gathering;
  }

  public synchronized void add(QueueDefinition queue) {
    gathering.missShard(queue.ref().shard());
    if (names.size() < MAX_NAMES) {
      names.add(new QueueName(queue.name(), queue.vhost()));
    }
  }

  /** The first of them. */
  public synchronized List<QueueName> names() {
    return List.copyOf(names);
  }
}
