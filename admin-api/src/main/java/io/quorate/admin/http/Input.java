package io.quorate.admin.http;

import com.google.gson.JsonElement;
import io.quorate.admin.definitions.JsonItem;
import io.quorate.admin.definitions.JsonSyntax;
import io.quorate.admin.definitions.UnknownField;
import io.quorate.raftqueue.settings.Suggestions;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides what becomes of input that a route does not understand. An own route refuses all of it. A
 * route of RabbitMQ refuses what is almost certainly a mistake, and warns of the rest, because
 * RabbitMQ's tools send more than it reads.
 *
 * @param all the endpoints of the API
 */
record Input(Endpoint endpoint, List<Endpoint> all, Warnings warnings) {

  /**
   * RabbitMQ's tools repeat the path, other fields or the inputs of their forms by these names, or
   * pass on an item of an export.
   */
  private static final Set<String> FIELDS_OF_TOOLS =
      Set.of(
          "component",
          "defaultqueuetype",
          "destination",
          "destination_type",
          "exchange",
          "has-password",
          "has_password",
          "kind",
          "mode",
          "name",
          "password_confirm",
          "properties_key",
          "queue",
          "queuetype",
          "quorate_password_hash",
          "source",
          "user",
          "username",
          "vhost");

  /** Those of them that name what the path names. */
  private static final List<String> REPEATS_OF_PATH =
      List.of(
          "vhost",
          "name",
          "user",
          "username",
          "queue",
          "exchange",
          "component",
          "source",
          "destination");

  /** RabbitMQ's console sends these inputs beside the field that it has made of them. */
  private static final Map<String, String> COPIED_TO =
      Map.of(
          "definitionop", "definition",
          "delivery_mode", "properties",
          "headers", "properties",
          "props", "properties");

  /** They ask RabbitMQ for more figures or fewer, and cannot make a reply wrong. */
  private static final Set<String> PARAMETERS_OF_TOOLS =
      Set.of(
          "binary",
          "data_rates_age",
          "data_rates_incr",
          "disable_stats",
          "enable_queue_totals",
          "lengths_age",
          "lengths_incr",
          "memory",
          "msg_rates_age",
          "msg_rates_incr",
          "node_stats_age",
          "node_stats_incr",
          "pagination");

  /** Whoever sends one of them counts on a change being left undone. */
  private static final List<String> SAFEGUARDS =
      List.of("dry_run", "plan", "if-empty", "if-unused");

  /** A name with one of these words stands for the safeguard {@code if-} and the word. */
  private static final List<String> CONDITIONS = List.of("empty", "unused");

  /** Parameters that do nothing without another one. */
  private static final Map<String, String> NEEDS =
      Map.of(
          "name", "page",
          "page_size", "page",
          "lengths_age", "lengths_incr",
          "lengths_incr", "lengths_age",
          "msg_rates_age", "msg_rates_incr",
          "msg_rates_incr", "msg_rates_age");

  private static final int MAX_NAME = 64;

  /** Each is compared with each known name. A queue as RabbitMQ lists it has about 80 fields. */
  private static final int MAX_UNKNOWN = 500;

  /** The parameters that the route declares; of several with one name, the last. */
  Map<String, String> declared(List<Map.Entry<String, String>> parameters) {
    Map<String, String> declared = new HashMap<>();
    parameters.forEach(one -> declared.put(one.getKey(), one.getValue()));
    declared.keySet().retainAll(endpoint.parameterNames());
    return declared;
  }

  /**
   * Throws {@link HttpError} for a request that must not run.
   *
   * @param parameters all of the URL
   */
  void check(Call call, List<Map.Entry<String, String>> parameters) {
    checkCondition(call.condition());
    Set<String> seen = new HashSet<>();
    for (Map.Entry<String, String> parameter : parameters) {
      String name = parameter.getKey();
      if (!call.query().containsKey(name)) {
        checkUnknownParameter(name, parameter.getValue());
      } else if (!seen.add(name)) {
        doubt("the parameter '%s' is given twice: expected it once".formatted(name));
      } else {
        checkParameter(name, parameter.getValue(), call.query().keySet());
      }
    }
    if (!endpoint.takesFile()) { // an import checks its file, whichever way that has come
      checkBody(call);
    }
  }

  /** A cache may add the header to a GET, whose whole reply is right in any case. */
  private void checkCondition(@Nullable String condition) {
    if (condition == null || !endpoint.isChange()) {
      return;
    } else if (!endpoint.canCreateOnly()) {
      throw HttpError.badRequest(
          "unknown header '%s': this route would make its change in spite of it"
              .formatted(Endpoint.IF_NONE_MATCH));
    } else if (!condition.equals("*")) {
      throw HttpError.badRequest(
          "invalid %s: expected *, got %s".formatted(Endpoint.IF_NONE_MATCH, quoted(condition)));
    }
  }

  private void checkParameter(String name, String value, Set<String> given) {
    String needed = NEEDS.getOrDefault(name, name);
    if (endpoint.query().contains(name + " boolean") && !value.matches("(?i)true|false")) {
      String problem = "invalid %s: expected true or false, got %s".formatted(name, quoted(value));
      if (endpoint.isChange()) {
        throw HttpError.badRequest(problem);
      }
      doubt(problem);
    } else if (!given.contains(needed) && endpoint.parameterNames().contains(needed)) {
      doubt("the parameter '%s' has no effect: expected '%s' with it".formatted(name, needed));
    }
  }

  private void checkUnknownParameter(String name, String value) {
    if (endpoint.isOwn() || !PARAMETERS_OF_TOOLS.contains(name)) {
      refuseSlip("parameter", name, endpoint.parameterNames());
      refuseMisplaced("parameter", name, endpoint.fieldNames(), "in the body");
      refuseSafeguard("parameter", name, !value.equalsIgnoreCase("false"));
      doubt(unknown("parameter", name, endpoint.parameterNames()));
    }
  }

  private void checkBody(Call call) {
    JsonItem body;
    try {
      body = call.body();
    } catch (HttpError | IllegalArgumentException e) {
      if (!endpoint.body().isEmpty()) {
        throw e;
      }
      doubt("this route takes no body: expected an empty one");
      return;
    }
    Optional<String> twice = JsonSyntax.findRepeatedField(call.text());
    if (twice.isPresent()) {
      throw HttpError.badRequest(
          "the field %s is given twice: expected it once".formatted(quoted(twice.get())));
    }
    List<String> known = endpoint.fieldNames();
    for (String name : unknownFields(body)) {
      UnknownField field = UnknownField.of(body, name, known);
      if (field.meant().isPresent()) {
        throw HttpError.badRequest(
            "unknown field %s: expected '%s'".formatted(quoted(name), field.meant().get()));
      }
      refuseMisplaced("field", name, endpoint.parameterNames(), "in the URL");
      refuseSafeguard("field", name, field.isSet());
      if (field.isSet() || endpoint.isOwn()) {
        doubt(unknown("field", name, known));
      }
    }
    if (endpoint.isChange()) {
      REPEATS_OF_PATH.stream()
          .filter(name -> body.has(name) && !known.contains(name))
          .forEach(name -> checkRepeat(name, body.json().get(name), call.path()));
    }
  }

  /** The path decides what is changed, so an item that is sent to another path is copied there. */
  private void checkRepeat(String name, JsonElement value, Map<String, String> path) {
    String part =
        switch (name) {
          case "name" -> endpoint.lastNamedPart();
          case "username" -> "user";
          default -> name;
        };
    String meant = path.get(part);
    if (meant != null
        && UnknownField.isSet(value)
        && !(value.isJsonPrimitive() && value.getAsString().equals(meant))) {
      doubt(
          "the field '%s' has no effect: expected %s as in the path, got %s"
              .formatted(name, quoted(meant), JsonItem.shortened(value)));
    }
  }

  /** Checks an object within the body, whose fields the route does not declare. */
  void checkFields(JsonItem object, Collection<String> known) {
    unknownFields(object, known).forEach(name -> checkName("field", name, known));
  }

  /** For a body that lacks a field which matters, so that any unknown one may stand for it. */
  void refuseUnknownFields(JsonItem body, String expected) {
    for (String name : unknownFields(body)) {
      if (UnknownField.isSet(body.json().get(name))) {
        throw HttpError.badRequest(
            "unknown field %s: expected %s".formatted(quoted(name), expected));
      }
    }
  }

  /** Checks a name that the caller has chosen from a fixed set. */
  void checkName(String kind, String name, Collection<String> known) {
    if (!known.contains(name)) {
      refuseSlip(kind, name, known);
      doubt(unknown(kind, name, known));
    }
  }

  /** Programs read an object, change a field, and send the whole back. */
  private List<String> unknownFields(JsonItem body) {
    List<String> unknown = unknownFields(body, endpoint.fieldNames());
    if (!unknown.isEmpty() && !endpoint.isOwn()) {
      unknown.removeAll(endpoint.fieldsShown(all));
    }
    return unknown;
  }

  private List<String> unknownFields(JsonItem object, Collection<String> known) {
    List<String> unknown = new ArrayList<>(object.json().keySet());
    unknown.removeAll(known);
    if (!endpoint.isOwn()) {
      unknown.removeIf(name -> FIELDS_OF_TOOLS.contains(name) || !object.has(name));
      unknown.removeIf(name -> COPIED_TO.containsKey(name) && object.has(COPIED_TO.get(name)));
    }
    if (unknown.size() > MAX_UNKNOWN) {
      throw HttpError.badRequest(
          "too many unknown fields: expected at most %d, got %d, such as %s"
              .formatted(MAX_UNKNOWN, unknown.size(), quoted(unknown.get(0))));
    }
    return unknown;
  }

  private static void refuseSlip(String kind, String name, Collection<String> known) {
    if (Suggestions.nearMiss(start(name), known).isPresent()) {
      throw HttpError.badRequest(unknown(kind, name, known));
    }
  }

  private static void refuseMisplaced(String kind, String name, List<String> others, String place) {
    Optional<String> meant = meant(name, others);
    if (meant.isPresent()) {
      throw HttpError.badRequest(
          "unknown %s %s: expected '%s' %s".formatted(kind, quoted(name), meant.get(), place));
    }
  }

  private void refuseSafeguard(String kind, String name, boolean isSet) {
    if (!isSet || !endpoint.isChange()) {
      return;
    }
    Optional<String> meant = meant(name, SAFEGUARDS).or(() -> condition(name));
    if (meant.isPresent()) {
      String problem =
          endpoint.parameterNames().contains(meant.get())
              ? "expected '%s' in the URL".formatted(meant.get())
              : "this route would make its change in spite of it";
      throw HttpError.badRequest("unknown %s %s: %s".formatted(kind, quoted(name), problem));
    }
  }

  private static Optional<String> condition(String name) {
    return CONDITIONS.stream()
        .filter(word -> Suggestions.mentions(start(name), word))
        .findFirst()
        .map(word -> "if-" + word);
  }

  private void doubt(String problem) {
    if (endpoint.isOwn()) {
      throw HttpError.badRequest(problem);
    }
    warnings.add(problem);
  }

  private static Optional<String> meant(String name, Collection<String> known) {
    return known.contains(name) ? Optional.of(name) : Suggestions.nearMiss(start(name), known);
  }

  /** Names no value, which could be a secret. */
  private static String unknown(String kind, String name, Collection<String> known) {
    String expected =
        Stream.of(meant(name, known), Suggestions.nearest(start(name), known))
            .flatMap(Optional::stream)
            .findFirst()
            .map(nearest -> "'" + nearest + "'")
            .orElse(known.isEmpty() ? "none" : "one of " + String.join(", ", known));
    return "unknown %s %s: expected %s".formatted(kind, quoted(name), expected);
  }

  private static String quoted(String text) {
    return "'" + start(text) + (text.length() > MAX_NAME ? "...'" : "'");
  }

  /** A comparison of two names costs the product of their lengths. */
  private static String start(String text) {
    return text.substring(0, Math.min(text.length(), MAX_NAME));
  }
}
