package io.quorate.admin;

import com.google.protobuf.Descriptors.EnumValueDescriptor;
import java.util.Locale;

/**
 * Names the constants of the API for users: {@code ROLE_LEADER} of {@code Role} is {@code leader}.
 */
public final class EnumNames {

  private EnumNames() {}

  /** Needs no descriptors of protobuf, which are slow to load. */
  public static String of(Enum<?> value) {
    return of(value.getDeclaringClass().getSimpleName(), value.name());
  }

  public static String of(EnumValueDescriptor value) {
    return of(value.getType().getName(), value.getName());
  }

  private static String of(String type, String name) {
    String prefix = type.replaceAll("([a-z])([A-Z])", "$1_$2").toUpperCase(Locale.ROOT) + "_";
    return (name.startsWith(prefix) ? name.substring(prefix.length()) : name)
        .toLowerCase(Locale.ROOT);
  }
}
