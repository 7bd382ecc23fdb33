package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.admin.service.AdminSettings;
import io.quorate.bridge.BridgeSettings;
import io.quorate.frontend.core.AmqpSettings;
import io.quorate.node.config.Configuration;
import io.quorate.node.config.NodeSettings;
import io.quorate.raftqueue.link.LinkSettings;
import io.quorate.raftqueue.settings.Setting;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.raftqueue.system.FileHandles;
import java.util.Comparator;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ConnectionLimitsTest {
  private static final Map<Setting<Integer>, Integer> HANDLES =
      Map.of(
          AmqpSettings.MAX_CONNECTIONS,
          1,
          NodeSettings.HTTP_MAX_CONNECTIONS,
          2,
          AdminSettings.MAX_CONNECTIONS,
          1,
          BridgeSettings.MAX_CONNECTIONS,
          1,
          LinkSettings.RELAY_CONNECTIONS,
          2);

  @Test
  void theLimitsFitAndAreLoweredOnlyIfTheyMust() {
    for (int seed = 0; seed < 1_000; seed++) {
      Random random = new Random(seed);
      SettingValues settings = SettingValues.DEFAULTS;
      for (Setting<Integer> setting :
          HANDLES.keySet().stream().sorted(Comparator.comparing(Setting::name)).toList()) {
        settings = settings.with(setting, 1 + random.nextInt(1 << random.nextInt(15)));
      }
      int handles = 64 + random.nextInt(1 << random.nextInt(17));
      Map<Setting<Integer>, Integer> lowered = ConnectionLimits.lower(settings, handles);
      int wanted = 0;
      int granted = 0;
      for (Map.Entry<Setting<Integer>, Integer> use : HANDLES.entrySet()) {
        int set = settings.get(use.getKey());
        wanted += set * use.getValue();
        granted += lowered.getOrDefault(use.getKey(), set) * use.getValue();
      }
      assertThat(granted).as("seed %d", seed).isLessThanOrEqualTo(handles);
      assertThat(lowered.isEmpty()).as("seed %d", seed).isEqualTo(wanted <= handles);
      assertThat(lowered.values()).allMatch(limit -> limit > 0);
    }
  }

  @Test
  void aLoweredLimitIsNotExpectedOfOtherNodes() throws Exception {
    Configuration wanted = Configuration.load(null, Map.of(), Map.of());
    Configuration fitted = wanted.with(Map.of(AmqpSettings.MAX_CONNECTIONS, 900), "ulimit");

    assertThat(new LiveSettings(wanted, fitted).all())
        .filteredOn(one -> one.name().equals(AmqpSettings.MAX_CONNECTIONS.name()))
        .singleElement()
        .matches(one -> one.isOwn() && one.value().equals("900"));
    assertThat(new LiveSettings(wanted, wanted).all())
        .noneMatch(one -> one.isOwn() && one.name().startsWith("amqp.max-"));
  }

  @Test
  void theDefaultsFitIntoTheLimitOfTheService() {
    assertThat(
            ConnectionLimits.lower(
                SettingValues.DEFAULTS, new FileHandles(65_536, 200).forConnections(64, 0)))
        .isEmpty();
  }

  @Test
  void onlyTheDefaultFollowsASmallHeap() throws Exception {
    Configuration unset = Configuration.load(null, Map.of(), Map.of());
    assertThat(ConnectionLimits.clientsIn(unset, 256 << 20)).isEqualTo(10_922);
    assertThat(ConnectionLimits.clientsIn(unset, 512 << 20)).isEqualTo(20_000);
    for (int wanted : new int[] {15_000, 20_000}) {
      Configuration set =
          Configuration.load(
              null, Map.of(), Map.of("amqp.max-connections", Integer.toString(wanted)));
      assertThat(ConnectionLimits.clientsIn(set, 256 << 20)).isEqualTo(wanted);
    }
  }
}
