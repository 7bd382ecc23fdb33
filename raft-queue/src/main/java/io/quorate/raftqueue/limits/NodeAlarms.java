package io.quorate.raftqueue.limits;

import io.quorate.link.v1.Ping;
import java.util.EnumSet;
import java.util.Set;

/**
 * The alarms of one node that block publishers.
 *
 * @param shardsWithoutRoom if there are any, the disk alarm blocks only the publishers to these
 */
public record NodeAlarms(Set<Alarm> kinds, Set<Integer> shardsWithoutRoom) {

  public static final NodeAlarms NONE = new NodeAlarms(Set.of(), Set.of());

  public NodeAlarms {
    kinds = Set.copyOf(kinds);
    shardsWithoutRoom = kinds.contains(Alarm.DISK) ? Set.copyOf(shardsWithoutRoom) : Set.of();
  }

  public static NodeAlarms fromPing(Ping ping) {
    if (!ping.getDiskAlarm() && !ping.getMemoryAlarm()) {
      return NONE;
    }
    Set<Alarm> kinds =
        NONE.with(Alarm.DISK, ping.getDiskAlarm()).with(Alarm.MEMORY, ping.getMemoryAlarm()).kinds;
    return new NodeAlarms(kinds, Set.copyOf(ping.getShardsWithoutRoomList()));
  }

  public Ping toPing() {
    return Ping.newBuilder()
        .setDiskAlarm(kinds.contains(Alarm.DISK))
        .setMemoryAlarm(kinds.contains(Alarm.MEMORY))
        .addAllShardsWithoutRoom(shardsWithoutRoom)
        .build();
  }

  boolean blocksAllPublishers() {
    return kinds.contains(Alarm.MEMORY)
        || (kinds.contains(Alarm.DISK) && shardsWithoutRoom.isEmpty());
  }

  NodeAlarms with(Alarm alarm, boolean isOn) {
    if (kinds.contains(alarm) == isOn) {
      return this;
    }
    Set<Alarm> now = EnumSet.noneOf(Alarm.class);
    now.addAll(kinds);
    if (isOn) {
      now.add(alarm);
    } else {
      now.remove(alarm);
    }
    return new NodeAlarms(now, shardsWithoutRoom);
  }
}
