package io.quorate.admin.cli.text;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.protobuf.Message;
import io.quorate.admin.MessageJson;
import java.util.stream.Stream;

/** The JSON that commands print for scripts. */
public final class ProtoJson {

  private static final Gson GSON =
      new GsonBuilder()
          .serializeNulls()
          .serializeSpecialFloatingPointValues()
          .setPrettyPrinting()
          .disableHtmlEscaping()
          .create();

  private ProtoJson() {}

  public static String print(JsonElement json) {
    return GSON.toJson(json);
  }

  public static JsonObject toJson(Message message) {
    return MessageJson.WITH_NULLS.toJson(message);
  }

  /** An object whose only field is an array. */
  public static JsonObject listOf(String field, Stream<? extends JsonElement> items) {
    JsonArray array = new JsonArray();
    items.forEach(array::add);
    JsonObject object = new JsonObject();
    object.add(field, array);
    return object;
  }
}
