package io.quorate.admin.definitions;

import com.google.gson.FormattingStyle;
import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.TypeAdapter;
import com.google.gson.stream.JsonWriter;
import io.quorate.admin.Json;
import io.quorate.admin.definitions.Definition.Resource;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.RetryCounts;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.rights.PasswordHash;
import java.io.IOException;
import java.io.Writer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Writes the catalog as RabbitMQ exports its definitions, one definition after the other. All lists
 * and tables are sorted by names, so that the text does not depend on the order of declarations.
 */
final class DefinitionsWriter {

  static final String PRODUCT = "Quorate";

  private static final Comparator<BindingDefinition> BINDINGS =
      Comparator.comparing(BindingDefinition::source)
          .thenComparing(BindingDefinition::destination)
          .thenComparing(BindingDefinition::toQueue)
          .thenComparing(BindingDefinition::routingKey)
          .thenComparing(binding -> JsonValues.sorted(binding.arguments()).toString());

  private static final TypeAdapter<JsonElement> TREES = new Gson().getAdapter(JsonElement.class);

  private final Catalog catalog;
  private final Set<String> components;
  private final @Nullable String vhost;
  private final boolean hasSecrets;
  private final JsonWriter out;

  /** The users whose passwords RabbitMQ cannot check. */
  private final List<String> withOwnHash = new ArrayList<>();

  /**
   * @param components of the parameters that are written
   * @param vhost null for the whole cluster
   */
  DefinitionsWriter(
      Catalog catalog,
      Set<String> components,
      @Nullable String vhost,
      boolean hasSecrets,
      Writer out) {
    this.hasSecrets = hasSecrets;
    this.components = components;
    this.catalog = catalog;
    this.vhost = vhost;
    this.out = new JsonWriter(out);
    this.out.setFormattingStyle(FormattingStyle.PRETTY);
    this.out.setHtmlSafe(false);
  }

  /** Returns warnings of what RabbitMQ would not get from the file. */
  List<String> write() throws IOException {
    out.beginObject();
    // readers know by it which keys to expect
    out.name("rabbit_version").value(Release.RABBITMQ_VERSION);
    out.name("rabbitmq_version").value(Release.RABBITMQ_VERSION);
    out.name("product_name").value(PRODUCT);
    out.name("product_version").value(Release.THIS.version());
    out.name("rabbitmq_definition_format").value(vhost == null ? "cluster" : "single_virtual_host");
    if (vhost == null) {
      writeAccess();
    } else {
      out.name("original_vhost_name").value(vhost);
    }
    List<VhostDefinition> vhosts =
        catalog.vhosts().stream().filter(one -> isChosen(one.name())).toList();
    writeParameters(vhosts);
    writePolicies();
    writeQueues();
    out.name("exchanges").beginArray();
    for (VhostDefinition one : vhosts) {
      for (ExchangeDefinition exchange : catalog.exchanges(one.name())) {
        if (Owner.of(exchange).isExported()) {
          write(exchange);
        }
      }
    }
    out.endArray();
    out.name("bindings").beginArray();
    for (VhostDefinition one : vhosts) {
      for (BindingDefinition binding :
          catalog.bindings(one.name()).stream().sorted(BINDINGS).toList()) {
        if (hasExportedBindings(Resource.sourceOf(binding))
            && hasExportedBindings(Resource.destinationOf(binding))) {
          write(binding);
        }
      }
    }
    out.endArray();
    out.endObject();
    out.flush();
    return withOwnHash.isEmpty() ? List.of() : List.of(warnOfPasswords());
  }

  private String warnOfPasswords() {
    int named = Math.min(withOwnHash.size(), ImportReport.MAX_TEXTS);
    return "only Quorate can read the passwords of these users, so set them again after an import into RabbitMQ: '%s'%s"
        .formatted(
            String.join("', '", withOwnHash.subList(0, named)),
            named == withOwnHash.size() ? "" : " and " + (withOwnHash.size() - named) + " more");
  }

  private boolean isChosen(String name) {
    return vhost == null || vhost.equals(name);
  }

  // ---- users and virtual hosts

  private void writeAccess() throws IOException {
    List<UserDefinition> users = catalog.users();
    out.name("users").beginArray();
    for (UserDefinition user : users) {
      out.beginObject().name("name").value(user.name());
      writePassword(user.name(), hasSecrets ? user.password() : null);
      writeField("tags", new TreeSet<>(user.tags()));
      writeField("limits", user.limits());
      out.endObject();
    }
    out.endArray();

    out.name("vhosts").beginArray();
    for (VhostDefinition one : catalog.vhosts()) {
      out.beginObject().name("name").value(one.name());
      out.name("description").value(one.description());
      writeField("tags", one.tags());
      out.name("metadata").beginObject();
      out.name("description").value(one.description());
      writeField("tags", one.tags());
      if (one.defaultQueueType() != null) {
        out.name("default_queue_type").value(one.defaultQueueType());
      }
      if (one.isProtected()) {
        out.name(DefinitionsReader.PROTECTED).value(true);
      }
      out.endObject();
      writeField("limits", one.limits());
      if (one.retryCounts() != RetryCounts.ALL) {
        out.name(VhostItem.RETRY_COUNTS).value(one.retryCounts().label());
      }
      out.endObject();
    }
    out.endArray();

    out.name("permissions").beginArray();
    for (UserDefinition user : users) {
      for (PermissionItem.PermissionsView granted : PermissionItem.permissionsOf(user)) {
        writeValue(granted);
      }
    }
    out.endArray();

    out.name("topic_permissions").beginArray();
    for (UserDefinition user : users) {
      for (PermissionItem.TopicPermissionsView topic : PermissionItem.topicsOf(user)) {
        writeValue(topic);
      }
    }
    out.endArray();
    out.name("global_parameters").beginArray();
    for (Map.Entry<String, Object> global : new GlobalParameters(catalog).all().entrySet()) {
      out.beginObject().name("name").value(global.getKey());
      writeField("value", shown(global.getValue()));
      out.endObject();
    }
    out.endArray();
  }

  /** RabbitMQ takes a hash of its own; for it a user with another one has no password. */
  private void writePassword(String user, @Nullable PasswordHash password) throws IOException {
    boolean isOfRabbitMq = password != null && password.isOfRabbitMq();
    out.name("password_hash")
        .value(
            password != null && isOfRabbitMq
                ? base64(password.salt().concat(password.hash()).toByteArray())
                : "");
    out.name("hashing_algorithm")
        .value(
            password != null && isOfRabbitMq
                ? password.rabbitMqAlgorithm()
                : "rabbit_password_hashing_sha256");
    if (password != null && !isOfRabbitMq) {
      withOwnHash.add(user);
      out.name(UsersReader.OWN_HASH).beginObject();
      out.name("algorithm").value(password.algorithm().name());
      out.name("iterations").value(password.iterations());
      out.name("salt").value(base64(password.salt().toByteArray()));
      out.name("hash").value(base64(password.hash().toByteArray())).endObject();
    }
  }

  private static String base64(byte[] bytes) {
    return Base64.getEncoder().encodeToString(bytes);
  }

  // ---- policies

  /** RabbitMQ has the limits of virtual hosts and the operator policies here. */
  private void writeParameters(List<VhostDefinition> vhosts) throws IOException {
    out.name("parameters").beginArray();
    for (VhostDefinition one : vhosts) {
      if (!one.limits().isEmpty()) {
        out.beginObject();
        writeVhost(one.name());
        out.name("component").value(DefinitionsReader.VHOST_LIMITS).name("name").value("limits");
        writeField("value", one.limits());
        out.endObject();
      }
    }
    for (PolicyDefinition policy : policies()) {
      if (policy.operator() && isChosen(policy.vhost())) {
        out.beginObject();
        writeVhost(policy.vhost());
        out.name("component").value(DefinitionsReader.OPERATOR_POLICY);
        out.name("name").value(policy.name()).name("value").beginObject();
        writeBody(policy);
        out.endObject().endObject();
      }
    }
    for (ParameterDefinition parameter : catalog.parameters()) {
      if (components.contains(parameter.component()) && isChosen(parameter.vhost())) {
        write(parameter);
      }
    }
    out.endArray();
  }

  private void write(ParameterDefinition parameter) throws IOException {
    out.beginObject();
    writeVhost(parameter.vhost());
    out.name("component").value(parameter.component()).name("name").value(parameter.name());
    writeField("value", shown(parameter.value()));
    if (parameter.isPaused()) {
      out.name(ParametersReader.PAUSED).value(true);
    }
    UserDefinition author = catalog.user(parameter.user());
    if (!parameter.user().isEmpty()
        && (author == null || !author.tags().contains(UserDefinition.ADMINISTRATOR))) {
      out.name(ParametersReader.USER).value(parameter.user());
    }
    out.endObject();
  }

  private JsonElement shown(Object value) {
    return hasSecrets ? Json.of(value) : JsonValues.withoutSecrets("", Json.of(value));
  }

  private List<PolicyDefinition> policies() {
    return catalog.policies().stream()
        .sorted(Comparator.comparing(PolicyDefinition::vhost).thenComparing(PolicyDefinition::name))
        .toList();
  }

  private void writePolicies() throws IOException {
    out.name("policies").beginArray();
    for (PolicyDefinition policy : policies()) {
      if (!policy.operator() && isChosen(policy.vhost())) {
        out.beginObject();
        writeVhost(policy.vhost());
        out.name("name").value(policy.name());
        writeBody(policy);
        out.endObject();
      }
    }
    out.endArray();
  }

  private void writeBody(PolicyDefinition policy) throws IOException {
    out.name("pattern").value(policy.pattern()).name("apply-to").value(policy.appliesTo());
    writeField("definition", policy.settings());
    out.name("priority").value(policy.priority());
  }

  // ---- exchanges, queues, bindings

  private void writeQueues() throws IOException {
    out.name("queues").beginArray();
    List<QueueDefinition> queues = new ArrayList<>(catalog.queues());
    queues.sort(Comparator.comparing(QueueDefinition::vhost).thenComparing(QueueDefinition::name));
    for (QueueDefinition queue : queues) {
      if (isChosen(queue.vhost()) && Owner.of(queue).isExported()) {
        out.beginObject();
        writeVhost(queue.vhost());
        out.name("name").value(queue.name());
        out.name("type").value(queue.type());
        out.name("durable").value(queue.durable()).name("auto_delete").value(queue.autoDelete());
        writeField("arguments", queue.userArguments());
        out.endObject();
      }
    }
    out.endArray();
  }

  private boolean hasExportedBindings(Resource end) {
    Owner owner = Owner.find(catalog, end);
    return owner != null && owner.hasExportedBindings();
  }

  private void write(ExchangeDefinition exchange) throws IOException {
    out.beginObject();
    writeVhost(exchange.vhost());
    out.name("name").value(exchange.name()).name("type").value(exchange.type());
    out.name("durable").value(exchange.durable()).name("auto_delete").value(exchange.autoDelete());
    out.name("internal").value(exchange.internal());
    writeField("arguments", exchange.arguments());
    out.endObject();
  }

  private void write(BindingDefinition binding) throws IOException {
    out.beginObject().name("source").value(binding.source());
    writeVhost(binding.vhost());
    out.name("destination").value(binding.destination());
    out.name("destination_type").value(binding.toQueue() ? "queue" : "exchange");
    out.name("routing_key").value(binding.routingKey());
    writeField("arguments", binding.arguments());
    out.endObject();
  }

  // ---- values

  private void writeVhost(String name) throws IOException {
    if (vhost == null) {
      out.name("vhost").value(name);
    }
  }

  private void writeField(String name, @Nullable Object value) throws IOException {
    TREES.write(out.name(name), JsonValues.sorted(value));
  }

  private void writeValue(@Nullable Object value) throws IOException {
    TREES.write(out, Json.of(value));
  }
}
