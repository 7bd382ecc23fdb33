package io.quorate.raftqueue.queue.storage.disk;

import io.quorate.raftqueue.queue.storage.Places;
import io.quorate.raftqueue.queue.storage.disk.StoredChunk.Location;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The messages that a replica has in page files, by queue and position. Replicas cut their queues
 * into different chunks, but a position has the same message on all of them. For one thread.
 */
final class Holdings {
  private final Map<Long, NavigableMap<Long, List<StoredChunk>>> queues = new HashMap<>();

  void add(StoredChunk chunk) {
    queues
        .computeIfAbsent(chunk.queueId, id -> new TreeMap<>())
        .computeIfAbsent(chunk.first, first -> new ArrayList<>(1))
        .add(chunk);
  }

  /** Returns this replica's places of the messages that another one has at {@code wanted}. */
  Places<Location> find(long queueId, long first, Places<Location> wanted) {
    Places<Location> found = new Places<>();
    for (List<StoredChunk> chunks :
        queues
            .getOrDefault(queueId, Collections.emptyNavigableMap())
            .subMap(first - Places.SLOTS, first + wanted.end())
            .values()) {
      for (StoredChunk chunk : chunks) {
        if (chunk.limit > first) {
          take(chunk.places(), (int) (chunk.first - first), wanted, found);
        }
      }
    }
    return found;
  }

  private static void take(
      Places<Location> held, int shift, Places<Location> wanted, Places<Location> found) {
    int end = Math.min(wanted.end(), held.end() + shift);
    for (int slot = Math.max(0, shift); slot < end; slot++) {
      Location page = held.page(slot - shift);
      if (page != null && wanted.page(slot) != null && found.page(slot) == null) {
        found.put(slot, page, held.recordSlot(slot - shift));
      }
    }
  }
}
