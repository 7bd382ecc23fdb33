package io.quorate.admin.cli.text;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.settings.ValueTypes;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class DurationsTest {

  @Test
  void timesAreThoseOfTheSettingsOrSeconds() {
    assertThat(Stream.of("1h", "60m", "3600s", "3600", "3600000ms").map(new Durations()::convert))
        .containsOnly(Duration.ofHours(1));
  }

  @Test
  void aMomentThatChoosesABackupNamesItsWholeLastUnit() {
    Map.of(
            "19:28Z", "19:28:59.999Z",
            "20:28+01:00", "19:28:59.999Z",
            "19:28:00Z", "19:28:00.999Z",
            "19:28:46Z", "19:28:46.999Z",
            "19:28:46.6Z", "19:28:46.699Z",
            "19:28:46.647Z", "19:28:46.647Z",
            "19:28:46.647001Z", "19:28:46.647001Z")
        .forEach(
            (typed, last) -> {
              String text = "2027-01-09T" + typed;
              Instant end = Instant.parse("2027-01-09T" + last);
              assertThat(new Durations.MomentEnds().convert(text)).isEqualTo(end.toEpochMilli());
              assertThat(ValueTypes.optionalMomentEnd().parse(text)).contains(end);
            });
  }
}
