package io.quorate.raftqueue.api.catalog;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The rule of a virtual host for the requeues that count towards a delivery limit. */
public enum RetryCounts {
  /** Each requeue of a message that a client had counts, as in RabbitMQ 4.2. */
  ALL,
  /** Only a failed delivery counts, as in RabbitMQ 4.3. */
  FAILURES;

  /** The valid labels, for error texts. */
  public static final String EXPECTED = "all or failures";

  private static final Pattern VERSION = Pattern.compile("(\\d{1,9})\\.(\\d{1,9})");

  /** The name in commands and in JSON. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** How a change to another rule can make messages leave; null if it cannot. */
  public @Nullable String warningBefore(RetryCounts next, String vhost) {
    return this == FAILURES && next == ALL
        ? ("all earlier requeues count again in vhost '%s', so messages that are beyond the delivery limit then will leave their queues, as dead letters or for good")
            .formatted(vhost)
        : null;
  }

  /** The rule with a label; null if there is none. */
  public static @Nullable RetryCounts find(String label) {
    return label.equals(ALL.label()) ? ALL : label.equals(FAILURES.label()) ? FAILURES : null;
  }

  /** The rule of a release of RabbitMQ, such as {@code 4.3.5}; {@link #ALL} for any other text. */
  public static RetryCounts ofRabbitMq(String version) {
    Matcher parts = VERSION.matcher(version);
    if (!parts.lookingAt()) {
      return ALL;
    }
    int major = Integer.parseInt(parts.group(1));
    return major > 4 || (major == 4 && Integer.parseInt(parts.group(2)) >= 3) ? FAILURES : ALL;
  }
}
