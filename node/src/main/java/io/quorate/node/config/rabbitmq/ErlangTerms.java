package io.quorate.node.config.rabbitmq;

import io.quorate.raftqueue.settings.ErlangReader;
import io.quorate.raftqueue.settings.ErlangReader.Atom;
import io.quorate.raftqueue.settings.ErlangReader.Tuple;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Reads the Erlang terms of advanced.config and enabled_plugins as keys with dots. */
final class ErlangTerms {

  private ErlangTerms() {}

  /**
   * The values in a term by their paths. The elements of a list have their numbers as names, and an
   * empty list is "none", as in rabbitmq.conf.
   *
   * @param path of the term itself, or empty
   * @throws IllegalArgumentException with a message that begins with the line
   */
  static Map<String, String> flatten(String path, String text) {
    Map<String, String> values = new LinkedHashMap<>();
    flatten(path, ErlangReader.read(text), values);
    return values;
  }

  private static void flatten(String path, Object term, Map<String, String> values) {
    String prefix = path.isEmpty() ? "" : path + ".";
    if (path.matches(".*_ldap\\.(\\w+_query|tag_queries)")) {
      values.put(path, ErlangReader.write(term));
    } else if (path.matches(".*\\.(auth_backends\\.[0-9]+|cached_backend)")
        && term instanceof Tuple pair
        && isProperty(pair)) {
      values.put(prefix + "authn", pair.elements().get(0).toString());
      values.put(prefix + "authz", pair.elements().get(1).toString().replaceAll("[\\[\\]]", ""));
    } else if (term instanceof List<?> list) {
      if (list.isEmpty() && !path.isEmpty()) {
        values.put(path, "none");
      }
      for (int i = 0; i < list.size(); i++) {
        boolean isNamed = isProperty(list.get(i)) && !path.endsWith(".auth_backends");
        flatten(isNamed ? path : prefix + (i + 1), list.get(i), values);
      }
    } else if (term instanceof Tuple tuple && isProperty(tuple)) {
      flatten(prefix + tuple.elements().get(0), tuple.elements().get(1), values);
    } else {
      values.put(path, join(term, ":"));
    }
  }

  private static boolean isProperty(Object term) {
    return term instanceof Tuple tuple
        && tuple.elements().size() == 2
        && tuple.elements().get(0) instanceof Atom;
  }

  /** A listener is {"127.0.0.1", 5672} or {{127,0,0,1}, 5672}. */
  private static String join(Object term, String separator) {
    return term instanceof Tuple tuple
        ? tuple.elements().stream()
            .map(one -> join(one, "."))
            .collect(Collectors.joining(separator))
        : term.toString();
  }
}
