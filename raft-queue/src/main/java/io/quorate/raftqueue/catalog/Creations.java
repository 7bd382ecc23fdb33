package io.quorate.raftqueue.catalog;

import io.quorate.log.v1.StoredName;
import io.quorate.raftqueue.api.catalog.DefinitionName;
import io.quorate.raftqueue.api.catalog.UserDefinition;

/**
 * Looks up the name of a new definition. Apply asks, so that of two concurrent creations the second
 * one fails, even if both have the same content. So this class may have no rule that a release
 * could change: it says only whether the name exists.
 */
final class Creations {

  private Creations() {}

  static boolean isTaken(DefinitionName wanted, CatalogState state) {
    String in = wanted.vhost();
    String name = wanted.name();
    Vhost vhost = state.vhosts().get(in);
    UserDefinition user = state.users().get(name);
    return switch (wanted.kind()) {
      case USER -> user != null;
      case VHOST -> vhost != null;
      case VHOST_LIMITS -> vhost != null && !vhost.definition().limits().isEmpty();
      case QUEUE -> vhost != null && vhost.routes().queue(name) != null;
      case EXCHANGE -> vhost != null && vhost.routes().exchange(name) != null;
      case POLICY -> state.policies().named(in, name, false) != null;
      case OPERATOR_POLICY -> state.policies().named(in, name, true) != null;
      case PARAMETER -> state.parameters().get(in, wanted.qualifier(), name) != null;
      case PERMISSIONS -> user != null && user.permissions().containsKey(in);
      case TOPIC_PERMISSIONS -> user != null && user.topics(in).containsKey(wanted.qualifier());
    };
  }

  static StoredName encode(DefinitionName name) {
    return StoredName.newBuilder()
        .setKind(name.kind().name())
        .setVhost(name.vhost())
        .setName(name.name())
        .setQualifier(name.qualifier())
        .build();
  }

  static DefinitionName decode(StoredName stored) {
    return new DefinitionName(
        DefinitionName.Kind.valueOf(stored.getKind()),
        stored.getVhost(),
        stored.getName(),
        stored.getQualifier());
  }
}
