package io.quorate.admin.definitions;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.protobuf.Value;
import io.quorate.admin.Structs;
import io.quorate.admin.definitions.Step.Action;
import io.quorate.admin.v1.DefinitionDifference;
import io.quorate.admin.v1.FieldDifference;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The steps of a plan with their old and new values, and without secrets.
 *
 * @param listed in the order of the steps
 * @param omitted how many further ones there are
 */
public record Differences(List<DefinitionDifference> listed, int omitted) {

  static final Differences NONE = new Differences(List.of(), 0);

  /** Where the room does not suffice, a reviewer needs the earlier ones more. */
  private static final List<Action> BY_WEIGHT =
      List.of(Action.REMOVE, Action.DIFFER, Action.CHANGE, Action.ADD);

  /**
   * @param maxBytes of the listed messages
   */
  static Differences of(List<Step> steps, long maxBytes) {
    Map<Integer, DefinitionDifference> listed = new TreeMap<>();
    long room = maxBytes;
    int all = 0;
    for (Action action : BY_WEIGHT) {
      for (int i = 0; i < steps.size(); i++) {
        if (steps.get(i).action() != action) {
          continue;
        }
        all++;
        DefinitionDifference one = room > 0 ? describe(steps.get(i)) : null;
        if (one != null && one.getSerializedSize() <= maxBytes) {
          room -= one.getSerializedSize();
          listed.put(i, one);
        }
      }
    }
    return new Differences(new ArrayList<>(listed.values()), all - listed.size());
  }

  /** The name and the values of a definition in one line, the same on each node. */
  static String textOf(Definition definition) {
    Fields fields = new Fields(definition);
    JsonObject values = new JsonObject();
    fields.names().forEach(name -> values.add(name, fields.shown(name)));
    return definition.name() + ": " + values;
  }

  /**
   * Tells the removals of one plan from those of another, whatever their order. A queue that was
   * deleted and declared again is another one.
   */
  static String digestOfRemovals(List<Step> steps) {
    MessageDigest digest;
    try {
      digest = MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e); // each JVM has it
    }
    steps.stream()
        .filter(step -> step.action() == Action.REMOVE)
        .map(Step::definition)
        .map(one -> (one.queue() == null ? "" : one.queue().ref().id()) + textOf(one) + "\n")
        .sorted()
        .forEachOrdered(line -> digest.update(line.getBytes(StandardCharsets.UTF_8)));
    return HexFormat.of().formatHex(digest.digest());
  }

  private static DefinitionDifference describe(Step step) {
    Definition definition = step.definition();
    DefinitionDifference.Builder difference =
        DefinitionDifference.newBuilder()
            .setAction(step.action().name().toLowerCase(Locale.ROOT))
            .setKind(definition.noun())
            .setVhost(definition.key().vhost())
            .setName(definition.key().name())
            .setText(definition.name());
    BindingDefinition binding = definition.binding();
    if (binding != null) {
      difference
          .setSource(binding.source())
          .setToExchange(binding.toExchange())
          .setIsImplied(step.change() == null);
    }
    Fields fields = new Fields(definition);
    if (step.action() == Action.REMOVE) {
      addFields(difference, fields.names(), fields, null);
    } else if (step.before() == null) {
      addFields(difference, fields.names(), null, fields);
    } else {
      Fields old = new Fields(step.before());
      addFields(difference, old.differencesTo(fields), old, fields);
    }
    return difference.build();
  }

  private static void addFields(
      DefinitionDifference.Builder difference,
      Collection<String> names,
      @Nullable Fields old,
      @Nullable Fields next) {
    for (String name : names) {
      FieldDifference.Builder field = FieldDifference.newBuilder().setName(name);
      show(old, name, field::setOldValue);
      show(next, name, field::setNewValue);
      difference.addFields(field);
    }
  }

  private static void show(@Nullable Fields fields, String name, Consumer<Value> setter) {
    JsonElement value = fields == null ? null : fields.shown(name);
    if (value != null) {
      setter.accept(Structs.value(JsonItem.value(value)));
    }
  }
}
