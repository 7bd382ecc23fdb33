package io.quorate.admin.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.Map;
import org.junit.jupiter.api.Test;

class SeriesTest {

  private static final int HOUR = 3_600;
  private static final long START = 1_800_000_005;

  private final Series series = new Series();

  @Test
  void aDayIsKeptFineAtItsEndAndCoarseBefore() {
    long end = START + 30 * HOUR;
    for (long second = START; second <= end; second += Series.STEP) {
      series.add(second, Map.of("even", second - START, "steep", square(second)));
    }
    for (long second = end - 23 * HOUR; second <= end; second++) {
      assertThat(series.at("even", second)).isCloseTo(second - START, within(1L));
    }
    for (long age = 0; age <= 600; age += Series.STEP) {
      assertThat(series.at("steep", end - age)).isEqualTo(square(end - age));
    }
    assertThat(series.at("steep", end - 2 * HOUR)).isCloseTo(square(end - 2 * HOUR), within(900L));
    assertThat(series.at("even", end - 25 * HOUR)).isNull();
    assertThat(series.at("even", end + 1)).isNull();
    assertThat(series.perSecond("even")).isEqualTo(1);
  }

  private static long square(long second) {
    return (second - START) * (second - START);
  }

  @Test
  void missingSamplesAreOnTheLineBetweenTheirNeighbours() {
    series.add(START, Map.of("ready", 10L));
    series.add(START + 20, Map.of("ready", 50L));
    assertThat(series.at("ready", START + 5)).isEqualTo(20);
    assertThat(series.at("ready", START + 15)).isEqualTo(40);
    assertThat(series.at("ready", START - 5)).isNull();
    assertThat(series.at("other", START)).isNull();
  }

  @Test
  void aFigureThatVanishesHasNoSamplesAndReturnsWithoutASpike() {
    long start = START - 5;
    for (long second = start; second <= start + 3 * HOUR; second += Series.STEP) {
      boolean isKnown = second < start + 600 || second >= start + 2_400;
      series.add(second, isKnown ? Map.of("publish", 2 * (second - start)) : Map.of());
      if (second > start) {
        assertThat(series.perSecond("publish")).isEqualTo(isKnown ? (Double) 2.0 : null);
      }
      for (long at = start; at <= second; at += 35) {
        Long sample = series.at("publish", at);
        if (at >= start + 600 && at < start + 2_400) {
          assertThat(sample).isNull();
        } else if (sample != null || at >= Math.max(second - 590, start + 2_400)) {
          assertThat(sample).isEqualTo(2 * (at - start));
        }
      }
    }
  }

  @Test
  void aFigureHasNoSamplesFromBeforeItWasKnown() {
    series.add(START, Map.of());
    series.add(START + 10, Map.of("ready", 7L));
    assertThat(series.at("ready", START)).isNull();
    assertThat(series.at("ready", START + 5)).isNull();
    assertThat(series.at("ready", START + 10)).isEqualTo(7);
  }

  @Test
  void aClockThatIsSetBackBeginsAnew() {
    series.add(START, Map.of("ready", 1L));
    series.add(START - HOUR, Map.of("ready", 2L));
    series.add(START - HOUR + 5, Map.of("ready", 3L));
    assertThat(series.last()).isEqualTo(START - HOUR + 5);
    assertThat(series.at("ready", START - HOUR)).isEqualTo(2);
    assertThat(series.at("ready", START)).isNull();
  }
}
