package io.quorate.bridge.amqp10;

import io.quorate.bridge.Context;
import io.quorate.bridge.From;
import io.quorate.bridge.net.BridgeUri;
import io.quorate.frontend.message.Addresses;
import org.jspecify.annotations.Nullable;

/**
 * A queue of RabbitMQ or Quorate. These brokers serve both versions of AMQP on one port, but the
 * URIs name the virtual host and a login by certificate differently.
 */
public record QueueAddress(String name, BridgeUri amqp091, BridgeUri amqp10) {
  private static final String VHOST = "vhost:";

  /** Of a remote source; null if its address of AMQP 1.0 names no such queue. */
  public static @Nullable QueueAddress of(Context context, From from) {
    BridgeUri uri = context.network().choose(from.uris());
    return from.isAmqp10() ? ofAmqp10(uri, from.queue()) : ofAmqp091(uri, from.queue());
  }

  public static QueueAddress ofAmqp091(BridgeUri uri, String name) {
    boolean isExternal = "external".equalsIgnoreCase(uri.options().get("auth_mechanism"));
    String hostname = "&hostname=" + VHOST + Addresses.encode(uri.vhost());
    return new QueueAddress(
        name, uri, change(uri, uri.path(), hostname + (isExternal ? "&sasl=external" : "")));
  }

  /** Null unless the address has a form that only these brokers use for a queue. */
  public static @Nullable QueueAddress ofAmqp10(BridgeUri uri, String address) {
    Addresses.Destination named = address.startsWith("/") ? Addresses.ofLink(address) : null;
    if (named == null || !named.isQueue()) {
      return null;
    }
    String hostname = new Login(uri, null).vhost();
    String vhost = hostname.startsWith(VHOST) ? hostname.substring(VHOST.length()) : "/";
    String login = "external".equals(uri.options().get("sasl")) ? "&auth_mechanism=external" : "";
    return new QueueAddress(
        named.routingKey(), change(uri, "/" + Addresses.encode(vhost), login), uri);
  }

  private static BridgeUri change(BridgeUri uri, String path, String moreOptions) {
    String query = uri.query() + moreOptions;
    return new BridgeUri(
        uri.scheme(), uri.user(), uri.password(), uri.host(), uri.port(), path, query);
  }
}
