package io.quorate.admin.definitions;

import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonPrimitive;
import io.quorate.raftqueue.api.catalog.ArgumentForms;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueArgument;
import io.quorate.raftqueue.api.catalog.QueueType;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.rights.PasswordHash;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The values of one definition, by names such as {@code arguments.x-max-length}. The planner
 * compares them and a diff shows them, so nothing can change unseen.
 */
final class Fields {

  static final String ARGUMENT = "arguments.";
  static final String SETTING = "definition.";

  private static final String PASSWORD = "password";
  private static final String VALUE = "value";

  /** The arguments that decide how an exchange routes, by its type. */
  private static final Map<String, Set<String>> OF_EXCHANGE_TYPES =
      Map.of(
          "x-delayed-message", Set.of("x-delayed-type"),
          "x-consistent-hash", Set.of("hash-header", "hash-property"));

  private final Definition definition;
  private final Map<String, JsonElement> values = new LinkedHashMap<>();

  /** The forms in which the arguments of a queue are compared. */
  private final Map<String, JsonElement> forms = new HashMap<>();

  Fields(Definition definition) {
    this.definition = definition;
    CatalogChange change = definition.change();
    if (change instanceof CatalogChange.DeclareQueue c) {
      put("durable", c.durable());
      put("auto_delete", c.autoDelete());
      put("exclusive", c.exclusive() ? Boolean.TRUE : null);
      putAll(ARGUMENT, c.arguments());
      ArgumentForms.comparable(c.arguments())
          .forEach((key, form) -> forms.put(ARGUMENT + key, toJson(form)));
    } else if (change instanceof CatalogChange.DeclareExchange c) {
      read(c.exchange());
    } else if (change instanceof CatalogChange.Bind c) {
      put("routing_key", c.binding().routingKey());
      putAll(ARGUMENT, c.binding().arguments());
    } else if (change instanceof CatalogChange.PutPolicy c) {
      read(c.policy());
    } else if (change instanceof CatalogChange.PutVhost c) {
      read(c.vhost());
    } else if (change instanceof CatalogChange.PutUser c) {
      read(c.user());
    } else if (change instanceof CatalogChange.PutParameter c) {
      read(c.parameter());
    }
  }

  private void read(ExchangeDefinition exchange) {
    put("type", exchange.type());
    put("durable", exchange.durable());
    put("auto_delete", exchange.autoDelete());
    put("internal", exchange.internal());
    putAll(ARGUMENT, exchange.arguments());
  }

  private void read(PolicyDefinition policy) {
    put("pattern", policy.pattern());
    put("apply-to", policy.appliesTo());
    put("priority", policy.priority());
    putAll(SETTING, policy.settings());
  }

  private void read(VhostDefinition vhost) {
    put("description", vhost.description());
    put("tags", vhost.tags());
    put("default_queue_type", vhost.defaultQueueType());
    put(DefinitionsReader.PROTECTED, vhost.isProtected());
    put(VhostItem.RETRY_COUNTS, vhost.retryCounts().label());
    putAll("limits.", vhost.limits());
  }

  /** The names are in quotes, because two pairs of names with dots could look alike. */
  private void read(UserDefinition user) {
    PasswordHash password = user.password();
    if (password != null) {
      String bytes =
          HexFormat.of().formatHex(password.salt().concat(password.hash()).toByteArray());
      put(PASSWORD, List.of(password.algorithm().name(), password.iterations(), bytes));
    }
    put("tags", new TreeSet<>(user.tags()));
    putAll("limits.", user.limits());
    for (PermissionItem.PermissionsView one : PermissionItem.permissionsOf(user)) {
      putAll(
          "permissions[" + quoted(one.vhost()) + "].",
          Map.of("configure", one.configure(), "write", one.write(), "read", one.read()));
    }
    for (PermissionItem.TopicPermissionsView one : PermissionItem.topicsOf(user)) {
      putAll(
          "topic_permissions[" + quoted(one.vhost()) + "][" + quoted(one.exchange()) + "].",
          Map.of("write", one.write(), "read", one.read()));
    }
  }

  private static String quoted(String name) {
    return new JsonPrimitive(name).toString();
  }

  private void read(ParameterDefinition parameter) {
    if (parameter.value() instanceof Map<?, ?> table && !table.isEmpty()) {
      putAll(VALUE + ".", table);
    } else {
      put(VALUE, parameter.value());
    }
    put(ParametersReader.PAUSED, parameter.isPaused());
    put(ParametersReader.USER, parameter.user().isEmpty() ? null : parameter.user());
  }

  private void put(String name, @Nullable Object value) {
    if (value != null) {
      values.put(name, toJson(value));
    }
  }

  private void putAll(String prefix, Map<?, ?> table) {
    new TreeMap<Object, @Nullable Object>(table)
        .forEach((key, value) -> values.put(prefix + key, toJson(value)));
  }

  private static JsonElement toJson(@Nullable Object value) {
    return JsonValues.sorted(JsonValues.asRead(value));
  }

  Set<String> names() {
    return values.keySet();
  }

  /** A value without its secrets; null if the definition lacks the field. */
  @Nullable JsonElement shown(String name) {
    JsonElement value = values.get(name);
    if (value == null) {
      return null;
    } else if (definition.kind() == Definition.Kind.PARAMETERS && name.startsWith(VALUE)) {
      return JsonValues.withoutSecrets(name.substring(name.indexOf('.') + 1), value);
    }
    return name.equals(PASSWORD) ? JsonValues.HIDDEN : value;
  }

  boolean hasSameValuesAs(Fields other) {
    return values.equals(other.values);
  }

  /** The names of the fields in which a file asks for something else than this definition. */
  List<String> differencesTo(Fields file) {
    Set<String> names = new LinkedHashSet<>(names());
    names.addAll(file.names());
    return names.stream()
        .filter(name -> !comparable(name).equals(file.comparable(name)) && counts(name, file))
        .toList();
  }

  private JsonElement comparable(String name) {
    return forms.getOrDefault(name, values.getOrDefault(name, JsonNull.INSTANCE));
  }

  /**
   * An argument that only places a queue does not count, and neither does a note of a client that
   * the file lacks.
   */
  private boolean counts(String name, Fields file) {
    if (!name.startsWith(ARGUMENT)) {
      return true;
    }
    String argument = name.substring(ARGUMENT.length());
    QueueArgument row = QueueArgument.find(argument);
    if (row != null) {
      return row.isSetting()
          || (definition.change() instanceof CatalogChange.DeclareQueue c
              && row.isCompared(QueueType.of(c.arguments())));
    }
    ExchangeDefinition exchange = definition.exchange();
    return file.names().contains(name)
        || (exchange != null
            && (argument.equals(PolicyDefinition.ALTERNATE)
                || OF_EXCHANGE_TYPES.getOrDefault(exchange.type(), Set.of()).contains(argument)));
  }

  /** A clause such as {@code its argument 'x-max-length' is 5, but the file has 9}. */
  String explain(String name, Fields file) {
    String subject =
        name.startsWith(ARGUMENT)
            ? "argument '" + name.substring(ARGUMENT.length()) + "'"
            : "'" + name + "'";
    return "its %s is %s, but the file has %s"
        .formatted(subject, describe(shown(name)), describe(file.shown(name)));
  }

  private static String describe(@Nullable JsonElement value) {
    return value == null ? "none" : JsonItem.shortened(value);
  }
}
