package io.quorate.admin.definitions;

import io.quorate.admin.definitions.Definition.Resource;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.Catalog;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The queues, exchanges and bindings of a file that belong to clients and bridges. An export has
 * those of its moment, and an apply would bring them back when nobody reads them any more.
 */
final class ClientDefinitions {

  private final Catalog catalog;
  private final Map<Resource, Owner> declared = new HashMap<>();

  private ClientDefinitions(Catalog catalog, List<Definition> file) {
    this.catalog = catalog;
    for (Definition one : file) {
      Resource resource = one.declared();
      if (resource != null) {
        // If the file and the cluster disagree, the planner has to show the difference.
        boolean isOfUser = Owner.find(catalog, resource) == Owner.USER;
        declared.merge(
            resource,
            isOfUser ? Owner.USER : Owner.of(one),
            (first, twin) -> first == twin ? first : Owner.USER);
      }
    }
  }

  /** Takes them out of the definitions of a file, with one warning for all. */
  static void removeFrom(List<Definition> file, Catalog catalog, ImportReport report) {
    ClientDefinitions clients = new ClientDefinitions(catalog, file);
    List<Definition> found = file.stream().filter(clients::has).toList();
    if (!found.isEmpty()) {
      file.removeIf(clients::has);
      report.addWarning(
          "what comes and goes with a client or a bridge is left out: "
              + Collections.min(found, Definition.ORDER).name()
              + (found.size() == 1 ? "" : ", and %d more".formatted(found.size() - 1)));
    }
  }

  private boolean has(Definition definition) {
    Resource resource = definition.declared();
    BindingDefinition binding = definition.binding();
    return binding == null
        ? resource != null && ownerOf(resource) != Owner.USER
        : !ownerOf(Resource.sourceOf(binding)).hasAppliedBindings()
            || !ownerOf(Resource.destinationOf(binding)).hasAppliedBindings();
  }

  private Owner ownerOf(Resource resource) {
    Owner known = declared.getOrDefault(resource, Owner.find(catalog, resource));
    return Objects.requireNonNullElseGet(known, () -> Owner.ofName(resource));
  }
}
