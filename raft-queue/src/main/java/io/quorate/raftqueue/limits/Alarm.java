package io.quorate.raftqueue.limits;

import io.quorate.link.v1.Ping;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/** A resource alarm of a node; {@link NodeAlarms} says which publishers it blocks. */
public enum Alarm {
  MEMORY,
  DISK;

  /** {@code memory} or {@code disk}. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** The labels of some alarms, memory first. */
  public static List<String> labels(Set<Alarm> alarms) {
    return alarms.stream().sorted().map(Alarm::label).toList();
  }

  /** The message that announces this node's alarms to other nodes. */
  public static Ping toPing(Set<Alarm> alarms) {
    return Ping.newBuilder()
        .setDiskAlarm(alarms.contains(DISK))
        .setMemoryAlarm(alarms.contains(MEMORY))
        .build();
  }

  /** The alarms that another node has announced. */
  public static Set<Alarm> fromPing(Ping ping) {
    Set<Alarm> alarms = EnumSet.noneOf(Alarm.class);
    if (ping.getDiskAlarm()) {
      alarms.add(DISK);
    }
    if (ping.getMemoryAlarm()) {
      alarms.add(MEMORY);
    }
    return alarms;
  }
}
