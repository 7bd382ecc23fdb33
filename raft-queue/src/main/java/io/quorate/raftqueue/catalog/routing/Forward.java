package io.quorate.raftqueue.catalog.routing;

import java.nio.charset.StandardCharsets;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * An exchange that a binding leads to.
 *
 * @param template of the routing key there ({@link #TEMPLATE}); null keeps the key
 */
public record Forward(ExchangeNode exchange, @Nullable String template) implements Destination {

  /** The argument of a binding between exchanges that changes the routing key. */
  public static final String TEMPLATE = "x-forward-key";

  private static final int MAX_KEY_BYTES = 255;

  /** A new key is kept until the routing ends, so its steps bound that memory too. */
  private static final int STEPS_OF_A_KEY = 64;

  /** The whole key, or one of its words, from 1 on. */
  private static final Pattern PLACEHOLDER = Pattern.compile("\\{(key|[1-9])}");

  /** What the binding of an exchange leads to. */
  static Destination of(Arguments arguments, Destination destination) {
    return destination instanceof ExchangeNode exchange
            && arguments.table().get(TEMPLATE) instanceof String template
        ? new Forward(exchange, template)
        : destination;
  }

  /** What is wrong with a template; null if it is valid. */
  public static @Nullable String problem(@Nullable Object template) {
    return template instanceof String text
            && !PLACEHOLDER.matcher(text).replaceAll("").matches(".*[{}].*")
        ? null
        : "expected a routing key in which {key} and {1} to {9} can stand for the key and its"
            + " words";
  }

  @Override
  public String name() {
    return template == null ? exchange.name() : exchange.name() + " " + template;
  }

  @Override
  public Routes routes() {
    return new Routes(List.of(), List.of(this));
  }

  /** The routing keys for the exchange; none if they would be too long. */
  List<String> keys(List<String> keys, MessageView message) {
    if (template == null) {
      return keys;
    }
    Set<String> changed = new LinkedHashSet<>();
    for (String key : keys) {
      message.onSteps((long) STEPS_OF_A_KEY + template.length() + key.length());
      String next = key(template, key);
      if (next.getBytes(StandardCharsets.UTF_8).length <= MAX_KEY_BYTES) {
        changed.add(next);
      }
    }
    return List.copyOf(changed);
  }

  /** It ends early if the result is too long for a key. */
  private static String key(String template, String key) {
    String[] words = key.split("\\.", -1);
    StringBuilder out = new StringBuilder();
    Matcher found = PLACEHOLDER.matcher(template);
    while (out.length() <= MAX_KEY_BYTES && found.find()) {
      String name = Objects.requireNonNull(found.group(1));
      int word = name.equals("key") ? 0 : Integer.parseInt(name);
      found.appendReplacement(out, "");
      out.append(word == 0 ? key : word <= words.length ? words[word - 1] : "");
    }
    return found.appendTail(out).toString();
  }
}
