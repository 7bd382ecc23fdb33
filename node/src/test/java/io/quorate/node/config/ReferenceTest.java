package io.quorate.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.settings.Setting;
import org.junit.jupiter.api.Test;

class ReferenceTest {

  @Test
  void theTextHasEverySettingInShortLines() {
    String text = Reference.text();
    for (Setting<?> setting : Settings.all()) {
      assertThat(text).contains("\n" + setting.name() + " =");
    }
    assertThat(text).contains("amqp.port = 5672\n");
    assertThat(text.lines()).allMatch(line -> line.length() <= 100);
  }
}
