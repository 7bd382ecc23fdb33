package io.quorate.raftqueue.api.admin;

import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;

/** The parameter of the shovel that {@code queue move-messages} starts. */
public final class MoveShovel {

  /** With {@link #LAST_POSITION}, it names the chosen messages. Both exist from level 3 on. */
  public static final String QUEUE_ID = "move-queue-id";

  public static final String LAST_POSITION = "move-last-position";

  private static final String END = "src-delete-after";

  private MoveShovel() {}

  public static String name(String source) {
    return "Move from " + source;
  }

  /**
   * The value without the keys of level 3; it can be changed.
   *
   * @param limit 0 for as many messages as are ready
   */
  public static Map<String, Object> value(String vhost, String from, String to, long limit) {
    String uri = "amqp:///" + URLEncoder.encode(vhost, StandardCharsets.UTF_8).replace("+", "%20");
    return new HashMap<>(
        Map.ofEntries(
            Map.entry("src-uri", uri),
            Map.entry("src-queue", from),
            Map.entry("src-predeclared", true),
            Map.entry(END, limit > 0 ? (Object) limit : "queue-length"),
            Map.entry("dest-uri", uri),
            Map.entry("dest-queue", to),
            Map.entry("dest-predeclared", true)));
  }

  /** Whether a shovel has exactly this name and this value, as those from below level 3 do too. */
  public static boolean isOne(ParameterDefinition shovel) {
    if (shovel.value() instanceof Map<?, ?> keys
        && keys.get("src-queue") instanceof String from
        && keys.get("dest-queue") instanceof String to
        && shovel.name().equals(name(from))) {
      Map<Object, Object> fixed = new HashMap<>(keys);
      fixed.remove(QUEUE_ID);
      fixed.remove(LAST_POSITION);
      if (fixed.get(END) instanceof Number) {
        fixed.put(END, "queue-length");
      }
      return fixed.equals(value(shovel.vhost(), from, to, 0));
    }
    return false;
  }
}
