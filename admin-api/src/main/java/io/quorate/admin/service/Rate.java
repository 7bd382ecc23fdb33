package io.quorate.admin.service;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A rate as RabbitMQ shows it, in a field that ends with {@code _details}.
 *
 * @param rate per second
 * @param samples the newest first; null unless the caller asks for them
 * @param avgRate null without two samples, as {@code avg}
 */
public record Rate(
    double rate, @Nullable List<Sample> samples, @Nullable Double avgRate, @Nullable Double avg) {

  /**
   * @param timestamp milliseconds since 1970
   */
  public record Sample(long sample, long timestamp) {}

  public static Rate of(double perSecond) {
    return new Rate(perSecond, null, null, null);
  }
}
