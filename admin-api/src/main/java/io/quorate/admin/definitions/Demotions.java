package io.quorate.admin.definitions;

import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import java.util.ArrayList;
import java.util.List;

/**
 * The users of a file who lose the tag or the password of an administrator. The catalog keeps the
 * last administrator at each step, so they follow the users who take their place.
 */
final class Demotions {

  private Demotions() {}

  /** Moves them behind the other users. All other definitions keep their order. */
  static List<Definition> putLast(List<Definition> definitions, Catalog catalog) {
    List<Definition> ordered = new ArrayList<>(definitions.size());
    List<Definition> held = new ArrayList<>();
    for (Definition definition : definitions) {
      if (definition.kind() != Definition.Kind.USERS) {
        ordered.addAll(held);
        held.clear();
      }
      (isDemotion(definition, catalog) ? held : ordered).add(definition);
    }
    ordered.addAll(held);
    return ordered;
  }

  static boolean isDemotion(Definition definition, Catalog catalog) {
    if (!(definition.change() instanceof CatalogChange.PutUser put)) {
      return false;
    }
    UserDefinition before = catalog.user(put.name());
    return before != null
        && before.tags().contains(UserDefinition.ADMINISTRATOR)
        && (!put.user().tags().contains(UserDefinition.ADMINISTRATOR)
            || (before.password() != null && put.user().password() == null));
  }
}
