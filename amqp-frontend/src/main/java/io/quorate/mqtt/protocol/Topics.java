package io.quorate.mqtt.protocol;

import com.google.common.hash.Hashing;
import io.quorate.frontend.wire.OctetText;
import io.quorate.raftqueue.api.catalog.MqttBinding;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/**
 * Names of topics, and filters for them (specification 4.7). A name is also the routing key of the
 * message: {@code /} and {@code .} change places, and so do {@code +} and {@code *}. So a filter is
 * a binding key, and each name has one key.
 */
public final class Topics {

  /** Octets of a routing key or a binding key, at most. A topic can be longer. */
  private static final int MAX_KEY_OCTETS = 255;

  /** Of a long topic in its {@link #storedName}; one less if that would split a character. */
  public static final int KEPT_CHARS = 70;

  private Topics() {}

  /**
   * @throws MqttException unless clients may publish to this name
   */
  static void requireName(String name) {
    if (!isName(name)) {
      throw new MqttException(
          ReasonCode.TOPIC_NAME_INVALID,
          "topic: expected a name that is not empty and has no + or #, got '%s'",
          shortened(name));
    }
  }

  /** Whether a text is the name of a topic. */
  public static boolean isName(String text) {
    return !text.isEmpty() && !hasWildcard(text);
  }

  /** Whether a name or a filter does not fit into a key. */
  public static boolean isLong(String text) {
    return text.length() > MAX_KEY_OCTETS / 3 && OctetText.encode(text).length > MAX_KEY_OCTETS;
  }

  /**
   * A name that fits into a routing key. That of a long topic is its beginning, a {@code #}, which
   * no topic has, and a hash of the whole.
   */
  public static String storedName(String name) {
    if (!isLong(name)) {
      return name;
    }
    int kept = Character.isHighSurrogate(name.charAt(KEPT_CHARS - 1)) ? KEPT_CHARS - 1 : KEPT_CHARS;
    return name.substring(0, kept) + hash(name);
  }

  /** Stands for a text that is too long: {@code #} and 43 characters. */
  public static String hash(String text) {
    byte[] hash = Hashing.sha256().hashBytes(OctetText.encode(text)).asBytes();
    return "#" + Base64.getUrlEncoder().withoutPadding().encodeToString(hash);
  }

  /** Whether a {@link #storedName} is not the whole topic. */
  public static boolean isShortened(String storedName) {
    return storedName.indexOf('#') >= 0;
  }

  /**
   * The binding key of a filter. That of a long filter matches more topics than the filter: levels
   * that do not fit are wildcards, and {@link MqttBinding#FILTER} has the whole.
   */
  public static String bindingKey(String filter) {
    if (!isLong(filter)) {
      return swap(filter);
    }
    List<String> levels = new ArrayList<>();
    int room = MAX_KEY_OCTETS - 1; // for a last #
    for (String level : filter.split("/", -1)) {
      if (room < 2) {
        levels.add("#");
        break;
      }
      String kept = OctetText.encode(level).length < room ? level : "+";
      levels.add(kept);
      room -= OctetText.encode(kept).length + 1;
    }
    return swap(String.join("/", levels));
  }

  private static String shortened(String text) {
    return text.length() <= 80 ? text : text.substring(0, 80) + "...";
  }

  /** Whether a text is a filter: {@code +} is a whole level, {@code #} the last one. */
  public static boolean isFilter(String text) {
    if (text.isEmpty()) {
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
    return MqttBinding.swap(text);
  }
}
