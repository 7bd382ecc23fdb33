package io.quorate.frontend.core.connection;

import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.cluster.Release;
import java.util.Map;

/** What this node tells clients about itself, in every protocol. */
public final class ServerProperties {

  /**
   * Product and version that clients choose their behaviour by. Celery and kombu raise the prefetch
   * of running consumers only for a recent RabbitMQ. The real name is in {@code information} and
   * {@code quorate_version}.
   */
  private static final String COMPATIBLE_PRODUCT = "RabbitMQ";

  /** The feature level of the cluster, by which a bridge knows what it can use. */
  public static final String LEVEL = "quorate_level";

  private ServerProperties() {}

  public static Map<String, String> of(String protocol, Broker broker) {
    return Map.of(
        "cluster_name",
        broker.clusterName(),
        "product",
        COMPATIBLE_PRODUCT,
        "version",
        Release.RABBITMQ_VERSION,
        "platform",
        "Java",
        "information",
        "Quorate, which speaks %s as %s %s"
            .formatted(protocol, COMPATIBLE_PRODUCT, Release.RABBITMQ_VERSION),
        "quorate_version",
        Release.THIS.version(),
        LEVEL,
        Integer.toString(broker.catalog().membership().level()));
  }
}
