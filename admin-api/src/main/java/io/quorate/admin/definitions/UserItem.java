package io.quorate.admin.definitions;

import com.google.protobuf.ByteString;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.rights.PasswordHash;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A user as RabbitMQ's JSON has it, in a file or in a request.
 *
 * @param version of the broker that has written it; empty without one
 */
public record UserItem(JsonItem item, String version, Consumer<String> warnings) {

  /** A user who does not exist yet, without a password and without rights. */
  public static UserDefinition newUser(String name) {
    return new UserDefinition(name, null, Set.of(), Map.of(), Map.of(), UserDefinition.NEW);
  }

  /** As in RabbitMQ, an item without a password removes the password. */
  public UserDefinition applyTo(UserDefinition old) {
    UserDefinition changed =
        old.withPassword(password(old.name(), old.password())).withTags(tags(old.tags()));
    return item.has("limits") ? changed.withLimits(item.limits("limits")) : changed;
  }

  private Set<String> tags(Set<String> old) {
    if (item.has("tags")) {
      return Set.copyOf(item.texts("tags"));
    } else if (item.has("administrator")) { // from before RabbitMQ had tags
      return item.flag("administrator", false) ? Set.of(UserDefinition.ADMINISTRATOR) : Set.of();
    }
    return old;
  }

  /** Null for a user that cannot log in with a password. */
  private @Nullable PasswordHash password(String user, @Nullable PasswordHash old) {
    if (item.has(UsersReader.OWN_HASH)) {
      JsonItem own = item.item(UsersReader.OWN_HASH);
      return new PasswordHash(
          algorithm(own.text("algorithm")),
          own.require("salt").base64("salt"),
          own.integer("iterations", 0),
          own.require("hash").base64("hash"));
    }
    String chosen = item.text("password", "");
    if (!chosen.isEmpty()) {
      // another salt would be a change, which closes connections
      return old != null && old.matches(chosen) ? old : PasswordHash.ofChosen(chosen);
    }
    ByteString hash = item.base64("password_hash");
    if (hash.isEmpty() && item.has("password_hash") && old != null && !old.isOfRabbitMq()) {
      // that is how RabbitMQ's format shows it
      warnings.accept(
          "user '%s' keeps its password: RabbitMQ has no such hash, so password_hash is empty"
              .formatted(user));
      return old;
    }
    String missing = version.matches("[12]\\..*|3\\.[0-5]\\..*") ? "md5" : "sha256";
    return hash.isEmpty()
        ? null
        : PasswordHash.ofRabbitMq(item.text("hashing_algorithm", missing), hash);
  }

  private static PasswordHash.Algorithm algorithm(String name) {
    List<PasswordHash.Algorithm> all = Arrays.asList(PasswordHash.Algorithm.values());
    return all.stream()
        .filter(one -> one.name().equals(name))
        .findFirst()
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    "invalid 'algorithm': expected one of %s, got %s".formatted(all, name)));
  }
}
