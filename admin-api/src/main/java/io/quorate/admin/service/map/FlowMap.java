package io.quorate.admin.service.map;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A part of a virtual host that is small enough to be drawn.
 *
 * @param hiddenPlaces how many exchanges, queues and bridges are left out
 * @param silentNodes their clients and rates are missing
 */
public record FlowMap(
    List<MapPlace> places, List<MapRoute> routes, int hiddenPlaces, List<Integer> silentNodes) {

  /**
   * Something that messages come from, pass or go to.
   *
   * @param kind {@code publisher}, {@code exchange}, {@code queue}, {@code bridge}, {@code remote}
   *     or {@code consumer}
   * @param detail the type of an exchange or a queue, the state of a bridge, or the user of clients
   * @param count the messages of a queue, or the connections of clients; null if it is unknown
   * @param connection the name of the connection, if the clients have exactly one
   * @param severity of its problem; null without one
   * @param hiddenNeighbours how many of the places that it has routes with are left out
   */
  public record MapPlace(
      String id,
      String kind,
      String name,
      String detail,
      @Nullable Long count,
      @Nullable String connection,
      @Nullable String severity,
      int hiddenNeighbours) {}

  /**
   * A way from one place to another.
   *
   * @param kind {@code publish}, {@code binding}, {@code alternate}, {@code dead_letter}, {@code
   *     bridge} or {@code delivery}
   * @param keys the first 100 of its routing keys
   * @param keyCount how many routing keys it has
   * @param perSecond null if nothing counts the messages on this way, or if only a silent node may
   *     have counted some
   */
  public record MapRoute(
      String from,
      String to,
      String kind,
      List<String> keys,
      int keyCount,
      @Nullable Double perSecond) {

    /** That nothing takes a way is known only if all nodes have replied. */
    MapRoute withoutZero() {
      return perSecond == null || perSecond > 0
          ? this
          : new MapRoute(from, to, kind, keys, keyCount, null);
    }
  }
}
