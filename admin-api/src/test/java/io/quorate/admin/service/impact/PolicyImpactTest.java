package io.quorate.admin.service.impact;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.admin.v1.ChangeImpact;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class PolicyImpactTest {

  @Test
  void undoCommandsAreBoundedAndBeginWithTheQueuesThatLoseMessages() {
    Map<List<String>, String> commands = new LinkedHashMap<>();
    for (int i = 0; i < 1_200; i++) {
      commands.put(List.of("/", "q" + i), "undo " + i);
    }
    ChangeImpact.Builder impact = ChangeImpact.newBuilder();
    for (String queue : List.of("q1199", "unchanged", "q1199", "q1")) {
      impact.addRemovalsBuilder().setVhost("/").setQueue(queue);
    }

    PolicyImpact.addUndoCommands(impact, commands);

    assertThat(impact.getQueueUndoCommandsList())
        .hasSize(1_000)
        .startsWith("undo 1199", "undo 1", "undo 0", "undo 2");
    assertThat(impact.getOmittedQueueUndoCommands()).isEqualTo(200);
  }
}
