package io.quorate.raftqueue.queue;

import io.quorate.log.v1.Quarantine;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The queues of a shard that are set aside. Such a queue stores the messages that the log gives it,
 * and ignores what would change or remove one. So no other queue and no confirm depends on whether
 * a replica has set it aside.
 *
 * <p>A quarantine begins at an entry that is in the log already, by a {@link QuarantineOrders local
 * order}. It is provisional until the first entry of a leadership records it. Invariant: replicas
 * that have applied such a record have all begun the quarantine at the same entry, because any
 * other replica stops there. A state with a provisional quarantine is not written to a snapshot.
 */
public final class Quarantines {

  /** By queue. Deleted queues stay, since a replica that is behind still asks for them. */
  private final Map<Long, Quarantine> all = new TreeMap<>();

  private final Set<Long> provisional = new HashSet<>();

  public boolean has(long queueId) {
    return !all.isEmpty() && all.containsKey(queueId);
  }

  public boolean anyProvisional() {
    return !provisional.isEmpty();
  }

  /** Those that the next leadership of this replica has to record. */
  public List<Quarantine> provisional() {
    return all.values().stream().filter(one -> provisional.contains(one.getQueueId())).toList();
  }

  public List<Quarantine> recorded() {
    return all.values().stream().filter(one -> !provisional.contains(one.getQueueId())).toList();
  }

  void begin(Quarantine quarantine) {
    if (all.putIfAbsent(quarantine.getQueueId(), quarantine) == null) {
      provisional.add(quarantine.getQueueId());
    }
  }

  /**
   * @throws QuarantineMissedException if this state has not begun it
   */
  void record(Quarantine quarantine) {
    if (!quarantine.equals(all.get(quarantine.getQueueId()))) {
      throw new QuarantineMissedException(quarantine);
    }
    provisional.remove(quarantine.getQueueId());
  }

  void restore(Quarantine recorded) {
    all.put(recorded.getQueueId(), recorded);
  }
}
