package io.quorate.admin.service.map;

import java.util.Locale;

/** Names a place on the map. */
record Place(Kind kind, String name) {

  enum Kind {
    PUBLISHER,
    EXCHANGE,
    QUEUE,
    BRIDGE,
    /** The end of a bridge in another virtual host or another broker. */
    REMOTE,
    CONSUMER;

    String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  static final Place DEFAULT_EXCHANGE = exchange("");

  static Place queue(String name) {
    return new Place(Kind.QUEUE, name);
  }

  static Place exchange(String name) {
    return new Place(Kind.EXCHANGE, name);
  }

  String id() {
    return kind.label() + ":" + name;
  }
}
