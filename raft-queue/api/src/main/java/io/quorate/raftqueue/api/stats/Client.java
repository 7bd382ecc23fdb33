package io.quorate.raftqueue.api.stats;

import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;

/**
 * Who publishes or receives messages: a channel of a connection, a user of an admin API, or a part
 * of the broker. Nodes send it to each other, so no component may be renamed.
 *
 * @param vhostId tells the virtual host from a later one of the same name
 * @param user empty for the operator and for the broker
 * @param userId tells the user from a later one of the same name
 * @param protocol such as {@code AMQP 0-9-1}; without a connection such as {@code shovel}
 * @param connection its name, with both addresses; empty without one
 * @param channel its number, which is 1 in a protocol without channels; 0 without a connection
 * @param name what the connection calls itself, or the name of the bridge; it can be empty
 */
public record Client(
    String vhost,
    long vhostId,
    String user,
    long userId,
    String protocol,
    String connection,
    int channel,
    String name) {

  /** The protocol of the client that stands for the dead letters of the queue of its name. */
  public static final String DEAD_LETTERS = "dead letters of queue";

  private static final long NO_VHOST = Long.MIN_VALUE;
  private static final String CLOSED = "closed connections";

  /** A part of the broker, such as a bridge. */
  public static Client of(Catalog catalog, String vhost, String protocol, String name) {
    return new Client(vhost, idOf(catalog, vhost), "", 0, protocol, "", 0, name);
  }

  /** The caller of an admin API. */
  public static Client ofCaller(Catalog catalog, String vhost, UserDefinition user) {
    return new Client(vhost, idOf(catalog, vhost), user.name(), user.id(), "admin API", "", 0, "");
  }

  /** The id of a virtual host. If it is deleted, no virtual host has the result. */
  public static long idOf(Catalog catalog, String vhost) {
    VhostDefinition present = catalog.vhost(vhost);
    return present == null ? NO_VHOST : present.id();
  }

  /** Whether a virtual host still exists, and is not a new one of that name. */
  public static boolean isPresent(Catalog catalog, String vhost, long vhostId) {
    return vhostId != NO_VHOST && idOf(catalog, vhost) == vhostId;
  }

  /** Whether it belongs to this user, and not to a deleted one of that name. */
  public boolean isOf(UserDefinition owner) {
    return user.equals(owner.name()) && userId == owner.id();
  }

  /** The client's end of the connection, as a host and a port. */
  public String peer() {
    return peerOf(connection);
  }

  /** As {@link #peer}, from the name of a connection. */
  public static String peerOf(String connection) {
    int arrow = connection.indexOf(" -> ");
    return arrow < 0 ? connection : connection.substring(0, arrow);
  }

  /** The client's host; empty without a connection. */
  public String host() {
    String peer = peer();
    return peer.substring(0, Math.max(0, peer.lastIndexOf(':')));
  }

  /** Whether it is a program that has or had a connection, and no part of the broker. */
  public boolean isApplication() {
    return !connection.isEmpty() || protocol.equals(CLOSED);
  }

  /** Stands for all closed connections of this user from this host. */
  Client asClosed() {
    return new Client(vhost, vhostId, user, userId, CLOSED, "", 0, host());
  }

  /** Names the client in a sentence. */
  public String describe() {
    String named = name.isEmpty() ? "" : " '" + name + "'";
    if (protocol.equals(CLOSED)) {
      return "user '%s', %s from %s".formatted(user, CLOSED, name);
    } else if (connection.isEmpty()) {
      return protocol + named + (user.isEmpty() ? "" : " of user '" + user + "'");
    }
    return "user '%s', %s connection%s from %s".formatted(user, protocol, named, peer());
  }
}
