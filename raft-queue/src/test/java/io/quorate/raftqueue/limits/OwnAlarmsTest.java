package io.quorate.raftqueue.limits;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class OwnAlarmsTest {
  @Test
  void tellsOnceWhenAnOwnAlarmBeginsOrEnds() {
    PublisherFlowControl own = new PublisherFlowControl(1);
    List<String> told = new ArrayList<>();
    own.onOwnAlarm((alarm, isOn) -> told.add(alarm.label() + " " + isOn));

    own.setMemoryAlarm(1, false);
    own.setDiskAlarm(1, true, Set.of());
    own.setDiskAlarm(1, true, Set.of(0));
    own.setAlarms(2, new NodeAlarms(Set.of(Alarm.MEMORY), Set.of()));
    own.setDiskAlarm(1, false, Set.of());

    assertThat(told).containsExactly("disk true", "disk false");
  }
}
