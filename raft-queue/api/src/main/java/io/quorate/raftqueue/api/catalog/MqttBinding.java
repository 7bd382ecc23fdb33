package io.quorate.raftqueue.api.catalog;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The binding of an MQTT subscription, which a topic exchange matches by the rules of MQTT. So the
 * queue of a session gets only what its filters want, and the session can deliver all of it.
 */
public final class MqttBinding {

  /** The argument with the options of the subscription, by which such a binding is known. */
  public static final String OPTIONS = "x-mqtt-options";

  /** The argument with a filter that does not fit into the binding key. */
  public static final String FILTER = "x-mqtt-filter";

  private MqttBinding() {}

  /** Whether a binding with these arguments is that of a subscription. */
  public static boolean isOne(Map<String, Object> arguments) {
    return arguments.containsKey(OPTIONS);
  }

  /** The whole filter as a binding key; null if the binding's own key is all of it. */
  public static @Nullable String longKey(Map<String, Object> arguments) {
    return isOne(arguments) && arguments.get(FILTER) instanceof String filter ? swap(filter) : null;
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
