package io.quorate.bridge.remote;

import com.rabbitmq.client.Connection;
import io.quorate.frontend.core.connection.ServerProperties;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What another broker says of itself. A Quorate names the release of RabbitMQ that it follows.
 *
 * @param major of RabbitMQ's version; 0 for any other broker
 */
public record RemoteBroker(int major, int minor) {

  private static final Pattern RABBITMQ = Pattern.compile(".*RabbitMQ (\\d{1,9})\\.(\\d{1,9}).*");

  /** Reads two of the properties that a broker sends when a connection opens. */
  public static RemoteBroker of(@Nullable Object product, @Nullable Object version) {
    Matcher named = RABBITMQ.matcher(product + " " + version);
    return named.matches()
        ? new RemoteBroker(Integer.parseInt(named.group(1)), Integer.parseInt(named.group(2)))
        : new RemoteBroker(0, 0);
  }

  public static RemoteBroker of(Connection connection) {
    Map<String, Object> server = connection.getServerProperties();
    return of(server.get("product"), server.get("version"));
  }

  /** Whether it follows this release of RabbitMQ, or a later one. */
  public boolean isAtLeast(int wantedMajor, int wantedMinor) {
    return major > wantedMajor || (major == wantedMajor && minor >= wantedMinor);
  }

  /** Whether the broker is a Quorate that has transit queues and reads their numbers. */
  public static boolean knowsTransit(Connection connection) {
    return connection.getServerProperties().containsKey(ServerProperties.LEVEL);
  }
}
