package io.quorate.chaos.everything.journal;

import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * One request of a client or an operator.
 *
 * @param node which of the nodes gets it, from 0; the next one does if that node is down
 * @param details numbers, texts, flags and tables, as the verb describes them
 */
public record Action(Verb verb, int node, String target, Map<String, Object> details) {
  /** What the names of exchanges begin with, and those of queues do not. */
  public static final String EXCHANGE = "x";

  /** What the names of operator policies begin with. */
  public static final String OPERATOR = "operator-";

  /** What the name of a deleted queue begins with, while it still has dead letters. */
  public static final String REMNANT = "amq.deleted-";

  /** An action for the first node; the details are names and values in turn. */
  public static Action of(Verb verb, String target, Object... details) {
    return new Action(verb, 0, target, tableOf(details));
  }

  /** A sorted table that can be changed, of names and values in turn. */
  public static Map<String, Object> tableOf(Object... pairs) {
    Map<String, Object> table = new TreeMap<>();
    for (int i = 0; i < pairs.length; i += 2) {
      table.put((String) pairs[i], pairs[i + 1]);
    }
    return table;
  }

  public Action at(int other) {
    return new Action(verb, other, target, details);
  }

  public Action as(Verb other) {
    return new Action(other, node, target, details);
  }

  /** With further or other details, which are names and values in turn. */
  public Action with(Object... more) {
    Map<String, Object> all = new TreeMap<>(details);
    all.putAll(tableOf(more));
    return new Action(verb, node, target, all);
  }

  public boolean has(String name) {
    return details.containsKey(name);
  }

  /** Empty if the detail is missing. */
  public String text(String name) {
    return details.getOrDefault(name, "").toString();
  }

  /** 0 if the detail is missing. */
  public int number(String name) {
    return details.get(name) instanceof Number number ? number.intValue() : 0;
  }

  /** Empty if the detail is missing. */
  @SuppressWarnings("unchecked")
  public Map<String, Object> table(String name) {
    return (Map<String, Object>) details.getOrDefault(name, Map.of());
  }

  public boolean declaresStream() {
    return text("x-queue-type").equals("stream");
  }

  /** Whether it adds a virtual host whose broker can only destroy what it removes. */
  public boolean addsVhostWithoutTrash() {
    return verb == Verb.ADD_VHOST && (has("rabbitmq") || has("trashless"));
  }

  @Override
  public String toString() {
    return "%s '%s'%s"
        .formatted(
            verb.name().toLowerCase(Locale.ROOT).replace('_', ' '),
            target,
            details.isEmpty() ? "" : " " + details);
  }
}
