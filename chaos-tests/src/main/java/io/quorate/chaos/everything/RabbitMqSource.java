package io.quorate.chaos.everything;

import java.util.Arrays;

/** A release and a configuration of RabbitMQ from which the generated applications move. */
public enum RabbitMqSource {
  /** The release in the path, with its defaults. */
  LATEST("latest"),
  /** Debian's release, with mirrored classic queues. */
  RELEASE_3_10("3.10"),
  RELEASE_3_13("3.13"),
  /** As RabbitMQ's images without {@code -management} are configured. */
  WITHOUT_STATISTICS("without-statistics");

  private final String label;

  RabbitMqSource(String label) {
    this.label = label;
  }

  public static RabbitMqSource named(String label) {
    return Arrays.stream(values())
        .filter(source -> source.label.equals(label))
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("unknown source of a migration: " + label));
  }

  public String label() {
    return label;
  }

  public boolean isRelease3() {
    return this == RELEASE_3_10 || this == RELEASE_3_13;
  }
}
