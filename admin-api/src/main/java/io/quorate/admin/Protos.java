package io.quorate.admin;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Makes a protobuf message of a record that exists anyway, because the broker owns it or because
 * HTTP shows more than the message can hold. The field {@code exactly_once} gets the value of the
 * method {@code exactlyOnce} or {@code isExactlyOnce}, and stays unset if that is null. A field
 * without such a method is an error, so that a new name cannot empty a field unnoticed.
 */
public final class Protos {

  /** The public methods without parameters, by their names in lower case. */
  private static final ClassValue<Map<String, Method>> ACCESSORS =
      new ClassValue<>() {
        @Override
        protected Map<String, Method> computeValue(Class<?> type) {
          return Stream.of(type.getMethods())
              .filter(method -> method.getParameterCount() == 0 && !method.isBridge())
              .collect(
                  Collectors.toMap(
                      method -> method.getName().toLowerCase(Locale.ROOT), method -> method));
        }
      };

  private Protos() {}

  /** Returns a message of the same type as {@code empty}. */
  @SuppressWarnings("unchecked") // the builder of a message builds messages of its type
  public static <M extends Message> M copy(Object source, M empty) {
    return (M) fill(source, empty.newBuilderForType()).build();
  }

  /**
   * Sets the fields of a message, and returns it.
   *
   * @param others the fields that are left to the caller, as {@link Incomplete#FIELD} always is
   */
  public static <B extends Message.Builder> B fill(Object source, B message, String... others) {
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      boolean isLeft =
          List.of(others).contains(field.getName()) || field.getName().equals(Incomplete.FIELD);
      Object value = isLeft ? null : read(source, field);
      if (value == null) {
        continue;
      }
      if (field.isRepeated()) {
        Iterable<?> items = value instanceof Map<?, ?> map ? map.entrySet() : (Iterable<?>) value;
        items.forEach(item -> message.addRepeatedField(field, convert(item, message, field)));
      } else {
        message.setField(field, convert(value, message, field));
      }
    }
    return message;
  }

  private static @Nullable Object read(Object source, FieldDescriptor field) {
    String name = field.getName().replace("_", "");
    if (source instanceof Map.Entry<?, ?> entry) {
      return name.equals("key") ? entry.getKey() : entry.getValue();
    }
    Map<String, Method> accessors = ACCESSORS.get(source.getClass());
    Method accessor = accessors.getOrDefault(name, accessors.get("is" + name));
    if (accessor == null) {
      throw new IllegalArgumentException(
          source.getClass() + " has no value for " + field.getFullName());
    }
    try {
      return accessor.invoke(source);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot read " + accessor, e);
    }
  }

  private static Object convert(Object value, Message.Builder parent, FieldDescriptor field) {
    if (value instanceof Enum<?> constant) {
      return constant.name().toLowerCase(Locale.ROOT);
    } else if (value instanceof Message
        || field.getJavaType() != FieldDescriptor.JavaType.MESSAGE) {
      return value;
    }
    Message.Builder nested = parent.newBuilderForField(field);
    if (nested instanceof Struct.Builder) {
      return Structs.of((Map<?, ?>) value);
    }
    return nested instanceof Value.Builder ? Structs.value(value) : fill(value, nested).build();
  }
}
