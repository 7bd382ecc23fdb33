package io.quorate.node.config.rabbitmq;

import java.util.Set;

/**
 * One key of RabbitMQ's configuration. No message shows its value, which can be a password.
 *
 * @param key as in rabbitmq.conf, wherever it was written
 * @param source the file and the line, or the variable
 */
record Entry(String key, String value, String source) {

  /** Values that are no names, so that their case means nothing, as in Quorate's own settings. */
  private static final Set<String> KEYWORDS =
      Set.of("true", "false", "off", "none", "infinity", "json", "verify_peer", "verify_none");

  boolean is(String expected) {
    return KEYWORDS.contains(expected) ? value.equalsIgnoreCase(expected) : value.equals(expected);
  }

  /** The part of the key after its last dot. */
  String name() {
    return key.substring(key.lastIndexOf('.') + 1);
  }
}
