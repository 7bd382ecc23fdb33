package io.quorate.admin.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.GsonBuilder;
import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Internal;
import com.google.protobuf.Message;
import io.quorate.admin.Json;
import io.quorate.admin.service.Operation;
import io.quorate.admin.service.Right;
import io.vertx.core.http.HttpMethod;
import java.lang.reflect.RecordComponent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** The page docs/openapi.json describes the endpoints as the code has them. */
class OpenApiTest {

  private static final Path PAGE = Path.of("../docs/openapi.json");
  private static final Pattern PARAMETER = Pattern.compile(":(\\w+)");

  /** Parameters of many endpoints, which the page describes once. */
  private static final List<String> SHARED =
      Stream.concat(Listing.PARAMETERS.stream(), Stream.of(Samples.PARAMETERS)).toList();

  private static final Endpoint.Schema ERROR = Endpoint.Schema.of(HttpError.ErrorView.class);

  /** Replies of many endpoints, by name. */
  private static final Map<String, JsonObject> REPLIES =
      new TreeMap<>(
          Map.of(
              "Created", reply("created", Endpoint.Schema.NONE),
              "Done", reply("done", Endpoint.Schema.NONE),
              "Failed", reply("refused or failed", ERROR),
              "Unauthorized", reply("unknown user, or a right is missing", ERROR)));

  @Test
  void pageIsUpToDate() throws Exception {
    String text =
        new GsonBuilder().setPrettyPrinting().disableHtmlEscaping().create().toJson(document())
            + "\n";
    if (Boolean.getBoolean("docs.update")) {
      Files.writeString(PAGE, text);
    }
    assertThat(Files.readString(PAGE))
        .as("update it with -Ddocs.update=true, as docs/configuration.md")
        .isEqualTo(text);
  }

  @SuppressWarnings("NullAway") // the table alone is needed: no endpoint is called
  private static List<Endpoint> endpoints() {
    return Routes.of(null, null, null, null, new Sessions(1, 0), null, null);
  }

  private static JsonObject document() {
    JsonObject paths = new JsonObject();
    JsonObject schemas = new JsonObject();
    JsonObject parameters = new JsonObject();
    SHARED.forEach(one -> parameters.add(name(one), queryParameter(one)));
    for (Endpoint endpoint : endpoints()) {
      String path = PARAMETER.matcher(endpoint.path()).replaceAll("{$1}");
      if (!paths.has(path)) {
        paths.add(path, new JsonObject());
      }
      String method = endpoint.method().name().toLowerCase(Locale.ROOT);
      assertThat(paths.getAsJsonObject(path).has(method)).as(path).isFalse();
      paths.getAsJsonObject(path).add(method, operation(endpoint));
      for (Endpoint.Schema reply : endpoint.replies().values()) {
        if (!reply.name().isEmpty()) {
          schemas.add(
              reply.name(),
              reply.equals(Endpoint.Schema.TEXT)
                  ? Json.object("type", "string")
                  : schema(fields(reply)));
        }
      }
    }
    schemas.add(ERROR.name(), schema(fields(ERROR)));
    return Json.object(
        "openapi",
        "3.1.0",
        "info",
        Json.object(
            "title",
            "Quorate HTTP API",
            "version",
            "1",
            "license",
            Json.object("name", "Apache-2.0")),
        "servers",
        List.of(Json.object("url", "http://localhost:15672/api")),
        "security",
        List.of(Json.object("basic", List.of()), Json.object("bearer", List.of())),
        "paths",
        paths,
        "components",
        Json.object(
            "schemas",
            new TreeMap<>(schemas.asMap()),
            "parameters",
            parameters,
            "responses",
            REPLIES,
            "securitySchemes",
            Json.object(
                "basic",
                Json.object("type", "http", "scheme", "basic"),
                "bearer",
                Json.object("type", "http", "scheme", "bearer"))));
  }

  private static JsonObject operation(Endpoint endpoint) {
    boolean isOpen = endpoint.operation().right() == Right.OPEN;
    List<JsonObject> parameters = new ArrayList<>();
    Matcher matcher = PARAMETER.matcher(endpoint.path());
    while (matcher.find()) {
      parameters.add(parameter(matcher.group(1), "path", "string"));
    }
    for (String one : endpoint.query()) {
      parameters.add(SHARED.contains(one) ? shared("parameters", name(one)) : queryParameter(one));
    }
    JsonObject operation =
        Json.object(
            "operationId",
            endpoint.method().name().toLowerCase(Locale.ROOT)
                + endpoint.path().replaceAll("[/:]+", "-"),
            "summary",
            endpoint.summary(),
            "x-tag",
            endpoint.operation().right().tag(),
            "x-strict",
            endpoint.isOwn() ? true : null,
            "security",
            isOpen ? List.of() : null,
            "parameters",
            parameters);
    if (!endpoint.body().isEmpty()) {
      JsonObject body = schema(endpoint.body());
      if (endpoint.isOwn()) {
        body.addProperty("additionalProperties", false);
      }
      operation.add("requestBody", Json.object("content", content(body)));
    }
    JsonObject replies = new JsonObject();
    new TreeMap<>(endpoint.replies())
        .forEach(
            (status, schema) ->
                replies.add(
                    status.toString(),
                    switch (status) {
                      case 201 -> shared("responses", "Created");
                      case 204 -> shared("responses", "Done");
                      case 200 -> reply("the result", schema);
                      default -> reply("the check has failed", schema);
                    }));
    if (!isOpen) {
      replies.add("401", shared("responses", "Unauthorized"));
    }
    replies.add("default", shared("responses", "Failed"));
    operation.add("responses", replies);
    return operation;
  }

  private static JsonObject shared(String kind, String name) {
    return Json.object("$ref", "#/components/%s/%s".formatted(kind, name));
  }

  private static JsonObject reply(String description, Endpoint.Schema schema) {
    JsonObject item = shared("schemas", schema.name());
    return Json.object(
        "description",
        description,
        "content",
        schema.name().isEmpty()
            ? null
            : content(schema.isList() ? Json.object("type", "array", "items", item) : item));
  }

  private static JsonObject queryParameter(String parameter) {
    return parameter(name(parameter), "query", parameter.substring(parameter.indexOf(' ') + 1));
  }

  private static String name(String field) {
    return field.substring(0, field.indexOf(' '));
  }

  private static JsonObject parameter(String name, String in, String type) {
    return Json.object(
        "name", name, "in", in, "required", in.equals("path"), "schema", Json.object("type", type));
  }

  private static JsonObject content(JsonObject schema) {
    return Json.object("application/json", Json.object("schema", schema));
  }

  private static List<String> fields(Endpoint.Schema reply) {
    if (reply.type() == null) {
      return reply.fields();
    }
    List<String> all = fields(reply.type(), false);
    return reply.fields().isEmpty()
        ? all
        : reply.fields().stream()
            .map(
                shown ->
                    all.stream().filter(one -> name(one).equals(shown)).findFirst().orElseThrow())
            .toList();
  }

  /** The fields that {@link Json} writes for a record or a message. */
  private static List<String> fields(Class<?> result, boolean areOptional) {
    List<String> fields = new ArrayList<>();
    if (Message.class.isAssignableFrom(result)) {
      Message empty = Internal.getDefaultInstance(result.asSubclass(Message.class));
      for (FieldDescriptor field : empty.getDescriptorForType().getFields()) {
        // The keyword optional puts a field into a oneof of its own.
        boolean isOptional = areOptional || field.getContainingOneof() != null;
        if (field.getJavaType() == FieldDescriptor.JavaType.BYTE_STRING) {
          fields.addAll(List.of(field.getName() + " string?", field.getName() + "_base64 string?"));
        } else {
          fields.add(field.getName() + " " + type(field) + (isOptional ? "?" : ""));
        }
      }
      return fields;
    }
    for (RecordComponent component : result.getRecordComponents()) {
      boolean isOptional =
          areOptional || component.getAnnotatedType().isAnnotationPresent(Nullable.class);
      if (component.isAnnotationPresent(Json.Inline.class)) {
        fields.addAll(fields(component.getType(), isOptional));
      } else {
        fields.add(
            Json.name(component) + " " + type(component.getType()) + (isOptional ? "?" : ""));
      }
    }
    return fields;
  }

  private static String type(FieldDescriptor field) {
    if (field.isRepeated()) {
      return field.isMapField() ? "object" : "array";
    }
    return switch (field.getJavaType()) {
      case STRING, ENUM, BYTE_STRING -> "string";
      case INT, LONG -> "integer";
      case FLOAT, DOUBLE -> "number";
      case BOOLEAN -> "boolean";
      case MESSAGE -> "object";
    };
  }

  private static String type(Class<?> type) {
    return switch (type.getSimpleName()) {
      case "String" -> "string";
      case "int", "Integer", "long", "Long" -> "integer";
      case "double", "Double" -> "number";
      case "boolean", "Boolean" -> "boolean";
      case "List", "Set" -> "array";
      case "Rate" -> "rate";
      case "JsonPrimitive" -> "integer|string";
      case "JsonElement" -> "string|number|boolean|object|array";
      case "Object" -> "object|array";
      default -> "object";
    };
  }

  private static JsonObject schema(List<String> fields) {
    JsonObject properties = new JsonObject();
    JsonArray required = new JsonArray();
    for (String field : fields) {
      String[] parts = field.split(" ");
      boolean isOptional = parts[1].endsWith("?");
      String type = parts[1].replace("?", "");
      properties.add(
          parts[0],
          type.equals("rate")
              ? Json.object(
                  "type",
                  "object",
                  "properties",
                  Json.object("rate", Json.object("type", "number")),
                  "required",
                  List.of("rate"))
              : Json.object("type", type.contains("|") ? List.of(type.split("\\|")) : type));
      if (!isOptional) {
        required.add(parts[0]);
      }
    }
    return Json.object("type", "object", "properties", properties, "required", required);
  }

  @Test
  void aRouteChangesSomethingOnlyIfItsOperationSaysSo() {
    for (Endpoint endpoint : endpoints()) {
      Operation operation = endpoint.operation();
      boolean isRead =
          endpoint.method().equals(HttpMethod.GET)
              || operation == Operation.GET_TRANSFORMED_MESSAGE;
      assertThat(
              Set.of(Operation.Kind.CHANGE, Operation.Kind.SESSION, Operation.Kind.SIGN_ON)
                  .contains(operation.kind()))
          .as(endpoint.name())
          .isNotEqualTo(isRead);
    }
  }

  @Test
  void fieldsThatLookSecretStayOutOfTheAuditLog() {
    int secrets = 0;
    for (Endpoint endpoint : endpoints()) {
      for (String field : endpoint.body()) {
        String name = field.split(" ")[0];
        if (endpoint.operation().kind() == Operation.Kind.CHANGE
            && name.matches(".*(password|secret|ur[il]).*|payload")) {
          assertThat(endpoint.operation().isSecret(name))
              .as("%s: %s", endpoint.name(), name)
              .isTrue();
          secrets++;
        }
      }
    }
    assertThat(secrets).isPositive();
  }
}
