package io.quorate.admin.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class TypedValuesTest {

  @Test
  void theConsoleKnowsTheSameSettings() {
    assertThat(Path.of("../console/src/format.ts"))
        .content()
        .contains("(" + TypedValues.TEXT_SETTINGS + ")", "(" + TypedValues.NUMBER_SETTINGS + "|");
  }
}
