package io.quorate.admin.cli.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class DurationsTest {

  @Test
  void timesAreThoseOfTheSettingsOrSeconds() {
    assertThat(Stream.of("1h", "60m", "3600s", "3600", "3600000ms").map(new Durations()::convert))
        .containsOnly(Duration.ofHours(1));
  }
}
