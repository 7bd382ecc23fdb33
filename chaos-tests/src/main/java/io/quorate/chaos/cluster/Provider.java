package io.quorate.chaos.cluster;

import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** What the nodes of a cluster run in. */
public enum Provider {
  PROCESSES("the distribution, as processes of this machine"),
  CONTAINERS("the image of deploy/docker, started by Testcontainers on a private network"),
  RABBITMQ("the rabbitmq-server in the path, for comparison; only with --suite partial");

  private final String description;

  Provider(String description) {
    this.description = description;
  }

  /** As the command line has it. */
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }

  public String description() {
    return description;
  }

  /** Why this machine does not allow it; empty if it does. */
  public Optional<String> obstacle() {
    return switch (this) {
      case PROCESSES -> Optional.empty();
      case CONTAINERS -> DockerEngine.obstacle();
      case RABBITMQ -> Machine.obstacle("rabbitmq-server", "epmd", "setpriv");
    };
  }

  /**
   * The provider with a name.
   *
   * @throws IllegalArgumentException if there is none
   */
  public static Provider named(String name) {
    return Stream.of(values())
        .filter(provider -> provider.text().equals(name))
        .findFirst()
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    "no provider '" + name + "'; expected processes, containers or rabbitmq"));
  }
}
