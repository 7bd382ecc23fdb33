package io.quorate.mqtt.protocol;

import io.quorate.frontend.wire.OctetText;

/**
 * Names of topics, and filters for them (specification 4.7). A name is also the routing key of the
 * message: {@code /} and {@code .} change places, and so do {@code +} and {@code *}. So a filter is
 * a binding key, and each name has one key.
 */
public final class Topics {

  /** Octets of a routing key, at most. */
  public static final int MAX_OCTETS = 255;

  private Topics() {}

  /**
   * @throws MqttException unless clients may publish to this name
   */
  static void requireName(String name) {
    if (!isName(name)) {
      throw new MqttException(
          ReasonCode.TOPIC_NAME_INVALID,
          "topic: expected 1 to %d octets without + and #, got '%s'",
          MAX_OCTETS,
          shortened(name));
    }
  }

  /** Whether a text is the name of a topic. */
  public static boolean isName(String text) {
    return isShort(text) && text.indexOf('+') < 0 && text.indexOf('#') < 0;
  }

  private static boolean isShort(String text) {
    return !text.isEmpty()
        && text.length() <= MAX_OCTETS
        && (text.length() <= MAX_OCTETS / 4 || OctetText.encode(text).length <= MAX_OCTETS);
  }

  private static String shortened(String text) {
    return text.length() <= 80 ? text : text.substring(0, 80) + "...";
  }

  /** Whether a text is a filter: {@code +} is a whole level, {@code #} the last one. */
  public static boolean isFilter(String text) {
    if (!isShort(text)) {
      return false;
    }
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c == '+' || c == '#') {
        boolean isWhole =
            (i == 0 || text.charAt(i - 1) == '/')
                && (i + 1 == text.length() || (c == '+' && text.charAt(i + 1) == '/'));
        if (!isWhole) {
          return false;
        }
      }
    }
    return true;
  }

  public static boolean hasWildcard(String filter) {
    return filter.indexOf('+') >= 0 || filter.indexOf('#') >= 0;
  }

  /** Whether a filter has a topic. A wildcard does not begin to match names with {@code $}. */
  public static boolean matches(String filter, String name) {
    if (name.startsWith("$") && !filter.startsWith("$")) {
      return false;
    }
    int at = 0; // in the name
    for (int i = 0; i < filter.length(); i++) {
      char c = filter.charAt(i);
      if (c == '#') {
        return true;
      } else if (c == '+') {
        while (at < name.length() && name.charAt(at) != '/') {
          at++;
        }
      } else if (at < name.length() && name.charAt(at) == c) {
        at++;
      } else {
        // a/# has a, too
        return at == name.length() && filter.startsWith("/#", i);
      }
    }
    return at == name.length();
  }

  /** The routing key of a name, the binding key of a filter; and the other way round. */
  public static String swap(String text) {
    StringBuilder swapped = null;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      char other =
          switch (c) {
            case '/' -> '.';
            case '.' -> '/';
            case '+' -> '*';
            case '*' -> '+';
            default -> c;
          };
      if (other != c) {
        swapped = swapped == null ? new StringBuilder(text) : swapped;
        swapped.setCharAt(i, other);
      }
    }
    return swapped == null ? text : swapped.toString();
  }
}
