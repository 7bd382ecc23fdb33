package io.quorate.raftqueue.api.problems;

import java.util.Locale;

/** Writes the numbers in the texts of problems. */
final class Numbers {

  private Numbers() {}

  static String waiting(long messages) {
    return messages == 1 ? "1 message waits" : count(messages) + " messages wait";
  }

  static String count(long number) {
    return String.format(Locale.ROOT, "%,d", number);
  }

  static String perSecond(double messages) {
    return String.format(
        Locale.ROOT, messages > 0 && messages < 10 ? "%.1f/s" : "%,.0f/s", messages);
  }

  /** In the shortest unit that has a whole message, as {@code x-max-delivery-rate} is written. */
  static String rate(double perSecond) {
    if (perSecond > 0.999) {
      return count(Math.round(perSecond)) + "/s";
    }
    return perSecond * 60 > 0.999
        ? Math.round(perSecond * 60) + "/m"
        : Math.round(perSecond * 3_600) + "/h";
  }

  static String duration(long ms) {
    long seconds = ms / 1000;
    if (seconds < 120) {
      return seconds == 0 ? ms + " ms" : seconds + " s";
    }
    return seconds < 7200 ? seconds / 60 + " min" : seconds / 3600 + " h";
  }
}
